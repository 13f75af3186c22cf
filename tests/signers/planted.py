# SPDX-License-Identifier: BSD-2-Clause
"""A fault for each check on signers, which the simulation must find.

Each has a name, a file in src/share, the text that is replaced there, what replaces it, and the
seed at which the search begins. Any white space matches that in the text.
"""
import collections

Fault = collections.namedtuple("Fault", "name file right wrong seed")

GRANT, RECORD = "channel/grant.c", "channel/record.c"
STATE, HISTORY = "channel/channel_state.c", "channel/history.c"

FAULTS = [Fault(*row) for row in (
    ("a grant holds in later terms", GRANT, "grant_term_of(sequence) == grant_term(g)",
     "grant_term_of(sequence) >= grant_term(g)", 1),
    ("a grant needs no signature", GRANT,
     "signature_is_valid(g->signature, text, sizeof(text), c->key)", "true", 1),
    ("the term is not signed", GRANT, "memcpy(end, (const uint8_t *)g + AT_FIELDS, FIELDS_LEN);",
     "memcpy(end, (const uint8_t *)g + AT_FIELDS, FIELDS_LEN); end[0] = end[1] = 0;", 1),
    ("a record's grant is not verified", RECORD, "&& grant_is_valid(&r.grant, c)", "", 1),
    ("a record's number is not checked", RECORD, "grant_covers(&r.grant, r.sequence) &&", "", 1),
    ("a grant makes the record's signature needless", RECORD, "if (!signature_is_valid(",
     "if (appended == 0 && !signature_is_valid(", 1),
    ("a record is written without its grant", RECORD, "2 * (record_len(r) + grant_len(r))",
     "2 * record_len(r)", 1),
    ("a removed key's record stands in", STATE,
     "&& !grant_has_ended(&before->grant, r->sequence)", "", 1),
    ("a removed key's staged record stays", STATE,
     "grant_has_ended(&s->staged.grant, s->record.sequence)", "false", 1),
    ("a change switches the followers", STATE, "|| record_opens_term(&n->record)", "", 1),
    ("the history takes a removed key's records", HISTORY, "if (record_has_lapsed(r, newest))",
     "if (false)", 1),
    ("the history keeps the signers", HISTORY, "h->signers.count = 0;", "", 1),
    ("the history takes old grants", HISTORY,
     "grant_term(g) == grant_term_of(h->records[0].sequence) &&", "", 1),
    ("the history does not verify grants", HISTORY, "grant_is_valid(&g, c) &&", "", 1),
    ("the grants are not saved", HISTORY, "len += history_write_signers(h, out + len);", "", 1),
    ("the owner confirms nothing", HISTORY, "if (!grant_has_key(&r->grant))", "if (true)", 1),
    ("a change takes the next number", "publish/plan.c",
     "grant_next_term(channel_state_goal(s)->sequence)", "channel_state_goal(s)->sequence + 1", 1),
)]
