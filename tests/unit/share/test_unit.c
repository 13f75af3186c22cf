/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>
#include <unistd.h>

#include "unit/unit.h"
#include "share/unit.h"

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

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_sandbox_hides_and_shows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
