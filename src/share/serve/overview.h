/* SPDX-License-Identifier: BSD-2-Clause */
/* overview: all channels of this machine at once, for dht machines and for Prometheus. */
#ifndef DHT_SHARE_SERVE_OVERVIEW_H
#define DHT_SHARE_SERVE_OVERVIEW_H

#include "http/exposition.h"
#include "share/serve/channels.h"
#include "share/tls/encryption.h"

#define OVERVIEW_PAGE "all" /* /v1/channels/all has the description */
#define OVERVIEW_MAX  (CHANNELS_MAX * 320)

/* Returns the machine's description (share/machines.h) as JSON, for free(); or NULL. */
char *overview_describe(struct channels *all, struct encryption *e);

void overview_write_metrics(struct channels *all, struct exposition *e);

#endif
