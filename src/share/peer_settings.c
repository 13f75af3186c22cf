/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peer_settings.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "share/config.h"
#include "share/peers/neighbours.h"
#include "share/peers/peer_tls.h"
#include "sys/path.h"
#include "session/sharer.h"

static bool is_key_configured;

/* Returns whether dht-share.service would ask others by TLS, if it were running. */
static bool take_machine_settings(void)
{
	struct share_values values = {};
	struct conf_sources sources;

	(void)share_settings_load_machine(&sources, &values);
	share_config_use_networks(&values.to);
	bool encrypts = share_settings_demand_key(&values) ||
	                (*values.key_file && values.encryption != ENCRYPTION_ACCEPT);
	is_key_configured = *values.key_file;
	reader_fini(&sources, &values);
	return encrypts;
}

/* Settings that are broken, as in the middle of an edit, take no network away. */
static void renew_networks(void)
{
	struct share_values values = {};
	struct conf_sources sources;

	if (share_settings_load_machine(&sources, &values))
		share_config_use_networks(&values.to);
	reader_fini(&sources, &values);
}

int peer_settings_apply(const char *key_file, struct console *c)
{
	bool encrypts = take_machine_settings();
	struct share_keys keys;

	neighbours_renew_by(renew_networks);
	if (!key_file) {
		peer_tls_use_service(encrypts);
		return 0;
	}
	int status = share_config_read_keys(
		key_file, (struct place){.file = "--key-file"}, NULL, &keys, c);
	if (status == 0)
		peer_tls_use_keys(&keys, key_file);
	explicit_bzero(&keys, sizeof(keys));
	return status;
}

bool peer_settings_have_key(void)
{
	return is_key_configured || peer_tls_state() != PASS_PLAIN;
}

bool peer_settings_shares(const char *path)
{
	char given[PATH_MAX], real[PATH_MAX], top[PATH_MAX], *at = given;
	struct share_values values = {};
	struct conf_sources sources;
	bool shares = sharer_offers(path);

	snprintf(given, sizeof(given), "%s", path);
	for (; !realpath(at, real); at = dirname(at))
		if (strlen(at) <= 1)
			return shares;
	(void)share_settings_load_machine(&sources, &values);
	for (size_t i = 0; i < values.folders.count && !shares; i++)
		shares = realpath(values.folders.v[i].path, top) && path_is_within(real, top);
	reader_fini(&sources, &values);
	return shares;
}
