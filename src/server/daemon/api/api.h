/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * api: what dhtd answers to administrators, on the control socket and over HTTP.
 *
 *     methods.c   the table of control methods, and the methods for the log
 *     status.c    the status, the counters, the member list and the configuration
 *     peers.c     partitions, explain, drain, adding and dropping members
 *     keys.c      changing the cluster's keys
 *     records.c   lookup, export and import
 *     metrics.c   metrics for Prometheus
 *     routes.c    the table of HTTP routes
 *     hashes.c    who has a hash, over HTTP
 */
#ifndef DHT_DAEMON_API_API_H
#define DHT_DAEMON_API_API_H

#include "daemon/state.h"

/* The table of the control socket's methods (the Varlink interface org.dht.Control). */
extern const struct control_interface daemon_interface;

/* The handlers of the control socket's methods (org.dht.Control.varlink). Their argument `owner` is
 * the struct daemon. */
control_run daemon_status, daemon_stats, daemon_list_peers, daemon_list_partitions, daemon_lookup,
	daemon_explain, daemon_get_config, daemon_shut_down, daemon_list_keys, daemon_get_key_file,
	daemon_add_key, daemon_use_key, daemon_remove_key, daemon_drain, daemon_undrain,
	daemon_add_peer, daemon_drop_peer, daemon_export, daemon_import, daemon_get_metrics;

/* Returns the error with which cluster methods reply when this server is in no cluster. */
struct control_answer daemon_no_cluster(void);

/* Returns the name of the setting whose list blocks the hash at this server, or NULL. */
const char *daemon_blocked_by(const struct daemon *d, struct span hash);

/* Adds the field blockedBy to a reply, unless `setting` is NULL. Takes ownership of reply. */
json_t *daemon_with_block(json_t *reply, const char *setting);

/* Starts the HTTP server. Returns an enum exit_code. */
int daemon_start_web(struct daemon *d);
void daemon_stop_web(struct daemon *d);

/* Handles an HTTP request for /v1/hashes/…; `rest` is the path after that prefix. */
void daemon_answer_hash(void *owner, struct http_request *r, const char *rest);

/* At shutdown: ends the HTTP requests for /v1/hashes/ that are still waiting. */
void daemon_forget_hashes(struct daemon *d);

/* Returns the metrics as text, which the caller frees, or NULL if out of memory. */
char *daemon_metrics(struct daemon *d, enum exposition_form form, size_t *length);

/* Returns the data for the status page: the status, the members and the counters, all from the same
 * moment. Takes ownership of `latency`, the histogram to include. Returns NULL if out of memory. */
json_t *daemon_overview(struct daemon *d, json_t *latency);

#endif
