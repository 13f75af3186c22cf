/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/syscall.h>

#include "daemon/store/membersfile.h"

#include "../own_folder.h"

static size_t room = SIZE_MAX; /* how much the disk can still take */
static bool breaks;            /* fsync() fails */

/* In place of the C library's function. */
ssize_t write(int fd, const void *buf, size_t n)
{
	if (room == 0) {
		errno = ENOSPC;
		return -1;
	}
	size_t len = n < room ? n : room;
	room -= room == SIZE_MAX ? 0 : len;
	return syscall(SYS_write, fd, buf, len);
}

int fsync(int fd)
{
	if (!breaks)
		return (int)syscall(SYS_fsync, fd);
	errno = EIO;
	return -1;
}

static uint8_t some[MEMBERSFILE_MAX], got[MEMBERSFILE_MAX];

static int fill(void **state)
{
	for (size_t i = 0; i < sizeof(some); i++)
		some[i] = (uint8_t)(i * i >> 3);
	return make_folder(state);
}

static void has(size_t len)
{
	struct statefile_found found;

	memset(got, 0, sizeof(got));
	assert_int_equal(membersfile_read(folder.path, "blue", got, &found), len);
	assert_false(found.aside);
	assert_string_equal(found.fault, "");
	assert_memory_equal(got, some, len);
}

static void goes_aside(const char *cluster, const char *why, const char *name)
{
	struct statefile_found found;

	assert_int_equal(membersfile_read(folder.path, cluster, got, &found), 0);
	assert_true(found.aside);
	assert_string_equal(found.why, why);
	assert_string_equal(found.name, name);
	assert_int_equal(access(folder_path(&folder, name), F_OK), 0);
	has(0);
}

static void what_is_written_is_read(void **)
{
	static const size_t lens[] = {1, 100, MEMBERSFILE_MAX, 31, 0};

	has(0);
	for (size_t i = 0; i < countof(lens); i++) {
		assert_int_equal(membersfile_write(folder.path, "blue", some, lens[i]), 0);
		has(lens[i]);
		has(lens[i]);
	}
}

/* The older file must stay complete. */
static void a_full_disk(void **)
{
	static const size_t rooms[] = {0, 10, 1000};

	assert_int_equal(membersfile_write(folder.path, "blue", some, 100), 0);
	for (size_t i = 0; i < countof(rooms); i++) {
		room = rooms[i];
		assert_int_equal(membersfile_write(folder.path, "blue", some, 2000), ENOSPC);
		room = SIZE_MAX;
		assert_int_not_equal(access(folder_path(&folder, "members.new"), F_OK), 0);
		has(100);
	}
	breaks = true;
	assert_int_equal(membersfile_write(folder.path, "blue", some, 2000), EIO);
	breaks = false;
	has(100);
	assert_int_equal(membersfile_write(folder.path, "blue", some, 2000), 0);
	has(2000);
}

/* Of a file with 100 bytes: every shorter length, and a change of every byte. */
static void a_torn_file(void **)
{
	char whole[256], torn[256];

	assert_int_equal(membersfile_write(folder.path, "blue", some, 100), 0);
	int fd = open(folder_path(&folder, "members"), O_RDONLY);
	ssize_t len = read(fd, whole, sizeof(whole));
	close(fd);
	assert_int_equal(len, strlen("dht members 1 0123456789abcdef blue\n") + 100);
	for (ssize_t i = 0; i < 2 * len; i++) {
		struct statefile_found found;
		memcpy(torn, whole, sizeof(torn));
		torn[i % len] ^= 4;
		folder_write_bytes(&folder, "members", i < len ? whole : torn,
			(size_t)(i < len ? i : len), 0600);
		assert_int_equal(membersfile_read(folder.path, "blue", got, &found), 0);
		assert_true(found.aside);
		assert_int_equal(unlink(folder_path(&folder, found.name)), 0);
	}
	folder_write_bytes(&folder, "members", whole, (size_t)len, 0600);
	has(100);
}

static void what_is_not_ours(void **)
{
	static const char newer[] = "dht members 2 0123456789abcdef blue\n";

	assert_int_equal(membersfile_write(folder.path, "blue", some, 100), 0);
	goes_aside("blu", "it belongs to another cluster", "members.aside-1");
	assert_int_equal(membersfile_write(folder.path, "blue", some, 100), 0);
	goes_aside("bluebell", "it belongs to another cluster", "members.aside-2");
	folder_write(&folder, "members", newer, 0600);
	goes_aside("blue", "it has the format of a newer dhtd", "members.aside-3");
	folder_write(&folder, "members", "", 0600);
	goes_aside("blue", "it is damaged", "members.aside-4");
	folder_write(&folder, "members", "", 0600);
	assert_int_equal(truncate(folder_path(&folder, "members"), INT64_C(1) << 40), 0);
	goes_aside("blue", "it is too long", "members.aside-5");
	assert_int_equal(mkfifo(folder_path(&folder, "members"), 0600), 0);
	goes_aside("blue", "it is not a file", "members.aside-6");
	assert_int_equal(symlink("/etc/hostname", folder_path(&folder, "members")), 0);
	struct statefile_found found;
	assert_int_equal(membersfile_read(folder.path, "blue", got, &found), 0);
	assert_string_equal(found.name, "members.aside-7");
}

/* A damaged file that cannot be moved aside is reported, and the next write replaces it. */
static void no_place_aside(void **)
{
	struct statefile_found found;
	char name[32];

	for (int i = 1; i <= 9; i++) {
		snprintf(name, sizeof(name), "members.aside-%d", i);
		folder_write(&folder, name, "", 0600);
	}
	folder_write(&folder, "members", "x", 0600);
	assert_int_equal(membersfile_read(folder.path, "blue", got, &found), 0);
	assert_false(found.aside);
	assert_non_null(
		strstr(found.fault, "/members could not be used: it is damaged; cannot set"));
	assert_int_equal(membersfile_write(folder.path, "blue", some, 100), 0);
	has(100);
}

static void no_folder(void **)
{
	struct statefile_found found;

	assert_int_equal(membersfile_write("/nowhere/at/all", "blue", some, 100), ENOENT);
	assert_int_equal(membersfile_read("/nowhere/at/all", "blue", got, &found), 0);
	assert_false(found.aside);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(what_is_written_is_read, fill, remove_folder),
		cmocka_unit_test_setup_teardown(a_full_disk, fill, remove_folder),
		cmocka_unit_test_setup_teardown(a_torn_file, fill, remove_folder),
		cmocka_unit_test_setup_teardown(what_is_not_ours, fill, remove_folder),
		cmocka_unit_test_setup_teardown(no_place_aside, fill, remove_folder),
		cmocka_unit_test(no_folder),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
