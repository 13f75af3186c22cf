/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

#include "../files.h"
#include "base/exitcode.h"
#include "share/fetch/dest.h"

#define HASH "0123abcd00000000000000000000000000000000000000000000000000000000"

static const uint8_t sha256[32] = {0x01, 0x23, 0xab, 0xcd};

static uid_t user; /* that geteuid() tells; 0: the real one */

uid_t __real_geteuid(void);
uid_t __wrap_geteuid(void);

uid_t __wrap_geteuid(void)
{
	return user ? user : __real_geteuid();
}

static void find(struct dest *p, const char *name, const char *at, const char *part)
{
	struct fault f = {};

	assert_int_equal(dest_find(p, name, sha256, &f), 0);
	assert_string_equal(p->path, at);
	assert_string_equal(p->part, part);
}

static void open_and_write(struct dest *p, const char *text)
{
	struct fault f = {};

	assert_int_equal(dest_open(p, &f), 0);
	assert_int_equal(write(p->fd, text, strlen(text)), strlen(text));
}

static void assert_content(const char *path, const char *text)
{
	char found[32] = "";
	FILE *file = fopen(path, "r");

	assert_non_null(file);
	assert_true(fread(found, 1, sizeof(found) - 1, file) > 0);
	fclose(file);
	assert_string_equal(found, text);
}

static void the_part_of_a_private_file_is_private(void **)
{
	mode_t before = umask(0);
	struct dest p = {};
	struct stat st;

	close(creat(scratch_path("old"), 0640));
	find(&p, scratch_path("old"), scratch_path("old"), scratch_path(HASH ".part"));
	open_and_write(&p, "");
	umask(before);
	assert_int_equal(fstat(p.fd, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0640);
	dest_leave(&p);
}

static void names(void **)
{
	struct dest p = {};

	find(&p, NULL, HASH, HASH ".part");
	find(&p, "new", "new", HASH ".part");
	find(&p, scratch, scratch_path(HASH), scratch_path(HASH ".part"));
	find(&p, scratch_path(""), scratch_path(HASH), scratch_path(HASH ".part"));
	find(&p, scratch_path("new"), scratch_path("new"), scratch_path(HASH ".part"));
}

static void the_name_comes_last(void **)
{
	const char *path = scratch_write("old", "old", 0640);
	struct fault f = {};
	struct dest p = {};
	struct stat st;

	find(&p, path, path, scratch_path(HASH ".part"));
	open_and_write(&p, "new");
	assert_content(path, "old");
	assert_int_equal(dest_finish(&p, &f), 0);
	assert_content(path, "new");
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0640);
	assert_int_equal(access(p.part, F_OK), -1);
}

static void a_link_stays(void **)
{
	const char *path = scratch_write("target", "old", 0600), *link = scratch_path("link");
	struct fault f = {};
	struct dest p = {};
	struct stat st;

	assert_int_equal(symlink("target", link), 0);
	find(&p, link, path, scratch_path(HASH ".part"));
	open_and_write(&p, "new");
	assert_int_equal(dest_finish(&p, &f), 0);
	assert_content(path, "new");
	assert_true(lstat(link, &st) == 0 && S_ISLNK(st.st_mode));
}

static void what_was_written_stays(void **)
{
	struct fault f = {};
	struct dest p = {}, other = {};

	find(&p, scratch, scratch_path(HASH), scratch_path(HASH ".part"));
	open_and_write(&p, "half");
	other = p;
	assert_int_equal(dest_open(&other, &f), 0);
	assert_true(other.is_busy && !p.is_busy);
	dest_leave(&p);
	dest_wait(&other);
	assert_content(p.part, "half");
	open_and_write(&p, "");
	assert_int_equal(ftruncate(p.fd, 0), 0);
	dest_leave(&p);
	assert_int_equal(access(p.part, F_OK), -1);
}

/* Somebody else could change it later. */
static void the_parts_of_others_are_not_used(void **)
{
	struct fault f = {};
	struct dest p = {};
	char part[PATH_MAX];

	strcpy(part, scratch_write(HASH ".part", "theirs", 0666));
	if (getuid() != 0 || chown(part, 65534, 65534) != 0) {
		assert_int_equal(remove(part), 0);
		SKIP("it needs root");
	}
	find(&p, scratch, scratch_path(HASH), part);
	assert_int_equal(dest_open(&p, &f), 0);
	assert_string_equal(p.part, scratch_path(HASH ".1.part"));
	dest_leave(&p);
	assert_content(part, "theirs");
	assert_int_equal(remove(part), 0);
	assert_int_equal(symlink("/dev/null", part), 0);
	find(&p, scratch, scratch_path(HASH), part);
	assert_int_equal(dest_open(&p, &f), 0);
	assert_string_equal(p.part, scratch_path(HASH ".1.part"));
	dest_leave(&p);
	assert_int_equal(remove(part), 0);
}

/* On some mounts, a new file belongs to somebody else at once. */
static void the_mount_may_decide_who_owns_a_file(void **)
{
	struct fault f = {};
	struct dest p = {};

	user = __real_geteuid() + 1;
	find(&p, scratch, scratch_path(HASH), scratch_path(HASH ".part"));
	open_and_write(&p, "half");
	dest_leave(&p);
	open_and_write(&p, "whole"); /* into another part: anybody may have written that one */
	assert_content(scratch_path(HASH ".part"), "half");
	int running = open(scratch_write(HASH ".2.part", "in use", 0644), O_RDWR);
	assert_int_equal(flock(running, LOCK_EX), 0);
	bool is_foreign = chown(scratch_write(HASH ".3.part", "", 0644), user + 1, (gid_t)-1) == 0;
	scratch_write(HASH ".4.part", "half", 0644);
	assert_int_equal(dest_finish(&p, &f), 0);
	close(running);
	assert_int_equal(remove(scratch_path(HASH ".part")), -1);
	assert_int_equal(remove(scratch_path(HASH ".2.part")), 0);
	assert_int_equal(remove(scratch_path(HASH ".3.part")) == 0, is_foreign);
	assert_int_equal(remove(scratch_path(HASH ".4.part")), -1);
	assert_content(p.path, "whole");
	assert_int_equal(remove(p.path), 0);
	user = 0;
}

static void places_that_no_file_can_have(void **)
{
	char long_name[300] = "";
	const char *const wrong[] = {
		"/dev/null", scratch_path("taken"), scratch_path("lost"), long_name};
	struct fault f = {};
	struct dest p = {};

	memset(long_name, 'x', sizeof(long_name) - 1);
	assert_int_equal(symlink("nowhere", wrong[2]), 0);
	assert_int_equal(mkdir(wrong[1], 0700), 0);
	assert_int_equal(mkdir(scratch_path("taken/" HASH), 0700), 0);
	for (size_t i = 0; i < countof(wrong); i++) {
		f = (struct fault){};
		assert_int_equal(dest_find(&p, wrong[i], sha256, &f), EXIT_FAILED);
	}
	f = (struct fault){};
	assert_int_equal(dest_find(&p, scratch_path("none/file"), sha256, &f), EXIT_FAILED);
}

/* The folder's owner swaps names while a fetch waits. */
static void a_later_link_is_not_followed(void **)
{
	struct fault f = {};
	struct dest p = {};
	char outside[PATH_MAX];

	strcpy(outside, scratch_write("outside", "precious", 0600));
	assert_int_equal(mkdir(scratch_path("in"), 0700), 0);
	assert_int_equal(dest_find(&p, scratch_path("in/outside"), sha256, &f), 0);
	assert_int_equal(rename(scratch_path("in"), scratch_path("moved")), 0);
	assert_int_equal(symlink(".", scratch_path("in")), 0);
	open_and_write(&p, "new");
	assert_int_equal(symlink(outside, scratch_path("moved/outside")), 0);
	assert_int_equal(dest_finish(&p, &f), 0);
	assert_content(outside, "precious");
	assert_content(scratch_path("moved/outside"), "new");
	dest_close(&p);
}

static void the_executable_bit_follows_the_list_and_the_rest_stays(void **)
{
	const struct dest_access program = {.kind = DEST_EXECUTABLE}, plain = {.kind = DEST_PLAIN};

	assert_int_equal(dest_access_mode(&program, 0640), 0750);
	assert_int_equal(dest_access_mode(&program, 0744), 0744);
	assert_int_equal(dest_access_mode(&plain, 0750), 0640);
	assert_int_equal(dest_access_mode(&plain, 0654), 0654);
	assert_int_equal(dest_access_mode(&(struct dest_access){.kind = DEST_ANY}, 0750), 0750);
}

static void a_link_has_a_target_and_no_mode_to_hand_on(void **)
{
	const char *path = scratch_path("pointer");

	assert_int_equal(symlink("ab", path), 0);
	assert_true(dest_is_link_to(AT_FDCWD, path, "ab"));
	assert_false(dest_is_link_to(AT_FDCWD, path, "abc"));
	assert_false(dest_is_link_to(AT_FDCWD, path, "ac"));
	assert_false(dest_access_like(&(struct dest_access){}, AT_FDCWD, path));
}

#define USER 61001

/* Lets `actor` give the access to a file of USER and group 0. Skips the test without root. */
static struct stat applied_by(uid_t actor, struct dest_access a)
{
	const char *path = scratch_write("applied", "", 0600);
	struct stat st;

	if (chown(path, USER, 0) != 0)
		SKIP("it needs root");
	int fd = open(path, O_RDONLY);
	a.is_like = true;
	assert_int_equal(seteuid(actor), 0);
	dest_access_apply(&a, fd);
	assert_int_equal(seteuid(0), 0);
	assert_int_equal(fstat(fd, &st), 0);
	close(fd);
	st.st_mode &= 07777;
	return st;
}

static void rights_do_not_pass_to_another_owner_or_group(void **)
{
	const struct dest_access of_other = {.mode = 04664, .uid = USER + 1};
	const struct dest_access of_group = {.mode = 0664, .uid = USER, .gid = USER};

	assert_int_equal(applied_by(0, of_other).st_mode, 04664);
	assert_int_equal(applied_by(USER, of_other).st_mode, 0664);
	assert_int_equal(applied_by(0, of_group).st_gid, USER);
	assert_int_equal(applied_by(USER, of_group).st_mode, 0644);
	/* The old file's ACL could not be read. */
	assert_int_equal(
		applied_by(0, (struct dest_access){.mode = 0664, .acl_len = -1}).st_mode, 0600);
}

static void a_pipe_is_neither_replaced_nor_taken_for_a_part(void **)
{
	struct dest p = {};

	assert_int_equal(mkdir(scratch_path("pipes"), 0700), 0);
	assert_int_equal(dest_find(&p, scratch_path("pipes/file"), sha256, &(struct fault){}), 0);
	assert_int_equal(mkfifo(p.part, 0600), 0);
	open_and_write(&p, "");
	assert_string_equal(p.part, scratch_path("pipes/" HASH ".1.part"));
	dest_leave(&p);
	assert_int_equal(mkfifo(p.path, 0600), 0);
	assert_int_equal(dest_open(&p, &(struct fault){}), EXIT_FAILED);
	dest_close(&p);
}

static void the_empty_part_of_a_running_fetch_stays(void **)
{
	struct dest p = {};

	assert_int_equal(dest_find(&p, scratch, sha256, &(struct fault){}), 0);
	open_and_write(&p, "");
	struct dest other = p;
	open_and_write(&other, "");
	dest_leave(&other);
	assert_int_equal(access(p.part, F_OK), 0);
	dest_leave(&p);
	dest_close(&p);
}

static void only_a_replaced_file_loses_the_acl_of_its_folder(void **)
{
	int fd = open(scratch_write("inherited", "", 0640), O_RDONLY);

	files_grant(scratch_path("inherited"), FILE_ACL_ACCESS, 0640, USER);
	dest_access_apply(&(struct dest_access){}, fd);
	assert_true(fgetxattr(fd, FILE_ACL_ACCESS, NULL, 0) > 0);
	dest_access_apply(
		&(struct dest_access){
			.is_like = true, .mode = 0640, .uid = geteuid(), .gid = getegid()},
		fd);
	assert_true(fgetxattr(fd, FILE_ACL_ACCESS, NULL, 0) < 0);
	close(fd);
}

static void a_new_file_keeps_its_owner_and_a_member_may_give_it_his_group(void **)
{
	const char *path = scratch_write("grouped", "", 0600);

	if (chown(path, USER, USER) != 0)
		SKIP("it needs root");
	int fd = open(path, O_RDONLY);
	dest_access_apply(&(struct dest_access){}, fd);
	assert_int_equal(files_stat(path).st_uid, USER);
	assert_int_equal(seteuid(USER), 0);
	dest_access_apply(
		&(struct dest_access){.is_like = true, .mode = 0660, .gid = getegid()}, fd);
	assert_int_equal(seteuid(0), 0);
	assert_int_equal(files_mode(path), 0660);
	close(fd);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names),
		cmocka_unit_test(the_part_of_a_private_file_is_private),
		cmocka_unit_test(the_name_comes_last),
		cmocka_unit_test(a_link_stays),
		cmocka_unit_test(what_was_written_stays),
		cmocka_unit_test(the_parts_of_others_are_not_used),
		cmocka_unit_test(the_mount_may_decide_who_owns_a_file),
		cmocka_unit_test(a_later_link_is_not_followed),
		cmocka_unit_test(places_that_no_file_can_have),
		cmocka_unit_test(the_executable_bit_follows_the_list_and_the_rest_stays),
		cmocka_unit_test(a_link_has_a_target_and_no_mode_to_hand_on),
		cmocka_unit_test(rights_do_not_pass_to_another_owner_or_group),
		cmocka_unit_test(a_pipe_is_neither_replaced_nor_taken_for_a_part),
		cmocka_unit_test(the_empty_part_of_a_running_fetch_stays),
		cmocka_unit_test(only_a_replaced_file_loses_the_acl_of_its_folder),
		cmocka_unit_test(a_new_file_keeps_its_owner_and_a_member_may_give_it_his_group),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
