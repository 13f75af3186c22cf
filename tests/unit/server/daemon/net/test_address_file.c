/* SPDX-License-Identifier: BSD-2-Clause */
#include "../folder.h"

#include <fcntl.h>
#include <stdcountof.h>

#include "daemon/net/address_file.h"

/* more: the only one of listen.client_addresses, or NULL. */
static void assert_tells(const char *address, const char *more, const char *expected)
{
	struct config c = {.listen.client_port = 9000};
	char text[ADDR_TEXT_MAX + 1] = "";
	struct folder folder;
	struct stat st;
	struct ip ip;

	assert_int_equal(ip_parse(address, &c.listen.address.ip), 0);
	if (more && ip_parse(more, &ip) == 0)
		c.listen.client_addresses = (struct ip_list){.v = &ip, .count = 1};
	folder_make(&folder);
	mode_t before = umask(077);
	assert_int_equal(address_file_write(folder.path, &c), 0);
	umask(before);
	FILE *file = fopen(folder_path(&folder, "address"), "r");
	assert_non_null(file);
	assert_non_null(fgets(text, sizeof(text), file));
	assert_string_equal(text, expected);
	assert_int_equal(fstat(fileno(file), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0644);
	fclose(file);
	assert_int_equal(unlink(folder_path(&folder, "address")), 0);
	assert_int_equal(rmdir(folder.path), 0);
	assert_int_equal(address_file_write(folder.path, &c), -1);
}

static void loopback_comes_first(void **)
{
	assert_tells("192.0.2.11", NULL, "192.0.2.11:9000\n");
	assert_tells("2001:db8::7", "198.51.100.1", "[2001:db8::7]:9000\n");
	assert_tells("192.0.2.11", "127.0.0.2", "127.0.0.2:9000\n");
	assert_tells("192.0.2.11", "0.0.0.0", "127.0.0.1:9000\n");
	assert_tells("192.0.2.11", "::", "[::1]:9000\n");
	assert_tells("127.0.0.3", "::", "127.0.0.3:9000\n");
}

/* A follower's sandbox holds the file as a descriptor does. */
static void the_file_stays_the_same_one(void **)
{
	static const char *const addresses[][2] = {{"192.0.0.8", "192.0.0.8:9000\n"},
		{"198.51.100.200", "198.51.100.200:9000\n"}, {"10.0.0.1", "10.0.0.1:9000\n"}};
	struct config c = {.listen.client_port = 9000};
	struct folder folder;

	folder_make(&folder);
	assert_int_equal(address_file_write(folder.path, &c), 0);
	int fd = open(folder_path(&folder, "address"), O_RDONLY | O_CLOEXEC);
	for (size_t i = 0; i < countof(addresses); i++) {
		char text[2 * ADDR_TEXT_MAX] = "";
		assert_int_equal(ip_parse(addresses[i][0], &c.listen.address.ip), 0);
		assert_int_equal(address_file_write(folder.path, &c), 0);
		assert_true(pread(fd, text, sizeof(text) - 1, 0) > 0);
		assert_string_equal(text, addresses[i][1]);
	}
	close(fd);
	assert_int_equal(unlink(folder_path(&folder, "address")), 0);
	assert_int_equal(rmdir(folder.path), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(loopback_comes_first),
		cmocka_unit_test(the_file_stays_the_same_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
