/* SPDX-License-Identifier: BSD-2-Clause */
/* conf_json: configurations, their changes and their errors as JSON for the control protocol
 * (org.dht.Control.varlink). All functions return new references, or NULL when out of memory. */
#ifndef DHT_DAEMON_CONF_CONF_JSON_H
#define DHT_DAEMON_CONF_CONF_JSON_H

#include <jansson.h>

#include "conf/faults.h"
#include "daemon/conf/conf.h"
#include "daemon/conf/conf_diff.h"

/* The reply to GetConfig. */
json_t *conf_json(const struct conf *conf);

/* Returns an array of Change objects: if `live`, the changes that take effect at once; otherwise
 * those that need a restart. */
json_t *conf_json_changes(const struct conf_diff *d, bool live);

/* Returns the errors as an array of Fault objects. If some were left out, a last entry says how
 * many. */
json_t *conf_json_faults(const struct faults *f);

#endif
