/* SPDX-License-Identifier: BSD-2-Clause */
/* The tokens that each release has printed: see tests/system/stored/README.md. */
#include "unit/unit.h"

#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "setup/token.h"

/* A cluster of tests/system/harness/write_samples.py. */
struct cluster {
	const char *file, *network, *servers[2], *name;
	size_t server_count, share_key_count;
	uint8_t replicas, write_quorum;
};

#define PAIR                                                                                       \
	.network = "192.0.2.0/24", .servers = {"192.0.2.11:8471", "192.0.2.12:8471"},              \
	.server_count = 2, .name = "default", .replicas = 3, .write_quorum = 2

static const struct cluster clusters[] = {
	{"plain", PAIR},
	{"one-key", PAIR, .share_key_count = 1},
	{"two-keys", PAIR, .share_key_count = 2},
	{"named", .network = "2001:db8::/64", .servers = {"[2001:db8::11]:8471"}, .server_count = 1,
		.name = "lab", .replicas = 5, .write_quorum = 4},
};

/* file: the name in the sample, such as "client-one-key". */
static const struct cluster *cluster_of(const char *file)
{
	for (size_t i = 0; i < countof(clusters); i++)
		if (strcmp(strchr(file, '-') + 1, clusters[i].file) == 0)
			return &clusters[i];
	fail_msg("no cluster for %s", file);
	return clusters;
}

/* The bytes of the samples' keys count upwards. */
static void assert_key(const uint8_t key[static CLUSTERKEY_LEN], size_t first)
{
	for (size_t i = 0; i < CLUSTERKEY_LEN; i++)
		assert_int_equal(key[i], first + i);
}

static void assert_token(const char *release, const char *file, const char *text)
{
	const struct cluster *c = cluster_of(file);
	struct prefix network;
	struct addr peer;
	struct token t;

	if (token_parse(text, &t) != 0)
		fail_msg("the token %s of %s is refused", file, release);
	assert_int_equal(t.for_client, strncmp(file, "client-", strlen("client-")) == 0);
	if (!t.for_client) {
		assert_key(t.key, 0);
		assert_int_equal(t.replicas, c->replicas);
		assert_int_equal(t.write_quorum, c->write_quorum);
	}
	assert_string_equal(t.name, c->name);
	assert_int_equal(prefix_parse(c->network, &network), 0);
	assert_memory_equal(&t.network, &network, sizeof(network));
	/* A token of 0.3.0 names one server. */
	assert_int_equal(t.server_count, strcmp(release, "0.3.0") == 0 ? 1 : c->server_count);
	for (size_t i = 0; i < t.server_count; i++) {
		assert_int_equal(addr_parse(c->servers[i], 0, &peer), 0);
		assert_true(addr_equal(&t.servers[i].peer, &peer));
		assert_int_equal(t.servers[i].client_port, 8470);
	}
	assert_int_equal(t.share_key_count, c->share_key_count);
	for (size_t i = 0; i < t.share_key_count; i++)
		assert_key(t.share_keys[i], (i + 1) * CLUSTERKEY_LEN);
}

static void the_tokens_of_each_release_are_read(void **)
{
	const char *source = getenv("SRCDIR");
	char pattern[PATH_MAX];
	glob_t found;

	if (!source)
		SKIP("SRCDIR does not name the source tree");
	snprintf(pattern, sizeof(pattern), "%s/tests/system/stored/samples/tokens/*.json", source);
	assert_int_equal(glob(pattern, 0, NULL, &found), 0);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		json_t *sample = json_load_file(found.gl_pathv[i], 0, NULL), *files, *entry;
		const char *release, *file, *text;

		assert_int_equal(
			json_unpack(sample, "{s:s, s:o}", "release", &release, "files", &files), 0);
		assert_int_not_equal(json_object_size(files), 0);
		json_object_foreach(files, file, entry)
		{
			assert_int_equal(json_unpack(entry, "{s:[s]}", "text", &text), 0);
			assert_token(release, file, text);
		}
		json_decref(sample);
	}
	globfree(&found);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_tokens_of_each_release_are_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
