/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/message.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdcountof.h>
#include <unistd.h>

#include "base/hex.h"
#include "cli/cells.h"
#include "folder/beneath.h"
#include "sys/fd.h"
#include "sys/replace.h"
#include "sys/text_json.h"

#define KNOWS_SIGNERS "knowsSigners"

static const char *const command_names[COMMAND_STATES] = {[COMMAND_NONE] = "none",
	[COMMAND_SUCCEEDED] = "succeeded",
	[COMMAND_RUNNING] = "running",
	[COMMAND_FAILED] = "failed"};

static json_t *flag_json(bool is_set)
{
	return is_set ? json_true() : NULL;
}

static json_t *number_json(uint64_t number)
{
	return number ? json_integer((json_int_t)number) : NULL;
}

static json_t *follower_json(const struct follower_status *f)
{
	char list[65];

	hex_encode(f->list, sizeof(f->list), list);
	return json_pack("{s:i, s:i, s:s, s:b, s:b, s:o, s:o*, s:o*, s:o*, s:o*, s:i, s:s*, s:o*, "
			 "s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}",
		"current", (int)f->current, "sequence", (int)f->sequence, "list", list, "once",
		f->is_once, "gone", f->is_gone, "progress", report_json(&f->report), "turns",
		flag_json(f->takes_turns), "ready", flag_json(f->is_ready), "failing",
		flag_json(f->is_failing), "stale", flag_json(f->is_stale), "worked", (int)f->worked,
		"command", command_names[f->command], "failedTurn", flag_json(f->has_failed_turn),
		"noRetry", flag_json(f->has_given_up), "warning", flag_json(f->has_warning),
		"refuses", flag_json(f->refuses), "refusedRecord", number_json(f->refused.record),
		"refusedTrial", number_json(f->refused.staged), "leftAlone",
		flag_json(f->is_left_alone), "recordUnixSeconds", number_json(f->record_s),
		"publicBytes", number_json(f->public_len), "powersOff", flag_json(f->powers_off),
		KNOWS_SIGNERS, flag_json(f->knows_signers));
}

static json_t *record_json(const struct record *r)
{
	char text[RECORD_LINE];

	record_write(r, text);
	return r->sequence ? json_string(text) : NULL;
}

/* Returns NULL if there are none. */
static json_t *labels_json(const struct channel_state *s)
{
	const struct record *const records[] = {&s->record, &s->before, &s->staged};
	json_t *labels = NULL;
	char line[LABEL_LINE];

	for (size_t i = 0; i < countof(records); i++) {
		if (label_write(records[i], line) == 0)
			continue;
		labels = labels ? labels : json_array();
		json_array_append_new(labels, json_string(line));
	}
	return labels;
}

/* Returns NULL if there are none. */
static json_t *peers_json(const struct message_peers *peers)
{
	json_t *list = peers->count > 0 ? json_array() : NULL;
	char at[ADDR_TEXT_MAX];

	for (size_t i = 0; i < peers->count; i++) {
		addr_format(&peers->at[i], at);
		json_array_append_new(list, json_string(at));
	}
	return list;
}

static json_t *message_json(const struct message *m)
{
	char at[ADDR_TEXT_MAX];

	addr_format(&m->at, at);
	return json_pack("{s:s, s:o*, s:o*, s:o*, s:s*, s:o*, s:o*, s:s*, s:o*, s:o*, s:s*, s:o*, "
			 "s:o*, s:o*}",
		"channel", m->channel.text, "record", record_json(&m->state.record), "before",
		record_json(&m->state.before), "trial", record_json(&m->state.staged), "address",
		m->at.port ? at : NULL, "follower",
		m->has_follower ? follower_json(&m->follower) : NULL, "knownSeconds",
		m->known_s ? json_integer((json_int_t)m->known_s - 1) : NULL, "namesake",
		m->namesake[0] ? m->namesake : NULL, "labels", labels_json(&m->state), "host",
		m->names.host[0] ? text_json(m->names.host) : NULL, "currentLabel",
		m->names.label[0] ? m->names.label : NULL, "peers", peers_json(&m->peers),
		"announced", flag_json(m->is_announced), "full", flag_json(m->is_full));
}

json_t *message_summarize(const struct message *m)
{
	const struct follower_status *f = &m->follower;
	const struct record *goal = channel_state_goal(&m->state);
	bool fails = follower_is_failing(f) || f->is_gone || f->report.state == REPORT_INTERRUPTED;
	const char *state = fails ? "failing" : "behind";

	return json_pack("{s:s, s:i, s:s*, s:s, s:i, s:b}", "channel", m->channel.text, "sequence",
		(int)f->current, "label", m->names.label[0] ? m->names.label : NULL, "state",
		follower_has(f, goal) ? "complete" : state, "newest", (int)goal->sequence,
		"unfinished", channel_state_is_staged(&m->state));
}

/* Releases the value. Beside a very long reason, there may be no room for the peers and labels. */
static size_t write_value(json_t *all, char out[static MESSAGE_MAX])
{
	size_t len = all ? json_dumpb(all, out, MESSAGE_MAX - 1, JSON_COMPACT) : 0;

	if (len >= MESSAGE_MAX && json_object_del(all, "peers") == 0)
		len = json_dumpb(all, out, MESSAGE_MAX - 1, JSON_COMPACT);
	if (len >= MESSAGE_MAX && json_object_del(all, "labels") == 0)
		len = json_dumpb(all, out, MESSAGE_MAX - 1, JSON_COMPACT);
	json_decref(all);
	len = len < MESSAGE_MAX ? len : 0;
	out[len] = '\0';
	return len;
}

size_t message_write(const struct message *m, char out[static MESSAGE_MAX])
{
	json_t *all = message_json(m);

	json_object_set_new(all, KNOWS_SIGNERS, json_true());
	return write_value(all, out);
}

static bool is_sequence(json_int_t number)
{
	return number >= 0 && number <= RECORD_SEQUENCE_MAX;
}

static enum command_state read_command(const char *name)
{
	for (enum command_state state = COMMAND_NONE; name && state < COMMAND_STATES; state++)
		if (strcmp(name, command_names[state]) == 0)
			return state;
	return COMMAND_UNKNOWN;
}

struct refusals message_read_refusals(const json_t *object)
{
	return (struct refusals){
		(uint32_t)json_integer_value(json_object_get(object, "refusedRecord")),
		(uint32_t)json_integer_value(json_object_get(object, "refusedTrial"))};
}

static bool read_follower(struct follower_status *f, json_t *value)
{
	json_int_t current, sequence, worked = 0;
	json_int_t record_s = json_integer_value(json_object_get(value, "recordUnixSeconds"));
	const char *list;
	json_t *progress;

	if (json_unpack(value, "{s:I, s:I, s:s, s?I, s:o}", "current", &current, "sequence",
		    &sequence, "list", &list, "worked", &worked, "progress", &progress) != 0 ||
		!is_sequence(current) || !is_sequence(sequence) || !is_sequence(worked))
		return false;
	*f = (struct follower_status){.current = (uint32_t)current,
		.sequence = (uint32_t)sequence,
		.is_once = json_is_true(json_object_get(value, "once")),
		.is_gone = json_is_true(json_object_get(value, "gone")),
		.knows_signers = json_is_true(json_object_get(value, KNOWS_SIGNERS)),
		.takes_turns = json_is_true(json_object_get(value, "turns")),
		.is_ready = json_is_true(json_object_get(value, "ready")),
		.is_failing = json_is_true(json_object_get(value, "failing")),
		.is_stale = json_is_true(json_object_get(value, "stale")),
		.worked = (uint32_t)worked,
		.command = read_command(json_string_value(json_object_get(value, "command"))),
		.has_failed_turn = json_is_true(json_object_get(value, "failedTurn")),
		.has_given_up = json_is_true(json_object_get(value, "noRetry")),
		.has_warning = json_is_true(json_object_get(value, "warning")),
		.refuses = json_is_true(json_object_get(value, "refuses")),
		.refused = message_read_refusals(value),
		.is_left_alone = json_is_true(json_object_get(value, "leftAlone")),
		.public_len = (uint16_t)json_integer_value(json_object_get(value, "publicBytes")),
		.powers_off = json_is_true(json_object_get(value, "powersOff")),
		.record_s = record_s > 0 ? (uint64_t)record_s : 0};
	return hex_decode(list, strlen(list), f->list, sizeof(f->list)) == (int)sizeof(f->list) &&
	       report_unpack(progress, &f->report);
}

/* text: NULL if the field is missing. */
static bool read_record(struct record *r, const struct channel *c, const char *text, bool is_staged)
{
	return !text || (record_parse(r, c, text, strlen(text)) && r->is_staged == is_staged);
}

/* A bad label is dropped, because it must not hold up a release. */
static void read_labels(struct channel_state *s, const struct channel *c, const json_t *labels)
{
	for (size_t i = 0; i < json_array_size(labels); i++) {
		const json_t *label = json_array_get(labels, i);
		const char *line = json_string_value(label);
		size_t len = json_string_length(label);
		(void)label_read(&s->record, c, line, len);
		(void)label_read(&s->before, c, line, len);
		(void)label_read(&s->staged, c, line, len);
	}
}

/* A bad address is dropped, like a bad label. */
static void read_peers(struct message_peers *peers, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list) && peers->count < MESSAGE_PEERS; i++) {
		const char *text = json_string_value(json_array_get(list, i));
		struct addr *at = &peers->at[peers->count];
		peers->count += text && addr_parse(text, 0, at) == 0 && at->port != 0;
	}
}

/* A host name with a space or an invisible character could pose as other columns of a table. */
static void read_names(struct rollout_names *names, const json_t *all)
{
	const char *label = reply_text(all, "currentLabel");

	snprintf(names->label, sizeof(names->label), "%s", label_is_text(label) ? label : "");
	snprintf(names->host, sizeof(names->host), "%s", reply_text(all, "host"));
	for (char *c = names->host; *c; c++)
		if (!isascii(*c) || !isgraph(*c))
			*c = '?';
}

static bool read_fields(struct message *m, json_t *all, const struct channel *expected)
{
	const char *channel, *record = NULL, *before = NULL, *staged = NULL, *at = NULL,
			     *namesake = "";
	json_int_t known_s = -1;
	json_t *follower = NULL;
	struct channel_state state = {};

	if (json_unpack(all, "{s:s, s?s, s?s, s?s, s?s, s?o, s?I, s?s}", "channel", &channel,
		    "record", &record, "before", &before, "trial", &staged, "address", &at,
		    "follower", &follower, "knownSeconds", &known_s, "namesake", &namesake) != 0)
		return false;
	if (expected)
		m->channel = *expected;
	if (expected ? strcmp(channel, expected->text) != 0
		     : channel_parse(&m->channel, channel, &(struct fault){}) != 0)
		return false;
	if (!read_record(&state.record, &m->channel, record, false) ||
		!read_record(&state.before, &m->channel, before, false) ||
		!read_record(&state.staged, &m->channel, staged, true))
		return false;
	read_labels(&state, &m->channel, json_object_get(all, "labels"));
	read_peers(&m->peers, json_object_get(all, "peers"));
	channel_state_merge(&m->state, &state, NULL);
	m->known_s = known_s >= 0 && known_s < INT32_MAX ? (uint64_t)known_s + 1 : 0;
	snprintf(m->namesake, sizeof(m->namesake), "%s", namesake);
	read_names(&m->names, all);
	m->is_announced = json_is_true(json_object_get(all, "announced"));
	m->is_full = json_is_true(json_object_get(all, "full"));
	m->has_follower = follower != NULL;
	m->knows_signers = json_is_true(json_object_get(all, KNOWS_SIGNERS));
	return (!at || addr_parse(at, 0, &m->at) == 0) &&
	       (!follower || read_follower(&m->follower, follower));
}

bool message_read(struct message *m, const char *text, size_t len, const struct channel *expected)
{
	json_t *all = len < MESSAGE_MAX ? json_loadb(text, len, 0, NULL) : NULL;

	*m = (struct message){};
	bool ok = all && read_fields(m, all, expected);
	json_decref(all);
	return ok;
}

int message_load(struct message *m, json_t **all, int folder, const char *name)
{
	char text[MESSAGE_MAX];
	struct stat st;
	int fd = beneath_open_file(folder, name, &st);

	if (fd < 0)
		return errno;
	ssize_t len = read(fd, text, sizeof(text));
	int error = len < 0 ? errno : message_read(m, text, (size_t)len, NULL) ? 0 : EBADMSG;
	close(fd);
	if (error == 0 && all)
		*all = json_loadb(text, (size_t)len, 0, NULL);
	return error;
}

/* A message fits into the block that the file has already. Spaces cover the rest of the old one. */
static bool overwrite(int folder, const char *name, char text[static MESSAGE_MAX], size_t len)
{
	int fd = openat(folder, name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	off_t old_len = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;

	while ((off_t)len < old_len && len < MESSAGE_MAX - 1)
		text[len++] = ' ';
	bool is_written = old_len > 0 && pwrite(fd, text, len, 0) == (ssize_t)len && fsync(fd) == 0;
	fd_close(fd);
	return is_written;
}

int message_save(const struct message *m, json_t *more, int folder, const char *name, bool syncs)
{
	char text[MESSAGE_MAX], temp[NAME_MAX + 1];
	struct replace file = {.folder = folder, .name = name, .temp = temp, .sync = syncs};
	json_t *all = message_json(m);

	json_object_update(all, more);
	json_decref(more);
	size_t len = write_value(all, text);
	if (len == 0)
		return ENOMEM;
	snprintf(temp, sizeof(temp), "%s.new", name);
	replace_open(&file, 0644);
	replace_write(&file, text, len);
	int error = replace_finish(&file);
	bool is_full = error == ENOSPC || error == EDQUOT;
	return is_full && overwrite(folder, name, text, len) ? 0 : error;
}
