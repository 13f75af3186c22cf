/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "unit/unit.h"
#include "sys/unit.h"

static void the_sandbox_hides_and_shows(void **)
{
	char text[] = "User=someone\nProtectHome=yes\nPrivateTmp=yes\nBindPaths=\n"
		      "BindReadOnlyPaths=/dev:/run/models:rbind -/no/such:/run/models/gone:rbind "
		      "/dev:/tmp/shown\n"
		      "SupplementaryGroups=disk video\n";
	FILE *shown = fmemopen(text, strlen(text), "r");
	char path[PATH_MAX];
	struct unit u = {};

	assert_null(unit_locate(&u, "/home/me", path));
	unit_read(&u, shown);
	fclose(shown);
	assert_string_equal(u.user, "someone");
	assert_string_equal(u.groups, "disk video");
	assert_string_equal(unit_locate(&u, "/home/me", path), "ProtectHome=");
	assert_string_equal(unit_locate(&u, "/var/tmp", path), "PrivateTmp=");
	assert_null(unit_locate(&u, "/homestead", path));
	assert_string_equal(path, "/homestead");
	assert_null(unit_locate(&u, "/tmp/shown/null", path));
	assert_int_equal(access(path, F_OK), 0);
	assert_null(unit_locate(&u, "/run/models/null", path));
	assert_int_equal(access(path, F_OK), 0);
	assert_null(unit_locate(&u, "/run/models/gone", path));
	assert_int_equal(access(path, F_OK), -1);
	unit_fini(&u);
}

static struct unit unit_of(const char *text)
{
	FILE *shown = fmemopen(strdupa(text), strlen(text), "r");
	struct unit u = {.user = "default"};

	unit_read(&u, shown);
	fclose(shown);
	return u;
}

static void a_bind_mount_shows_a_home_folder_only_on_a_tmpfs(void **)
{
	struct unit closed = unit_of("ProtectHome=yes\nBindPaths=/dev:/home/me:rbind\n");
	struct unit empty = unit_of("ProtectHome=tmpfs\nBindPaths=/dev:/home/me:rbind\n");
	char path[PATH_MAX];

	assert_string_equal(unit_locate(&closed, "/home/me", path), "ProtectHome=");
	assert_null(unit_locate(&empty, "/home/me", path));
	assert_string_equal(unit_locate(&empty, "/home/you", path), "ProtectHome=");
	unit_fini(&closed);
	unit_fini(&empty);
}

static void links_and_lists_of_paths_count(void **)
{
	struct unit u = unit_of("User=\nProtectSystem=strict\nReadWritePaths=/no/such -+/dev\n"
				"InaccessiblePaths=\"-/my keys\" /dev/null\n");
	char path[PATH_MAX];

	assert_string_equal(u.user, "default");
	assert_string_equal(unit_locate(&u, "/my keys/a", path), "InaccessiblePaths=");
	assert_null(unit_locate(&u, "/proc/self/root/dev/null", path));
	assert_string_equal(unit_hides(&u, "/proc/self/root/dev/null", path), "InaccessiblePaths=");
	assert_false(unit_forbids_writing(&u, "/proc/self/root/dev"));
	assert_true(unit_forbids_writing(&u, "/usr"));
	assert_false(unit_forbids_writing(&(struct unit){}, "/usr"));
	unit_fini(&u);
}

static void a_writable_path_may_have_links_and_colons(void **)
{
	char folder[] = "/tmp/dht-unit:XXXXXX", text[200];

	assert_non_null(mkdtemp(folder));
	sprintf(text,
		"ProtectSystem=strict\nReadWritePaths=%s\nBindPaths=/dev:/proc/self/root/dev\n",
		folder);
	struct unit u = unit_of(text);
	bool is_read_only = unit_forbids_writing(&u, folder);
	rmdir(folder);
	assert_false(is_read_only);
	assert_false(unit_forbids_writing(&u, "/proc/self/root/dev"));
	unit_fini(&u);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_sandbox_hides_and_shows),
		cmocka_unit_test(a_bind_mount_shows_a_home_folder_only_on_a_tmpfs),
		cmocka_unit_test(links_and_lists_of_paths_count),
		cmocka_unit_test(a_writable_path_may_have_links_and_colons),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
