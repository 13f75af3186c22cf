/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * publication: what `dht publish` does.
 *
 *     contents.c   makes or checks the release's list
 *     signing.c    learns the channel's last number, signs the next record, and spreads it
 *     waiting.c    --wait: the verdict (channel/verdict.h), and the batches (publish/batch.h)
 *
 * Functions that return an int return 0, or the exit status; an error is in `fault`.
 */
#ifndef DHT_SHARE_PUBLISH_PUBLICATION_H
#define DHT_SHARE_PUBLISH_PUBLICATION_H

#include "share/publish/batch.h"
#include "share/channel/fleet.h"
#include "share/channel/signing_key.h"
#include "tools/session/index.h"
#include "tools/session/session.h"

struct publish_args {
	struct index_args index; /* first, for index_options */
	const char *list, *signing_key, *key_file, *batch;
	bool rolls_back, is_first;
	uint32_t wait_ms, expected, to;
	struct opt_texts ignored, neighbours;
};

struct publication {
	struct session *session;
	struct fault *fault;
	const struct publish_args *given;
	const char *folder; /* NULL: --list or --rollback */
	struct signing_key key;
	struct channel channel;
	bool was_named_whole; /* as NAME@KEY */
	struct neighbours near, ignored;
	struct fleet fleet;
	struct batch batch; /* with the number 0: no --batch */
	struct dht_hash list;
	struct record record;      /* what was signed, or was the channel's goal already */
	struct channel_state next; /* the ordinary record that ends a trial, not signed yet */
	struct record back;        /* the two lists of the record that undoes a trial */
	bool is_new;               /* the channel's goal had another list */
};

/* ---- contents.c ---- */

/* Sets `list` to that of the folder. */
int publication_index(struct publication *p);

/* Checks that some machine has the list. */
int publication_check_list(struct publication *p);

/* ---- signing.c ---- */

/* Fails if this machine knows another channel of this name, unless --first is given. */
int publication_check_namesake(struct publication *p);

/* Signs and spreads the release, or with --batch its trial. */
int publication_begin(struct publication *p);

/* These end the trial: they let everybody switch to it, or lead back to the release before. */
int publication_finish(struct publication *p);
int publication_undo(struct publication *p);

int publication_check_not_overtaken(struct publication *p);

/* ---- waiting.c ---- */

/* Returns a new JSON document about the release. */
json_t *publication_document(const struct publication *p);

/* Waits for the followers, and shows them. Returns the command's exit status. */
int publication_await(struct publication *p);

#endif
