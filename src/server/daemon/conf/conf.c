/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf.h"

#include <assert.h>
#include <sodium.h>

#include "base/err.h"
#include "conf/conf_print.h"
#include "conf/secret.h"
#include "daemon/conf/client_keys.h"
#include "daemon/conf/conf_check.h"

int conf_load(struct conf *conf, const char *file, const char *const *words,
	const char *credentials, struct faults *f)
{
	size_t before = faults_count(f), first = f->count;

	*conf = (struct conf){};
	(void)reader_load(&conf->src, &conf->c, &dhtd_settings, file, words, f);
	/* After a syntax error, settings that were not read would seem to be missing. */
	if (!conf->src.broken)
		conf_check(conf, credentials, f);
	reader_sort_faults(&conf->src, f, first);
	return faults_count(f) == before ? 0 : DHT_EINVAL;
}

void conf_fini(struct conf *conf)
{
	reader_fini(&conf->src, &conf->c);
	hashset_free(conf->blocked);
	hashset_free(conf->allowed);
	secret_free(conf->password);
	client_keys_free(conf->keys, conf->key_count);
	sodium_memzero(&conf->cluster_keys, sizeof(conf->cluster_keys));
	*conf = (struct conf){};
}

int conf_print(const struct conf *conf, FILE *out)
{
	bool unused[SETTINGS_MAX];

	/* Print unused port settings as comments. If the output were loaded with them set, they
	 * would conflict with another port. */
	for (size_t i = 0; i < dhtd_settings.count; i++)
		unused[i] = conf_port_is_idle(conf, setting_at(i)->path);
	return conf_print_values(&conf->src, &conf->c, unused, out);
}

bool conf_is_written(const struct conf *conf, const char *path)
{
	return conf->src.from[setting_index(setting_find(path))].file != NULL;
}

enum conf_cluster conf_cluster(const struct conf *conf)
{
	bool clear = conf->c.cluster.insecure || ip_is_loopback(&conf->c.listen.address.ip);
	bool ports = conf_is_written(conf, "listen.ports.peer") ||
	             conf_is_written(conf, "listen.ports.keepalive");

	if (conf->c.cluster.seeds.count || conf->cluster_keys.count || conf->c.cluster.insecure)
		return CONF_CLUSTER_WANTED;
	if (!clear)
		return CONF_CLUSTER_NONE;
	return ports ? CONF_CLUSTER_WANTED : CONF_CLUSTER_READY;
}

struct conf_self conf_self(const struct config *c)
{
	const struct addr *a = &c->listen.announce;
	struct ip ip = ip_is_unspecified(&a->ip) ? c->listen.address.ip : a->ip;
	uint64_t moved = a->port ? a->port - c->listen.peer_port : 0;

	return (struct conf_self){
		.client = {ip, (uint16_t)(c->listen.client_port + moved)},
		.peer = {ip, (uint16_t)(c->listen.peer_port + moved)},
		.keepalive = {ip, (uint16_t)(c->listen.keepalive_port + moved)},
	};
}

struct place conf_place(const struct conf *conf, const char *path)
{
	const struct setting *s = setting_find(path);

	assert(s);
	const struct place *from = &conf->src.from[setting_index(s)];
	return from->file ? *from : (struct place){.file = conf->src.main_file};
}
