/* SPDX-License-Identifier: BSD-2-Clause */
#include "subscriptions_rig.h"

#include "core/subscribe/subscriptions_impl.h"

#include "../serve/rig.h"
#include "subscriptions_check.h"

int subscriptions_setup(void **state)
{
	*state = net_new(4, OWNERS, 2);
	return 0;
}

int subscriptions_teardown(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < net->count; i++)
		subscriptions_check(net->nodes[i].lane->subscriptions);
	net_free(net);
	return 0;
}

uint64_t subscribes(const struct net *net)
{
	return net_stat(net, ASKED, STATS_SUBSCRIBES_SENT);
}

uint64_t watchers(const struct net *net, unsigned node)
{
	return server_watch_usage(net->nodes[node].server).watchers;
}

void cut(struct net *net, unsigned from, unsigned to, bool is)
{
	net->cut[from][to] = net->cut[to][from] = is;
}

void expect_done(struct net *net, uint8_t status)
{
	assert_int_equal(net->answer_count, 1);
	struct msg m = net_answer(net, 0);
	assert_int_equal(m.type, MSG_DONE);
	assert_int_equal(m.done.ttl_s, 60);
	assert_int_equal(m.done.statuses.len, 1);
	assert_int_equal(m.done.statuses.p[0], status);
	net->answer_count = 0;
}

/* Gives ASKED a message from a node that it knows. */
void hear(struct net *net, unsigned node, const struct peer_msg *m)
{
	char id[] = "10.9.0.0:8471";
	uint8_t bytes[MSG_DATAGRAM_DEFAULT];
	struct writer w = writer_of(bytes, sizeof(bytes));
	struct now now = net_now(net, ASKED);
	struct lane *l = net->nodes[ASKED].lane;

	id[7] = (char)('0' + node);
	struct flow flow = rig_flow(id);
	struct packet packet = {.known = true, .id = flow.remote, .sent_us = now.mono_us};
	peer_encode(&w, m);
	assert_false(w.failed);
	struct mail mail = lane_mail(l, &now, &net->out, LANE_OUT_MAX);
	assert_true(subscriptions_take(
		l->subscriptions, &packet, &flow, (struct span){bytes, writer_used(&w)}, &mail));
	mail_flush(&mail);
	net->out.count = 0;
}

/* The id in ASKED's questions about the hash that the tests watch. */
uint64_t asked_id(const struct net *net)
{
	static const uint8_t hash[] = {0xde, 0xad, 0xbe, 0xef};
	struct table_key key = table_key_of((struct span){hash, sizeof(hash)});

	return entry_id_of(net->nodes[ASKED].lane->subscriptions, &key);
}

/* SUBSCRIBED, as the answer to a question about one hash. */
void hear_subscribed(struct net *net, unsigned node, uint64_t id, uint8_t status)
{
	struct peer_msg m = {.type = PEER_SUBSCRIBED, .subscribed = {id, {&status, 1}}};

	hear(net, node, &m);
}
