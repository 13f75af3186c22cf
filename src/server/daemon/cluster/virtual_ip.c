/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/cluster/virtual_ip.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/exitcode.h"
#include "core/member/member.h"
#include "daemon/cluster/members.h"
#include "daemon/log/log.h"
#include "daemon/persistence.h"
#include "daemon/store/membersfile.h"
#include "sys/thread.h"

#define READ_S 5 /* a disk that hangs must not keep the server from starting */

/* The member list of the last run. It is static, because the thread may never end. */
static struct {
	char *folder;
	char cluster[NAME_MAX + 1];
	uint8_t bytes[MEMBERSFILE_MAX];
	size_t len;
} stored;

static void *run_reader(void *unused)
{
	stored.len = membersfile_peek(stored.folder, stored.cluster, stored.bytes);
	free(stored.folder);
	return unused;
}

static struct span read_members(const struct conf *conf)
{
	const struct timespec until = {.tv_sec = time(NULL) + READ_S};
	pthread_t thread;

	snprintf(stored.cluster, sizeof(stored.cluster), "%s", conf->c.cluster.name);
	stored.folder = daemon_members_folder(conf);
	if (!stored.folder || thread_start(&thread, run_reader, NULL) != 0) {
		free(stored.folder);
		return (struct span){};
	}
	if (pthread_timedjoin_np(thread, NULL, &until) == 0)
		return (struct span){stored.bytes, stored.len};
	pthread_detach(thread);
	return (struct span){};
}

/* Finds the address of the last run, and returns whether the server has had peers under it. A
 * server that has moved lists its former address as a member that has left. Its peers may be from
 * before that move, unless one of them was up. own: the machine's ordinary address; ip_dummy() if
 * it has none yet. */
static bool find_last_address(struct span memory, const struct ip *own, struct ip *last)
{
	bool has_peers = false, has_moved = false, has_live_peer = false;
	struct span entries;
	struct peer_entry e;

	if (members_memory_entries(memory, &entries) == 0 || !peer_entry_next(&entries, &e))
		return false;
	*last = e.id.ip;
	while (peer_entry_next(&entries, &e)) {
		has_peers = true;
		has_moved |= e.state == PEER_LEFT && (ip_is_dummy(own) || ip_equal(&e.id.ip, own));
		has_live_peer |= e.state == PEER_ALIVE || e.state == PEER_SUSPECT;
	}
	return has_live_peer || (has_peers && !has_moved);
}

int daemon_start_virtual_ip(struct daemon *d)
{
	struct named_address *address = &d->conf.c.listen.address;
	char kept[IP_TEXT_MAX], other[IP_TEXT_MAX];
	struct prefix network;
	struct ip last;

	if (prefix_parse(address->name, &network) != 0 || !named_address_has_virtual_ip(&network))
		return EXIT_DONE;
	d->is_on_virtual_ip = named_address_is_virtual_ip(&address->ip);
	const struct ip own = d->is_on_virtual_ip ? ip_dummy() : address->ip;
	if (!find_last_address(read_members(&d->conf), &own, &last) ||
		!prefix_contains(&network, &last) || !named_address_is_virtual_ip(&last))
		return EXIT_DONE;
	d->is_on_virtual_ip = false;
	if (ip_equal(&last, &address->ip))
		return EXIT_DONE;
	ip_format(&last, kept);
	ip_format(&address->ip, other);
	log_info("listen.address: keeping %s, under which this server has had peers; if that is a "
		 "load balancer's address, set listen.address to %s",
		kept, other);
	address->ip = last;
	return EXIT_DONE;
}

bool daemon_has_better_address(struct daemon *d)
{
	const struct named_address *address = &d->conf.c.listen.address;

	if (d->is_on_virtual_ip && daemon_census(d)->status.members > 1)
		d->is_on_virtual_ip = false;
	if (!d->is_on_virtual_ip)
		return false;
	const struct ip best = named_address_find(address->name);
	return !ip_is_dummy(&best) && !ip_equal(&best, &address->ip);
}
