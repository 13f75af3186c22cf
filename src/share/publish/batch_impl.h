/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of batch.h share. */
#ifndef DHT_SHARE_PUBLISH_BATCH_IMPL_H
#define DHT_SHARE_PUBLISH_BATCH_IMPL_H

#include "share/publish/batch.h"

/* Sets b->tally, and the hold and the failure that single machines cause. */
void batch_count(struct batch *b, struct fleet_view *v, uint64_t now_ms);

/* Whether the machine runs a staged release, and whether it is fit (batch.h). */
bool batch_is_ahead(const struct channel_state *s, const struct verdict_machine *m);
bool batch_is_fit(const struct channel_state *s, const struct verdict_machine *m);

#endif
