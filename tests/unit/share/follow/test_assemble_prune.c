/* SPDX-License-Identifier: BSD-2-Clause */
#include <errno.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "share/follow/assemble_impl.h"
#include "../files.h"

#define HEX              "ab00000000000000000000000000000000000000000000000000000000000000"
#define FILE_NAMED(name) "# file 4\n" HEX "  " name "\n"
#define LIST                                                                                       \
	"# dht index 1\n" FILE_NAMED("file") "# folder folder\n" FILE_NAMED(                       \
		"in/file") "# link link -> file\n"
#define LISTED "r/file r/folder/ r/in/ r/in/file r/link>file"

static const struct store store = {.releases = AT_FDCWD};

/* Prunes the folder "r", which also gets the names that have to stay, and those that have to go. */
static void assert_pruning(enum pruning what, const char *list, const char *stay, const char *go)
{
	struct sums sums = {};

	files_make(stay);
	files_make(go);
	scratch_write("list", list, 0644);
	assert_int_equal(assemble_read_list(&store, "list", &sums, &(struct fault){}), 0);
	assert_int_equal(assemble_prune(&store, &(struct store_name){.text = "r"},
				 &(struct pruner){what, .sums = &sums}),
		0);
	files_assert_there(stay, true);
	files_assert_there(go, false);
	sums_free(&sums);
}

static void an_old_release_leaves_what_others_have_written(void **)
{
	assert_pruning(PRUNE_OWN, LIST, "r/ r/log r/data/ r/SHA256SUMS r/main.pyc",
		LISTED " r/.dht-lock r/__pycache__/ r/__pycache__/a.pyc r/in/__pycache__/ "
		       "r/in/__pycache__/a.pyc.7");
}

static void a_name_of_another_kind_is_not_the_listed_one(void **)
{
	assert_pruning(PRUNE_OWN, LIST, "r/ r/file/ r/link", "r/in/");
}

static void a_link_goes_with_its_folders_and_what_it_leads_to_stays(void **)
{
	assert_pruning(PRUNE_OWN, LIST, "out/ out/data r/ r/mixed/ r/mixed/log r/empty/",
		"r/uploads>../out r/env>../out/data r/mixed/link>log r/a/ r/a/b/ "
		"r/a/b/gone>nothing");
}

/* As in a container whose filter refuses the call. */
static void without_statx_a_whole_deletion_takes_only_the_own_files(void **)
{
	struct sock_filter code[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_statx, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
	struct pruner p = {PRUNE_OWN, &(struct sums){}, .takes_all = true};
	const struct store_name name = {.text = "r"};
	int status;

	files_make("r/ r/link>cache r/cache r/var/ r/var/log");
	pid_t child = fork();
	if (child == 0 && (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
				  prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER,
					  &(struct sock_fprog){4, code}) != 0))
		_exit(77);
	if (child == 0)
		_exit(assemble_prune(&store, &name, &p) != 0);
	assert_int_equal(waitpid(child, &status, 0), child);
	if (WEXITSTATUS(status) == 77)
		SKIP("there is no seccomp");
	assert_int_equal(status, 0);
	files_assert_there("r/cache r/var/log", true);
	files_assert_there("r/link", false);
}

static void a_whole_deletion_takes_read_only_folders_without_being_root(void **)
{
	struct pruner p = {PRUNE_NONE, &(struct sums){}, .takes_all = true};
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct statx x;
	int status;

	if (statx(AT_FDCWD, ".", 0, 0, &x) != 0 || !(x.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT))
		SKIP("it needs Linux 5.8");
	files_make("r/ r/go/ r/go/mod/ r/go/mod/file");
	assert_int_equal(chmod("r/go/mod", 0555) | chmod("r/go", 0), 0);
	pid_t child = fork();
	if (child == 0)
		_exit(syscall(SYS_capset, &header, (struct __user_cap_data_struct[2]){}) != 0 ||
			assemble_prune(&store, &(struct store_name){.text = "r"}, &p) != 0);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	files_assert_there("r", false);
}

static void a_pipe_is_not_a_listed_folder(void **)
{
	files_make("r/");
	assert_int_equal(mkfifo("r/folder", 0600), 0);
	assert_pruning(PRUNE_OWN, LIST, "r/SHA256SUMS/", "r/file");
	files_assert_there("r/folder", true);
}

static void an_emptied_release_loses_its_folder(void **)
{
	assert_pruning(PRUNE_OWN, LIST, "other/", "r/ " LISTED);
}

static void a_file_that_nfs_has_kept_is_not_left_over(void **)
{
	assert_pruning(PRUNE_OWN, LIST, "other/", "r/ r/.nfs00000000000a1b2c00000001 .dht-trash/");
}

static void a_repair_removes_only_the_traces_of_its_fetch(void **)
{
	files_make("r/");
	scratch_write("r/" SUMS_NAME, LIST, 0644);
	scratch_write("r/" SUMS_OTHER_NAME, LIST, 0644);
	assert_pruning(PRUNE_TRACES, LIST, LISTED " r/log", "r/.dht-stage/");
	files_assert_there("r/" SUMS_NAME " r/" SUMS_OTHER_NAME, false);
}

static void a_listed_list_is_no_trace(void **)
{
	files_make("r/");
	scratch_write("r/" SUMS_NAME, LIST, 0644);
	assert_pruning(PRUNE_TRACES, LIST FILE_NAMED(SUMS_NAME), LISTED, "r/.dht-lock");
	files_assert_there("r/" SUMS_NAME, true);
}

#define HEX_END "00000000000000000000000000000000000000000000000000000000000000"

static void a_download_goes_on_with_the_parts_that_its_list_has(void **)
{
	assert_pruning(PRUNE_BEGIN, LIST "# file 4\n01" HEX_END "  z\n",
		"r/ r/" HEX ".part r/01" HEX_END ".part",
		"r/02" HEX_END ".part r/03" HEX_END ".list.part");
}

static void the_kept_list_stays_and_does_not_count_as_arrived(void **)
{
	struct pruner p = {PRUNE_BEGIN, &(struct sums){}, .list = HEX ".list.part"};

	files_make("r/");
	scratch_write("r/" HEX ".list.part", LIST, 0644);
	assert_int_equal(assemble_prune(&store, &(struct store_name){.text = "r"}, &p), 0);
	files_assert_there("r/" HEX ".list.part", true);
	assert_int_equal(p.bytes, files_stat("r").st_blocks * 512);
}

static void only_other_arrivals_are_dropped(void **)
{
	const struct assembly heir = {.name = store_name_for(2, 0), .list = HEX ".list.part"};
	const char *stay = "notes.part " HEX
			   ".list.part .2-000000000000.next 2-000000000000/ 2-000000000000/a";
	const char *go = HEX ".part .1-000000000000.next 1-000000000000/ 1-000000000000/a";

	files_make(stay);
	files_make(go);
	assemble_drop_arrivals(&store, &heir);
	files_assert_there(stay, true);
	files_assert_there(go, false);
	assemble_drop_arrivals(&store, NULL);
	files_assert_there("2-000000000000", false);
}

static void a_private_top_does_not_close_the_folders_in_it(void **)
{
	char name[] = "in/file";
	const struct sums sums = {&(struct sums_entry){.name = name}, 1, .top = SUMS_OWNER};
	struct walk_entry folder = {.path = "", .st.st_mode = S_IFDIR};
	struct sums_entry implied;

	assert_int_equal(assemble_listed(&sums, &folder, &implied)->access, SUMS_OWNER);
	folder.path = "in";
	assert_int_equal(assemble_listed(&sums, &folder, &implied)->access, SUMS_PUBLIC);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(an_old_release_leaves_what_others_have_written),
		FILES_TEST(a_name_of_another_kind_is_not_the_listed_one),
		FILES_TEST(a_link_goes_with_its_folders_and_what_it_leads_to_stays),
		FILES_TEST(without_statx_a_whole_deletion_takes_only_the_own_files),
		FILES_TEST(a_whole_deletion_takes_read_only_folders_without_being_root),
		FILES_TEST(a_pipe_is_not_a_listed_folder),
		FILES_TEST(an_emptied_release_loses_its_folder),
		FILES_TEST(a_file_that_nfs_has_kept_is_not_left_over),
		FILES_TEST(a_repair_removes_only_the_traces_of_its_fetch),
		FILES_TEST(a_listed_list_is_no_trace),
		FILES_TEST(a_download_goes_on_with_the_parts_that_its_list_has),
		FILES_TEST(the_kept_list_stays_and_does_not_count_as_arrived),
		FILES_TEST(only_other_arrivals_are_dropped),
		cmocka_unit_test(a_private_top_does_not_close_the_folders_in_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
