/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * daemon_state: what the files behind daemon.h share. No other file includes it.
 *
 *     daemon.c          the program from its start to its end
 *     daemon_parts.c    the parts, and the order in which they start
 *     daemon_sockets.c  the sockets for requests, also during a restart
 *     daemon_cluster.c  membership in a cluster
 *     daemon_members.c  what this server knows of the other members, and logs about them
 *     daemon_keys.c     changing the cluster's keys
 *     daemon_methods.c  the methods of the control socket
 *     daemon_operate.c  the health, and methods that answer questions about this server
 *     daemon_storage.c  the records on the disk
 *     daemon_reload.c   replacing the configuration of a running daemon
 *     daemon_metrics.c  what Prometheus is told
 *     daemon_figures.c  rates, the tracker's numbers, and those of the other members
 *     daemon_web.c      what is served over HTTP
 *     daemon_hashes.c   who has a hash, over HTTP
 */
#ifndef DHT_DAEMON_DAEMON_STATE_H
#define DHT_DAEMON_DAEMON_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/serve/server.h"
#include "daemon/conf/cmdline.h"
#include "daemon/conf/conf.h"
#include "daemon/conf/edited.h"
#include "daemon/control/census.h"
#include "daemon/control/control.h"
#include "daemon/control/health.h"
#include "daemon/control/replaced.h"
#include "daemon/loop.h"
#include "daemon/member_names.h"
#include "daemon/member_news.h"
#include "daemon/net/cluster_thread.h"
#include "daemon/net/given.h"
#include "daemon/net/listeners.h"
#include "daemon/net/packet_queue.h"
#include "daemon/net/peer_sockets.h"
#include "daemon/net/probe.h"
#include "daemon/net/seeds.h"
#include "daemon/net/warden.h"
#include "daemon/net/worker.h"
#include "daemon/store/storage.h"
#include "daemon/watchdog.h"
#include "daemon/web/figures.h"
#include "daemon/web/web.h"
#include "http/exposition.h"

#define WORKERS_MAX SERVER_LANES_MAX

struct daemon {
	const struct cmdline *cmdline;
	struct conf conf;
	struct policy *policy;

	size_t started; /* how many parts have been started */
	size_t worker_count;
	struct given given;
	struct listeners listeners;
	struct control_socket control_socket;
	struct server *server;
	struct census census; /* from the last daemon_census() */
	struct replaced replaced;
	struct member_news member_news;
	size_t news_lines;                 /* of the last look */
	struct member_names *member_names; /* NULL: members are not asked for their names */
	int news_fd;                       /* an eventfd: the cluster has news */
	struct peer_sockets peer_sockets;
	struct packet_queue *packet_queue; /* NULL without a cluster, as the next three are */
	struct seal *seal;
	struct cluster_thread *cluster;
	struct seeds *seeds;
	struct storage *storage;              /* NULL: records are not stored */
	struct storage *members_storage;      /* the same, but in mode "off" too, if possible */
	struct storage_state stored;          /* from the last daemon_look_at_health() */
	struct addr seed_addrs[CENSUS_SEEDS]; /* with seed_count under the cluster's lock */
	size_t seed_count;
	uint64_t clocks_ms; /* when another member's clock was first known; 0: not yet */
	bool was_alone;     /* at the last tick */
	const struct heartbeat *worker_heartbeats[WORKERS_MAX];
	int exit_fd;
	struct loop *loop;
	struct warden *warden;
	struct probes *probes; /* NULL: no watchdog */
	struct worker *workers[WORKERS_MAX];
	struct control *control;              /* NULL: no control socket */
	struct control_counts control_counts; /* the last ones, once control has been freed */
	int log_fd;
	struct watchdog *watchdog;
	struct web *web;
	struct daemon_figures *figures;
	struct hash_questions *hashes; /* NULL: there were none yet */
	bool moved;                    /* the name in listen.address has a new address */
	bool served;                   /* all parts were started */
	bool restarts;                 /* systemd stops this process to start it again */
	bool awaited;                  /* … and the other members are told to wait for it */
	bool rests;       /* systemd's store has all receiving sockets, and no others */
	bool disk_hangs;  /* the storage thread could not be stopped: what it uses is not freed */
	uint64_t stop_us; /* when the stop began; 0: it has not */

	uint64_t start_us;
	uint64_t started_ms; /* the same since 1970 … */
	uint64_t loaded_ms;  /* … and when a configuration was last put to use */
	struct health health;
	bool was_healthy;              /* as the log has said */
	bool looks_soon;               /* a timer is set for the next look at the health */
	uint64_t counted[STATS_COUNT]; /* the counters at the last look at the health */
	struct seal_keys first_keys;   /* those at the start */
	uint64_t rate;                 /* requests a second, between the last two ticks */
	uint64_t rate_requests, rate_us;
	uint64_t import_said_us;         /* until then no further import is logged */
	char rejected[HEALTH_FAULT_MAX]; /* the last reload's first fault; "": it was accepted */
	bool reload_failed;              /* the last one was rejected */
	json_t *restart_needed;          /* an array of the settings' paths */
	struct edited edited;
	char unread[HEALTH_FAULT_MAX]; /* names changed settings that no reload has read */
	char faulty[HEALTH_FAULT_MAX]; /* the first fault in files that no reload has read */
	char status[512];              /* the line for systemd */
};

/* Loads the configuration of this file (NULL: the default file, if it exists) into conf; the
 * command line overrides it. The caller has to free conf in any case. 0, or DHT_EINVAL with
 * faults. */
int daemon_load(const struct cmdline *o, const char *file, struct conf *conf, struct faults *f);

/* Starts all parts, with d->conf. Returns an enum exit_code. The caller has to call daemon_stop()
 * in any case. */
int daemon_start(struct daemon *d);
void daemon_stop(struct daemon *d);

/* _start_listeners opens the clients' sockets. _start_fdstore comes when the peers' sockets are
 * open too, and puts all that receive into systemd's store. Both return an enum exit_code. */
int daemon_start_listeners(struct daemon *d);
void daemon_stop_listeners(struct daemon *d);
int daemon_start_fdstore(struct daemon *d);
void daemon_stop_fdstore(struct daemon *d);

/* Tells the clients of this machine where it listens (address_file.h), if it can. */
int daemon_start_address_file(struct daemon *d);
void daemon_stop_address_file(struct daemon *d);

/* Offers systemd again the sockets that it did not take at once. */
void daemon_retry_fdstore(struct daemon *d);

/* Logs it when the kernel gives sockets less room for a burst of datagrams than
 * UDP_BUFFER_BYTES. */
void daemon_say_buffers(const struct daemon *d);

/* _start_cluster opens the sockets and makes this server a member, before the workers start.
 * _start_member starts the cluster's thread, after them. Both return an enum exit_code. */
int daemon_start_cluster(struct daemon *d);
void daemon_stop_cluster(struct daemon *d);
int daemon_start_member(struct daemon *d);
void daemon_stop_member(struct daemon *d);

/* Comes before the workers start, so that they can get at the records on the disk. Returns an enum
 * exit_code. */
int daemon_start_storage(struct daemon *d);
void daemon_stop_storage(struct daemon *d);

/* Whether all records have been read back. Only then does the server say that it is ready. */
bool daemon_has_records(struct daemon *d);

/* Whether the next start will have this server's records, as far as is known. */
bool daemon_keeps_records(struct daemon *d);

/* Whether the next start would find the stored records. */
bool daemon_check_storage(const struct conf *conf);

/* After a boot, tells the storage what the clocks in d->census say. True: that is not known yet,
 * but will be in a moment. */
bool daemon_compare_clocks(struct daemon *d);

/* Applies the settings of a reload to the storage. */
void daemon_configure_storage(struct daemon *d);

/* The storage's current state. All fields are 0 if records are not stored. */
struct storage_state daemon_storage_state(const struct daemon *d);

/* Says what is wrong with the storage; "": nothing. */
void daemon_storage_trouble(const struct storage_state *state, char told[HEALTH_FAULT_MAX]);

/* Hands this server's records over to other members, for a limited time; the workers still answer.
 * The others expect this server back, unless a drain has found new owners for all its records. */
void daemon_leave(struct daemon *d);

/* Whether an administrator has asked for a drain, be it done or not. */
bool daemon_is_draining(struct daemon *d);

/* The list of members, and the log of its changes. _start_census comes before the cluster's start
 * and returns an enum exit_code. _watch_members needs the event loop and returns 0, or -1 with
 * errno. */
int daemon_start_census(struct daemon *d);
void daemon_stop_census(struct daemon *d);
int daemon_watch_members(struct daemon *d);

/* The cluster as it is now, valid until the next call. */
const struct census *daemon_census(struct daemon *d);

/* Takes a census, and drops the members that others have replaced (replaced.h). */
void daemon_drop_replaced(struct daemon *d);

/* _ask_names asks members for the name of their cluster; with again, also those that have not
 * answered. _names_trouble says which member has given another name; "": none. */
void daemon_ask_names(struct daemon *d, bool again);
void daemon_names_trouble(struct daemon *d, char told[HEALTH_FAULT_MAX]);

/* What methods about the cluster answer when this server is in none. */
struct control_answer daemon_no_cluster(void);

/* Puts the configuration's cluster keys to use, and tells the members about them. */
void daemon_seal_changed(struct daemon *d);

/* The master keys of cookies and of connection ids, derived from the cluster's key. So all servers
 * with this key accept what the others have given out. */
void daemon_secrets(
	const struct seal_keys *keys, uint8_t cookies[static 32], uint8_t connections[static 32]);

/* Says why the next start would not have the keys in use; "": it would. */
void daemon_keys_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX]);

/* Says which secret of the service other users can read, and how to change that; "": none. */
void daemon_secrets_trouble(const struct daemon *d, char told[static HEALTH_FAULT_MAX]);

/* To be called before a reload applies next. If the keys came as a systemd credential, the changes
 * made since the start are kept: systemd gives the old keys until a restart. */
void daemon_keep_keys(const struct daemon *d, struct conf *next);

/* The methods of the control socket (org.dht.Control.varlink). Their owner is the struct daemon. */
control_run daemon_status, daemon_stats, daemon_list_peers, daemon_list_partitions, daemon_lookup,
	daemon_explain, daemon_get_config, daemon_reload, daemon_shut_down, daemon_list_keys,
	daemon_get_key_file, daemon_add_key, daemon_use_key, daemon_remove_key, daemon_drain,
	daemon_undrain, daemon_add_peer, daemon_drop_peer, daemon_export, daemon_import,
	daemon_get_metrics;

/* Says which names in cluster.seeds cannot be looked up, in the words of seeds_fault(). changed:
 * next has other seeds, which are looked up now, for a second at most. */
void daemon_try_seeds(const struct daemon *d, const struct conf *next, bool changed,
	char text[static SEEDS_FAULT_MAX]);

/* Applies the settings of a reload to the cluster. */
void daemon_configure_cluster(struct daemon *d);

/* The HTTP server. _start returns an enum exit_code. _listen is for a reload: it takes a new
 * metrics.listen; if that fails, everything stays as it was, and a fault says why. try: only finds
 * out. _trouble listens at the metrics.listen in use, if that has not worked yet, and says why it
 * still does not; "": it does. */
int daemon_start_web(struct daemon *d);
void daemon_stop_web(struct daemon *d);
int daemon_listen_web(struct daemon *d, const struct conf *conf, bool try, struct faults *f);
void daemon_web_trouble(struct daemon *d, char told[static HEALTH_FAULT_MAX]);

/* Answers a request for /v1/hashes/REST. _forget_hashes answers those that wait, at the end. */
void daemon_answer_hash(void *owner, struct http_request *r, const char *rest);
void daemon_forget_hashes(struct daemon *d);

/* Metrics as text, which the caller frees; NULL: out of memory. */
char *daemon_metrics(struct daemon *d, enum exposition_form form, size_t *length);

/* _start returns an enum exit_code. daemon_figures() brings them up to date, as far as that is
 * cheap. */
int daemon_start_figures(struct daemon *d);
void daemon_stop_figures(struct daemon *d);
const struct figures *daemon_figures(struct daemon *d);

/* How long clients waited, from all workers. */
struct latency_sum daemon_latency(const struct daemon *d);

/* Logs the notes that were made while a configuration was read. */
void daemon_say_notes(const struct faults *f);

/* Logs the counters. */
void daemon_show_stats(void *daemon);

/* What the status page shows: the status, the members and the counters of one moment. Takes
 * latency. NULL when out of memory. */
json_t *daemon_overview(struct daemon *d, json_t *latency);

/* Brings rate and health up to date. Returns the status line for systemd. */
const char *daemon_tick(void *daemon);

/* Reads the configuration on disk if it has changed, and sets d->unread and d->faulty. */
void daemon_look_at_files(struct daemon *d);

/* Names the settings that wait for a restart; "": none. */
void daemon_restart_trouble(const struct daemon *d, char told[HEALTH_FAULT_MAX]);

/* Called at each tick, when the cluster has news, and when somebody asks for the status. What
 * it has judged stays in d->census, d->counted and d->stored. */
void daemon_look_at_health(struct daemon *d);

#endif
