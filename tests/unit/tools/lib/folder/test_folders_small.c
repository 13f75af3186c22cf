/* SPDX-License-Identifier: BSD-2-Clause */
/* Small files as dht fetch makes them, and the work that many of them cause. */
#include "rig.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/xattr.h>

#include "folder/hidden.h"

#define MANY   200
#define NOBODY 65534

static struct rig r;
static atomic_uint opens, access_checks, tree_walks, hash_walks;

long __real_syscall(long number, long a, long b, long c, long d);
long __wrap_syscall(long number, long a, long b, long c, long d);
int __real_faccessat(int folder, const char *path, int mode, int flags);
int __wrap_faccessat(int folder, const char *path, int mode, int flags);
bool __real_contents_is_offered(const struct content *c);
bool __wrap_contents_is_offered(const struct content *c);
void __real_tree_each(struct tree *t, void (*each)(void *, struct entry *), void *arg);
void __wrap_tree_each(struct tree *t, void (*each)(void *, struct entry *), void *arg);

long __wrap_syscall(long number, long a, long b, long c, long d)
{
	opens += number == __NR_openat2;
	return __real_syscall(number, a, b, c, d);
}

int __wrap_faccessat(int folder, const char *path, int mode, int flags)
{
	access_checks++;
	return __real_faccessat(folder, path, mode, flags);
}

void __wrap_tree_each(struct tree *t, void (*each)(void *, struct entry *), void *arg)
{
	tree_walks++;
	__real_tree_each(t, each, arg);
}

bool __wrap_contents_is_offered(const struct content *c)
{
	hash_walks++;
	return __real_contents_is_offered(c);
}

static void make_folder(const char *name)
{
	assert_int_equal(mkdir(scratch_path(name), 0755), 0);
}

static int begin(void **)
{
	umask(022);
	make_folder("d");
	make_folder("d/sub");
	make_folder("d/" HIDDEN_STAGE);
	rig_begin(&r, scratch_path("d"), NULL);
	rig_complete(&r);
	opens = access_checks = tree_walks = hash_walks = 0;
	return 0;
}

static int end(void **state)
{
	rig_end(&r);
	return scratch_remove(state) == 0 ? mkdir(scratch, 0700) : -1;
}

/* No time passes meanwhile. */
static void process(void)
{
	assert_int_equal(folders_process(r.folders), 0);
	folders_status(r.folders, &r.status);
}

/* Makes a file with "truth", whose only event is IN_CREATE, as with O_TMPFILE. */
static void appear(const char *name)
{
	scratch_write("unnamed", "truth", 0644);
	assert_int_equal(link(scratch_path("unnamed"), scratch_path(name)), 0);
	assert_int_equal(unlink(scratch_path("unnamed")), 0);
}

/* Vouches that the file contains its name. That is believed until the file is read. */
static void vouch(const char *name)
{
	uint8_t sha256[32];
	struct stat st;

	assert_int_equal(stat(scratch_path(name), &st), 0);
	const struct stamp stamp = stamp_of(&st, 0);
	sha256_of(name, sha256);
	folders_vouch(r.folders, &stamp, sha256, NULL);
}

static void vouched_files_are_not_opened(void **)
{
	char name[32];

	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "d/sub/%d", i);
		appear(name);
		vouch(name);
	}
	process();
	assert_int_equal(r.status.hashes, MANY);
	assert_int_equal(opens, 1);
	assert_int_equal(access_checks, 0);
	assert_null(r.folders->visited);
}

static void a_vouch_may_follow_the_event(void **)
{
	appear("d/early");
	process();
	rig_skip(19);
	appear("d/a");
	process();
	rig_skip(1); /* only the first file has waited for long enough */
	process();
	vouch("d/a");
	rig_wait(&r, "d/a", true);
}

static void during_a_download_it_may_follow_a_scan_or_a_close(void **)
{
	appear("d/first");
	vouch("d/first");
	make_folder("d/new");
	appear("d/new/a");
	scratch_write("d/" HIDDEN_STAGE "/a", "truth", 0644);
	process();
	vouch("d/new/a");
	vouch("d/" HIDDEN_STAGE "/a");
	close(rig_open(&r, "d/new/a"));
	close(rig_open(&r, "d/" HIDDEN_STAGE "/a"));
}

static void the_writes_that_make_a_staged_file_leave_its_vouch(void **)
{
	scratch_write("d/" HIDDEN_STAGE "/a", "truth", 0644);
	vouch("d/" HIDDEN_STAGE "/a");
	close(rig_open(&r, "d/" HIDDEN_STAGE "/a"));
}

/* text has five bytes, so only the ctime changes. */
static void overwrite(const char *name, const char *text)
{
	int fd = open(scratch_path(name), O_WRONLY | O_CLOEXEC);
	struct stat st;

	assert_int_equal(fstat(fd, &st), 0);
	assert_int_equal(write(fd, text, 5), 5);
	assert_int_equal(futimens(fd, (struct timespec[]){st.st_atim, st.st_mtim}), 0);
	close(fd);
}

static void any_other_write_voids_a_vouch(void **)
{
	appear("d/seen");
	process();
	vouch("d/seen");
	overwrite("d/seen", "first");
	appear("d/unseen");
	vouch("d/unseen");
	overwrite("d/unseen", "other");
	appear("d/late");
	overwrite("d/late", "third");
	process();
	vouch("d/late");
	rig_wait(&r, "first", true);
	rig_wait(&r, "other", true);
	rig_wait(&r, "third", true);
	assert_int_equal(r.dht.drops, 0);
}

static void a_file_without_a_vouch_is_hashed_soon(void **)
{
	appear("d/a");
	process();
	assert_false(r.status.complete);
	assert_in_range(folders_timeout_ms(r.folders), 0, STEP_MS);
	assert_in_range(rig_wait(&r, "truth", true), 0, 5 * STEP_MS);
}

static void a_vouched_file_that_cannot_be_read_is_left_out(void **)
{
	/* u::rw, u:nobody:-, g::r, m::r, o::r */
	static const char acl[] = "\2\0\0\0\1\0\6\0\0\0\0\0\2\0\0\0\xfe\xff\0\0\4\0\4\0\0\0\0\0"
				  "\x10\0\4\0\0\0\0\0\x20\0\4\0\0\0\0\0";

	appear("d/denied");
	appear("d/own");
	if (geteuid() != 0 || setxattr(scratch_path("d/denied"), "system.posix_acl_access", acl,
				      sizeof(acl) - 1, 0) != 0)
		SKIP("it needs root, and a file system with ACLs");
	assert_int_equal(chown(scratch_path("d/own"), NOBODY, NOBODY), 0);
	assert_int_equal(chmod(scratch_path("d/own"), 0244), 0);
	assert_int_equal(chmod(scratch_path(""), 0755), 0);
	rig_end(&r);
	/* Before glibc 2.33, faccessat() checks the real user, in spite of AT_EACCESS. */
	assert_int_equal(setresuid(NOBODY, NOBODY, 0), 0);
	rig_begin(&r, scratch_path("d"), NULL);
	vouch("d/denied");
	vouch("d/own");
	rig_complete(&r);
	assert_int_equal(setresuid(0, 0, 0), 0);
	assert_int_equal(r.status.left_out[FOLDERS_UNREADABLE], 2);
}

static void an_old_event_does_not_lead_through_a_new_link(void **)
{
	appear("d/sub/a");
	vouch("d/sub/a");
	assert_int_equal(rename(scratch_path("d/sub"), scratch_path("away")), 0);
	assert_int_equal(symlink("../away", scratch_path("d/sub")), 0);
	process();
	assert_int_equal(r.hashed, 0);
}

static void fill(const char *folder)
{
	char name[64];

	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "%s/%d", folder, i);
		scratch_write(name, "equal", 0644);
	}
}

static void a_folder_goes_without_a_walk_of_all_files(void **)
{
	make_folder("d/sub/below");
	fill("d/sub/below");
	fill("d/sub");
	fill("d");
	rig_complete(&r);
	rig_run(&r, STEP_MS);
	tree_walks = 0;
	assert_int_equal(rename(scratch_path("d/sub"), scratch_path("away")), 0);
	process();
	assert_int_equal(r.status.files, MANY);
	assert_int_equal(tree_walks, 0);
}

static void equal_files_in_a_stage_do_not_visit_each_other(void **)
{
	fill("d/" HIDDEN_STAGE);
	rig_complete(&r);
	assert_int_equal(r.status.hashed, MANY);
	hash_walks = 0;
	rig_skip(STEP_MS);
	fill("d/" HIDDEN_STAGE);
	process();
	assert_in_range(hash_walks, 0, 1);
}

static void the_table_of_inodes_and_the_pause_of_reports_grow_with_the_tree(void **)
{
	fill("d");
	assert_int_equal(symlink("0", scratch_path("d/link")), 0);
	process();
	assert_true(r.folders->tell_ms > rig_skip(0) + 3000);
	rig_complete(&r);
	assert_in_range(r.folders->inodes.mask, MANY / 2, MANY);
}

static bool is_muted_after_processing(void)
{
	process();
	return r.folders->muted_ms != 0;
}

static void only_a_burst_of_events_mutes_inotify(void **)
{
	fill("d");
	assert_true(is_muted_after_processing());
	rig_skip(STEP_MS);
	appear("d/a");
	assert_false(is_muted_after_processing());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(vouched_files_are_not_opened),
		TEST(a_vouch_may_follow_the_event),
		TEST(during_a_download_it_may_follow_a_scan_or_a_close),
		TEST(the_writes_that_make_a_staged_file_leave_its_vouch),
		TEST(any_other_write_voids_a_vouch),
		TEST(a_file_without_a_vouch_is_hashed_soon),
		TEST(a_vouched_file_that_cannot_be_read_is_left_out),
		TEST(an_old_event_does_not_lead_through_a_new_link),
		TEST(a_folder_goes_without_a_walk_of_all_files),
		TEST(equal_files_in_a_stage_do_not_visit_each_other),
		TEST(the_table_of_inodes_and_the_pause_of_reports_grow_with_the_tree),
		TEST(only_a_burst_of_events_mutes_inotify),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
