/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/key_choice.h"

#include <string.h>

#include "share/config.h"
#include "share/tls/peer_tls.h"

/* Whether dht-share.service would ask others by TLS, if it were running. */
static bool is_service_expected(void)
{
	struct share_values values = {0};
	struct conf_sources sources;

	(void)share_settings_load_machine(&sources, &values);
	bool is = share_settings_demand_key(&values) ||
	          (*values.key_file && values.encryption != ENCRYPTION_ACCEPT);
	reader_fini(&sources, &values);
	return is;
}

int key_choice_make(const char *key_file, struct console *c)
{
	struct share_keys keys;

	if (!key_file) {
		peer_tls_use_service(is_service_expected());
		return 0;
	}
	int status = share_config_read_keys(
		key_file, (struct place){.file = "--key-file"}, NULL, &keys, c);
	if (status == 0)
		peer_tls_use_keys(&keys, key_file);
	explicit_bzero(&keys, sizeof(keys));
	return status;
}
