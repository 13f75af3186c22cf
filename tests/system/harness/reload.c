/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reload: prints what dhtd would find in storage folders. Standard input has a folder in each line.
 *
 *     FOLDER ─▶  R HASH IP PORT END   a live record, and its end by the boot's clock (ms)
 *                W WHY                what does not work once all is written; nothing: all does
 *                = exit 0             or "signal N", "late": how the process ended that looked
 *
 * A process of its own looks into each folder, as it may crash or hang.
 */
#include "config.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/state/lane.h"
#include "core/serve/server.h"
#include "core/table/table.h"
#include "core/table/version.h"
#include "daemon/store/now.h"
#include "daemon/store/storage.h"
#include "sys/guard.h"

#define LATE_S 20
#define SCAN   64

static void print_hex(const uint8_t *p, size_t n)
{
	for (size_t i = 0; i < n; i++)
		printf("%02x", p[i]);
	putchar(' ');
}

static void print_partition(struct table *t, uint32_t partition, uint64_t now_ms)
{
	struct record_item items[SCAN];
	uint64_t cursor = 0;

	do {
		size_t n = table_scan(t, partition, &cursor, items, SCAN, now_ms);
		for (size_t i = 0; i < n; i++) {
			const struct record *r = &items[i].record;
			if (version_is_withdrawal(r->version))
				continue;
			fputs("R ", stdout);
			print_hex(items[i].hash, items[i].hash_len);
			print_hex(r->ip.b, sizeof(r->ip.b));
			printf("%u %" PRIu64 "\n", (unsigned)r->port, r->expiry_ms);
		}
	} while (cursor);
}

static int look(struct server *s, const char *folder)
{
	struct storage_conf conf = {
		.folder = folder,
		.cluster = "default",
		.interval_ms = 1000,
		.threads = 1,
	};
	struct storage_state state;
	struct storage *st;

	guard_init();
	if (storage_new(&st, s, &conf) != 0)
		return 1;
	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++)
		print_partition(s->table, p, clock_now().mono_us / 1000);
	/* Writes everything. A file that cannot be written to is mended at the second try, which
	 * dhtd makes after a while. */
	storage_stop(st, STORAGE_STOP_MS);
	storage_state(st, &state);
	if (state.why[0])
		storage_stop(st, STORAGE_STOP_MS);
	storage_state(st, &state);
	printf("W %s\n", state.why);
	storage_free(st);
	return 0;
}

static void look_apart(struct server *s, const char *folder)
{
	fflush(stdout);
	pid_t pid = fork();

	if (pid == 0) {
		alarm(LATE_S);
		int status = look(s, folder);
		fflush(stdout);
		_exit(status);
	}
	int status = 0;
	if (pid < 0 || waitpid(pid, &status, 0) != pid)
		exit(1);
	if (WIFEXITED(status))
		printf("= exit %d\n", WEXITSTATUS(status));
	else if (WTERMSIG(status) == SIGALRM)
		puts("= late");
	else
		/* The process may have ended in the middle of a line. */
		printf("\n= signal %d\n", WTERMSIG(status));
	fflush(stdout);
}

int main(void)
{
	static const struct policy policy = {
		.name = "",
		.ttl_s = 1800,
		.want_ttl_s = 600,
		.max_ttl_s = 86400,
		.limits = {.grave_ms = UINT64_C(86400000)},
		.max_datagram = MSG_DATAGRAM_DEFAULT,
	};
	static const struct server_seed seed;
	struct now now = clock_now();
	struct server *s = server_new(&policy, &seed, 1, &now);
	char line[4096];

	if (!s)
		return 1;
	while (fgets(line, sizeof(line), stdin)) {
		line[strcspn(line, "\n")] = 0;
		look_apart(s, line);
	}
	server_free(s);
	return 0;
}
