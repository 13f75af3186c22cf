/* SPDX-License-Identifier: BSD-2-Clause */
#include "sys/own_process.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "unit/unit.h"

#define MORE (UINT64_C(16) << 20)

static void what_it_takes_is_seen(void **)
{
	struct own_process before = own_process();
	int fd = open("/dev/null", O_RDONLY);
	char *memory = malloc(MORE);

	assert_non_null(memory);
	memset(memory, 1, MORE);
	struct own_process after = own_process();
	assert_int_equal(after.files, before.files + 1);
	assert_true(after.files_max > after.files);
	assert_true(after.memory_bytes >= before.memory_bytes + MORE / 2);
	assert_true(after.cpu_us > before.cpu_us);
	free(memory);
	close(fd);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_it_takes_is_seen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
