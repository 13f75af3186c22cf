/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lab: a server with its workers on a loopback address, with or without probes.
 */
#ifndef DHT_TESTS_DAEMON_LAB_H
#define DHT_TESTS_DAEMON_LAB_H

#include "daemon/conf/conf.h"
#include "daemon/conf/policy.h"
#include "daemon/net/probe.h"
#include "daemon/net/worker.h"
#include "daemon/store/now.h"

#include "unit/unit.h"

#define LAB_WORKERS_MAX 8

struct lab {
	struct conf conf;
	struct policy policy;
	struct server *server;
	struct exit_auth *exit_auth;
	struct probes *probes;
	struct addr at; /* the address that all workers listen at */
	size_t count;
	struct udp_socket sockets[LAB_WORKERS_MAX], out[LAB_WORKERS_MAX];
	struct worker *workers[LAB_WORKERS_MAX];
};

static inline struct addr lab_bound_to(int fd)
{
	struct sockaddr_storage ss;
	socklen_t len = sizeof(ss);
	struct addr a;

	assert_int_equal(getsockname(fd, (struct sockaddr *)&ss, &len), 0);
	assert_int_equal(addr_from_sockaddr(&ss, &a), 0);
	return a;
}

static inline void lab_open_sockets(struct lab *lab, const char *address)
{
	assert_int_equal(addr_parse(address, 0, &lab->at), 0);
	for (size_t i = 0; i < lab->count; i++) {
		enum udp_claim claim = i == 0 ? UDP_FIRST : UDP_JOIN;
		assert_int_equal(udp_open(&lab->sockets[i], &lab->at, claim), 0);
		lab->at = lab_bound_to(lab->sockets[i].fd);
		lab->out[i] = lab->sockets[i];
	}
}

/* Opens the sockets and makes a server with count workers, without starting any of them. */
static inline void lab_open(struct lab *lab, const char *address, size_t count)
{
	static const struct server_seed seed = {.random = 1};
	struct now now = clock_now();
	struct faults f = {};

	*lab = (struct lab){.count = count};
	assert_int_equal(conf_load(&lab->conf, "/dev/null", NULL, NULL, &f), 0);
	lab->policy = policy_of(&lab->conf);
	lab->server = server_new(&lab->policy, &seed, (uint32_t)count, &now);
	assert_non_null(lab->server);
	lab->exit_auth = exit_auth_start(NULL, -1);
	assert_non_null(lab->exit_auth);
	lab_open_sockets(lab, address);
}

static inline void lab_add_probes(struct lab *lab)
{
	lab->probes = probes_new(&lab->at, lab->count);
	assert_non_null(lab->probes);
}

static inline void lab_start(struct lab *lab, size_t i)
{
	struct worker_parts parts = {
		.index = (uint32_t)i,
		.lane = server_lane(lab->server, (uint32_t)i),
		.exit_auth = lab->exit_auth,
		.probes = lab->probes,
		.in = &lab->sockets[i],
		.out = &lab->out[i],
		.listeners = 1,
		.clients = 1,
		.datagram_max = lab->policy.max_datagram,
	};

	lab->workers[i] = worker_start(&parts);
	assert_non_null(lab->workers[i]);
}

static inline void lab_start_all(struct lab *lab)
{
	for (size_t i = 0; i < lab->count; i++)
		lab_start(lab, i);
}

static inline void lab_stop(struct lab *lab)
{
	for (size_t i = 0; i < lab->count; i++)
		if (lab->workers[i])
			worker_ask_stop(lab->workers[i], false);
	for (size_t i = 0; i < lab->count; i++) {
		worker_join(lab->workers[i]);
		lab->workers[i] = NULL;
	}
}

static inline void lab_close(struct lab *lab)
{
	lab_stop(lab);
	exit_auth_stop(lab->exit_auth);
	server_free(lab->server);
	probes_free(lab->probes);
	for (size_t i = 0; i < lab->count; i++)
		udp_close(&lab->sockets[i]);
	conf_fini(&lab->conf);
}

static inline uint64_t lab_counter(const struct lab *lab, enum stats_id id)
{
	uint64_t n[STATS_COUNT];

	server_stats(lab->server, n);
	return n[id];
}

#endif
