/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "share/serve/overview.h"

#include <limits.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <unistd.h>

#include "sys/text_json.h"

char *overview_describe(struct channels *all, struct encryption *e)
{
	const struct encryption_status tls = encryption_status(e);
	struct channels_snapshot *s = channels_snapshot(all);
	char host[HOST_NAME_MAX + 1] = "", address[ADDR_TEXT_MAX];

	if (!s)
		return NULL;
	json_t *keys = json_array(), *followed = json_array();
	(void)gethostname(host, sizeof(host));
	addr_format(&s->self, address);
	for (size_t i = 0; i < tls.key_count; i++)
		json_array_append_new(keys, json_string(tls.ids[i]));
	for (size_t i = 0; i < s->count; i++)
		if (s->items[i].follows)
			json_array_append_new(followed, message_summarize(&s->items[i].message));
	json_t *machine = json_pack("{s:o, s:s, s:s, s:I, s:s*, s:o, s:o}", "host", text_json(host),
		"address", address, "version", PACKAGE_VERSION, "uptimeSeconds",
		(json_int_t)s->uptime_s, "encryption",
		tls.key_count ? encryption_mode_names[tls.mode] : NULL, "keys", keys, "channels",
		followed);
	char *text = json_dumps(machine, JSON_COMPACT);
	json_decref(machine);
	free(s);
	return text;
}

static void write_labels(const struct channels_snapshot *s, struct exposition *e)
{
	exposition_family(e, EXPOSITION_INFO, "dht_share_follower_release",
		"The label of the release that the link leads to.");
	for (const struct channels_item *one = s->items; one < s->items + s->count; one++) {
		const struct message *m = &one->message;
		const char *const labels[][2] = {
			{"channel", m->channel.text}, {"label", m->names.label}};
		if (m->names.label[0])
			exposition_info(e, labels, countof(labels));
	}
}

void overview_write_metrics(struct channels *all, struct exposition *e)
{
	static const char *const families[][2] = {
		{"dht_share_channel_newest", "Number of the newest known release of a channel."},
		{"dht_share_channel_published_timestamp_seconds",
			"When that release was published, in Unix seconds."},
		{"dht_share_channel_trial",
			"Number of the release that is rolled out in batches, or 0."},
		{"dht_share_follower_current", "Number of the release that the link leads to."},
		{"dht_share_follower_complete",
			"1 if the follower has the newest release and its hook succeeded."},
		{"dht_share_follower_failing", "1 if the follower's last download or hook failed."},
		{"dht_share_follower_running", "1 while dht follow runs for the channel."},
		{"dht_share_follower_expected", "1 if the machine is set to follow the channel."},
	};
	struct channels_snapshot *s = channels_snapshot(all);

	for (size_t i = 0; s && s->count > 0 && i < countof(families); i++) {
		exposition_family(e, EXPOSITION_GAUGE, families[i][0], families[i][1]);
		for (const struct channels_item *one = s->items; one < s->items + s->count; one++) {
			const struct message *m = &one->message;
			const struct follower_status *f = &m->follower;
			bool is_complete = follower_has(f, channel_state_goal(&m->state)) &&
			                   !f->is_stale;
			const uint64_t values[] = {m->state.record.sequence, m->state.record.time_s,
				channel_state_is_staged(&m->state) ? m->state.staged.sequence : 0,
				f->current, is_complete, follower_is_failing(f), !f->is_gone,
				one->follows};
			if (i < 3 || m->has_follower)
				exposition_number(e, "channel", m->channel.text, values[i]);
		}
	}
	if (s && s->count > 0)
		write_labels(s, e);
	free(s);
}
