/* SPDX-License-Identifier: BSD-2-Clause */
/* state: everything that a running dhtd owns. Only the main thread uses this struct, except where a
 * field says otherwise. */
#ifndef DHT_DAEMON_STATE_H
#define DHT_DAEMON_STATE_H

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
#include "daemon/net/cluster_thread.h"
#include "daemon/net/exit_auth.h"
#include "daemon/net/given.h"
#include "daemon/net/listeners.h"
#include "daemon/net/packet_queue.h"
#include "daemon/net/peer_sockets.h"
#include "daemon/net/probe.h"
#include "daemon/net/seeds.h"
#include "daemon/net/worker.h"
#include "daemon/service/loop.h"
#include "daemon/service/watchdog.h"
#include "daemon/store/storage.h"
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
	struct member_news *member_news;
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
	struct storage_state stored;          /* from the last daemon_check_health() */
	struct addr seed_addrs[CENSUS_SEEDS]; /* with seed_count under the cluster's lock */
	size_t seed_count;
	uint64_t clocks_ms; /* when another member's clock was first known; 0: not yet */
	bool was_alone;     /* at the last tick */
	const struct heartbeat *worker_heartbeats[WORKERS_MAX];
	int exit_fd;
	struct loop *loop;
	struct exit_auth *exit_auth;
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
	bool checks_soon;              /* a timer is set for the next look at the health */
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

#endif
