/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * batch: decides, after each round of a rollout in batches, which machines may switch next, or that
 * the rollout ends (promise 19). Pure.
 *
 * A machine is in its turn from when it is admitted until its command has succeeded. One machine
 * goes first. After a success, up to `size` are in their turn at a time. Only a machine that has
 * all files is admitted, so a slow download holds nobody up. But while a machine is silent, stopped
 * or failing, no further one follows the first: the rollout could not finish, and all that had
 * switched would have to go back at once.
 *
 * A failure in a machine's turn ends the rollout, and so does a machine that is not heard from for
 * BATCH_SILENT_MS in its turn. Followers that take no turns wait for the ordinary record, which is
 * signed when all others have succeeded.
 */
#ifndef DHT_SHARE_PUBLISH_BATCH_H
#define DHT_SHARE_PUBLISH_BATCH_H

#include "share/channel/verdict.h"

#define BATCH_SILENT_MS 10000 /* enough for a restart of dht share */

struct batch {
	/* The caller sets these. */
	uint32_t number;
	bool is_percent; /* of the machines that count */
	bool is_resumed; /* by another command, so a silent machine may be in its turn */

	/* The last decision sets these. */
	size_t size;
	size_t last;   /* machines that take no turns */
	size_t stuck;  /* machines that hold the batches up */
	size_t failed; /* with BATCH_UNDO: the index of the machine */
};

enum batch_step { BATCH_WAIT, BATCH_FINISH, BATCH_UNDO };

/* Whether a machine that counts will switch only by the ordinary record. */
bool batch_goes_last(const struct verdict_question *q, const struct verdict_machine *m);

/* q->goal is the trial. With BATCH_WAIT, it may have set is_admitted for further machines. The
 * caller sets that too, if a machine answers with a trial that names it. */
enum batch_step batch_decide(struct batch *b, const struct verdict_question *q,
	struct verdict_machine *machines, size_t count, uint64_t now_ms);

#endif
