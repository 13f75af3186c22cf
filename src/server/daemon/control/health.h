/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * health: decides whether the server is healthy or degraded, and gives the reasons as text.
 *
 * The caller passes in the daemon's counters and current problems at intervals. This module
 * remembers when an error counter last grew. If that was within HEALTH_WINDOW_S, the server is
 * degraded: it works, but needs attention. Send errors are not reported while the machine lacks a
 * configured address, because that is their cause.
 *
 * Some problems are normal during a start or during maintenance. They make the server degraded at
 * once, because an operator must be able to rely on 'healthy', but they are logged only if they
 * persist. This module reads no clock and no counter itself.
 */
#ifndef DHT_DAEMON_CONTROL_HEALTH_H
#define DHT_DAEMON_CONTROL_HEALTH_H

#include <stddef.h>
#include <stdint.h>

#define HEALTH_WINDOW_S   60
#define HEALTH_MOMENT_S   5 /* the time that a server normally needs to copy missed records */
#define HEALTH_EDITING_S  15
#define HEALTH_DIFFERS_S  60 /* grace period between editing the files and a reload or restart */
#define HEALTH_REASON_MAX 320
#define HEALTH_FAULT_MAX  250 /* leaves space for a prefix within HEALTH_REASON_MAX */

enum health_trouble {
	/* Problems that show as a growing counter. */
	HEALTH_REFUSED,   /* records refused at a limit, or for a lack of memory */
	HEALTH_OVERFLOWS, /* datagrams lost before the daemon could read them */
	HEALTH_UNSENT,    /* datagrams for other servers that the kernel refused */
	HEALTH_COUNTED,

	/* Problems that the daemon describes in a text. */
	HEALTH_CONFIG = HEALTH_COUNTED, /* a reload was rejected because of errors */
	HEALTH_ADDRESS,                 /* an address to listen on is not this machine's */
	HEALTH_STORAGE,                 /* records cannot be stored as they should */
	HEALTH_WEB,                     /* metrics.listen cannot be used */
	HEALTH_CONTROL,                 /* the control socket lacks its folder, or a group */
	HEALTH_NAME,                    /* a member has another cluster.name */
	HEALTH_KEYS,                    /* the next start would load different cluster keys */
	HEALTH_EDITED,                  /* the configuration files were edited, and have errors */
	HEALTH_UNREAD,                  /* the configuration files were edited, but not reloaded */
	HEALTH_RESTART,                 /* settings on disk wait for a restart */
	HEALTH_SECRET,                  /* every user can read a key or a password */
	HEALTH_VERSIONS,                /* our clock jumped back, so others refuse our writes */
	HEALTH_STARTING,                /* the server does not know the members yet */
	HEALTH_ALONE,                   /* seeds are configured, but no other member is known */
	HEALTH_QUORUM,                  /* too few members are alive */
	HEALTH_COPIES,                  /* so many members are dead that records lack copies */
	HEALTH_PARTIAL,                 /* this server does not have all the records that it owns */
	HEALTH_BACKLOG,                 /* this server and another owner are out of sync */
	HEALTH_UNCOMPARED,              /* partitions that we do not own may be out of sync too */
	HEALTH_CATCHING_UP,             /* a member lacks records that it owns, or is suspect */
	HEALTH_WRONG_KEY,               /* a member or a seed has a different cluster key */
	HEALTH_REPLICAS,                /* a member's replicas or write_quorum differs from ours */
	HEALTH_LINK,                    /* a link to a member is one-way, or only indirect */
	HEALTH_CLOCK,                   /* a member's clock is far off */
	HEALTH_TROUBLES,
};

/* The daemon's current state, as input for this module. The counters are totals since its start. */
struct health_facts {
	uint64_t now_us;
	uint64_t refused;
	uint64_t overflows;
	uint64_t unsent;
	bool lacks_memory; /* the latest record was refused for a lack of memory */
	bool is_too_large; /* the stored records do not fit in memory */
	bool starting;     /* the server is still looking for the other members (member.h) */
	uint64_t changes;  /* grows when a member restarts, or the cluster view changes */
	uint64_t round_us; /* cluster.repair_interval; 0: this server owns all partitions */
	/* For each problem from HEALTH_CONFIG on, its description in valid UTF-8, or "". */
	char told[HEALTH_TROUBLES][HEALTH_FAULT_MAX];
};

struct health {
	struct {
		uint64_t count;       /* the counter's last value */
		uint64_t start_count; /* its value before it began to grow */
		uint64_t grew_us;     /* when it last grew */
		bool active;          /* it grew within the window */
	} grows[HEALTH_COUNTED];
	char told[HEALTH_TROUBLES][HEALTH_FAULT_MAX]; /* each problem's message; "": none */
	uint64_t since_us[HEALTH_TROUBLES];           /* when each current problem began */
	uint64_t now_us;                              /* time of the last health_observe() */
	bool starting;
	bool lacks_memory, is_too_large;
	bool was_too_large; /* is_too_large at the latest refusal */
	uint64_t changes;   /* the last value of health_facts' changes */
	/* Since when partitions have been continuously out of sync; 0 if they are in sync. */
	uint64_t backlog_us;
	uint64_t stuck_us; /* when they were last out of sync for long; 0: not recently */
};

/* Updates h with the current facts. h must be all zero before the first call. */
void health_observe(struct health *h, const struct health_facts *facts);

/* Whether the caller should call health_observe() again soon. Under load, partitions are often out
 * of sync for a moment, and two samples far apart would mistake that for a persistent backlog.
 * Returns true for at most HEALTH_MOMENT_S at a stretch. */
bool health_wants_look(const struct health *h);

/* Whether this problem (HEALTH_CONFIG or a later one) makes the server degraded now. */
bool health_counts(const struct health *h, enum health_trouble which);

/* Writes into reasons why the server is degraded, and returns how many there are; 0: it is
 * healthy. */
size_t health_reasons(const struct health *h, char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX]);

/* Like health_reasons(), but leaves out problems that have just begun and usually clear by
 * themselves. The log and systemd's status use this. */
size_t health_lasting(const struct health *h, char reasons[HEALTH_TROUBLES][HEALTH_REASON_MAX]);

#endif
