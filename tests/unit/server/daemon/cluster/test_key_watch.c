/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/cluster/key_watch.h"

#include "../own_folder.h"

#define HEX4(x)  x x x x
#define HEX32(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x)
#define A        HEX32("61") "\n"
#define B        HEX32("62") "\n"
#define C        HEX32("63") "\n"

/* Makes one key for each letter: "ab" gives two keys. */
static struct seal_keys keys_of(const char *letters)
{
	struct seal_keys keys = {.count = strlen(letters)};

	for (size_t i = 0; i < keys.count; i++) {
		memset(keys.key[i].key, letters[i], SEAL_KEY_LEN);
		keys.key[i].id = seal_key_id(keys.key[i].key);
	}
	return keys;
}

static void expect(const char *letters, const char *part)
{
	struct seal_keys keys = keys_of(letters);
	char told[HEALTH_FAULT_MAX];

	key_watch_look(folder_path(&folder, "key"), &keys, false, told);
	if (*part)
		assert_non_null(strstr(told, part));
	else
		assert_string_equal(told, "");
}

#define OTHER "the next restart would load different keys than those in use, from "

static void an_edited_file_is_seen(void **)
{
	folder_write(&folder, "key", A B C, 0600);
	expect("abc", "");
	/* The order of the keys that only decrypt does not matter. */
	folder_write(&folder, "key", A C B, 0600);
	expect("abc", "");
	folder_write(&folder, "key", B A C, 0600);
	expect("abc", OTHER);
	expect("abc", "/key: if the file has the other servers' keys, run 'dhtctl reload'; ");
	expect("abc", "; if not, 'dhtctl keys save' as root");
	folder_write(&folder, "key", A B, 0600);
	expect("abc", OTHER);
	folder_write(&folder, "key", A B C, 0600);
	expect("abc", "");
}

static void a_file_that_would_fail_is_seen(void **)
{
	expect("a", "the next restart would fail: ");
	folder_write(&folder, "key", A, 0644);
	expect("a", "others must not be able to read");
	folder_write(&folder, "key", "nonsense\n", 0600);
	expect("a", "64 hexadecimal digits");
	folder_write(&folder, "key", A, 0600);
	expect("a", "");
}

static void a_credential_has_its_own_cure(void **)
{
	char told[HEALTH_FAULT_MAX];
	struct seal_keys keys = keys_of("b");
	const char *path = folder_write(&folder, "key", A, 0600);

	key_watch_look(path, &keys, true, told);
	assert_non_null(strstr(told,
		"systemd's credential dht.cluster_key has other keys than those in use: as root, "
		"'dhtctl keys save FILE' with the file of LoadCredential=, then restart"));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(an_edited_file_is_seen),
		TEST(a_file_that_would_fail_is_seen),
		TEST(a_credential_has_its_own_cure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
