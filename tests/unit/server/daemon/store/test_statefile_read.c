/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <lmdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemon/store/statefile.h"
#include "daemon/store/storage.h"
#include "sys/guard.h"

#include "unit/unit.h"

static char folder[64];
static struct statefile *file;

static int setup(void **)
{
	struct statefile_found found;

	snprintf(folder, sizeof(folder), "/tmp/dht-statefile-XXXXXX");
	assert_non_null(mkdtemp(folder));
	file = statefile_open(folder, "cluster", "", &found);
	assert_non_null(file);
	return 0;
}

static int teardown(void **)
{
	static const char *const names[] = {"state", "lock"};
	char path[80];

	statefile_close(file);
	for (size_t i = 0; i < countof(names); i++) {
		snprintf(path, sizeof(path), "%s/%s", folder, names[i]);
		assert_int_equal(unlink(path), 0);
	}
	return rmdir(folder);
}

static void write_one(size_t len)
{
	static struct checkpoint_batch b;
	static uint8_t value[9000];

	memset(value, 7, sizeof(value));
	b.count = 1;
	b.ops[0] = (struct checkpoint_op){.key_len = 2, .key = "j", .value = {value, len}};
	assert_int_equal(statefile_write(file, &b, 0), 0);
}

static void note_length(void *arg, struct span key, struct span value)
{
	size_t *len = arg;

	assert_int_equal(key.len, 2);
	assert_int_equal(value.p[value.len - 1], 7);
	*len = value.len;
}

static void a_value_that_is_too_long(void **)
{
	static const size_t lengths[] = {
		1, CHECKPOINT_VALUE_MAX, STATEFILE_VALUE_MAX, STATEFILE_VALUE_MAX + 1, 9000};
	size_t len;

	for (size_t i = 0; i < countof(lengths); i++) {
		write_one(lengths[i]);
		assert_int_equal(
			statefile_each(file, (struct span){}, (struct span){}, note_length, &len),
			0);
		assert_int_equal(
			len, lengths[i] < STATEFILE_VALUE_MAX ? lengths[i] : STATEFILE_VALUE_MAX);
	}
}

static void fault(void *, struct span, struct span)
{
	raise(SIGSEGV);
}

/* The fault is in the caller's function, not in the file, so the process must end. */
static void a_fault_of_who_reads(void **)
{
	int status;

	write_one(100);
	pid_t pid = fork();
	if (pid == 0) {
		guard_init();
		statefile_each(file, (struct span){}, (struct span){}, fault, NULL);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status));
	assert_int_equal(WTERMSIG(status), SIGSEGV);
}

/* Looking at a file takes no lock. The reader can ask whether a server has begun to write. */
static void who_looks_is_in_nobodys_way(void **)
{
	struct statefile_found found;

	assert_null(statefile_peek(folder, "cluster", &found));
	assert_string_equal(found.why, "");
	assert_string_equal(found.fault, "");
	statefile_close(file);
	struct statefile *looked = statefile_peek(folder, "cluster", &found);
	assert_non_null(looked);
	assert_false(statefile_is_used(looked));
	file = statefile_open(folder, "cluster", "", &found);
	assert_non_null(file);
	assert_true(statefile_is_used(looked));
	statefile_close(looked);
	write_one(100);
}

static int opens; /* the call that meets a fault, counted down; 0: none does */
static MDB_env *half_open;

int __real_mdb_env_open(MDB_env *env, const char *path, unsigned flags, mdb_mode_t mode);
int __wrap_mdb_env_open(MDB_env *env, const char *path, unsigned flags, mdb_mode_t mode);
void __real_mdb_env_close(MDB_env *env);
void __wrap_mdb_env_close(MDB_env *env);

int __wrap_mdb_env_open(MDB_env *env, const char *path, unsigned flags, mdb_mode_t mode)
{
	if (opens > 0 && --opens == 0) {
		half_open = env;
		raise(SIGBUS);
	}
	return __real_mdb_env_open(env, path, flags, mode);
}

void __wrap_mdb_env_close(MDB_env *env)
{
	assert_ptr_not_equal(env, half_open);
	__real_mdb_env_close(env);
}

/* LMDB is in the middle of opening the file, and cannot close it. */
static void a_fault_while_it_is_opened(void **)
{
	struct statefile_found found;

	statefile_close(file);
	guard_init();
	opens = 1;
	assert_null(statefile_peek(folder, "cluster", &found));
	assert_non_null(half_open);
	assert_string_equal(found.why, "it is damaged");
	file = statefile_open(folder, "cluster", "", &found);
	assert_non_null(file);
}

static bool lacks_memory;

int __real_mdb_cursor_open(MDB_txn *txn, MDB_dbi dbi, MDB_cursor **cursor);
int __wrap_mdb_cursor_open(MDB_txn *txn, MDB_dbi dbi, MDB_cursor **cursor);

int __wrap_mdb_cursor_open(MDB_txn *txn, MDB_dbi dbi, MDB_cursor **cursor)
{
	return lacks_memory ? ENOMEM : __real_mdb_cursor_open(txn, dbi, cursor);
}

static void a_check_without_memory_does_not_blame_the_file(void **)
{
	struct statefile_found found;
	char said[512] = "";
	FILE *log = tmpfile();
	int usual = dup(STDERR_FILENO);

	assert_non_null(log);
	statefile_close(file);
	dup2(fileno(log), STDERR_FILENO);
	lacks_memory = true;
	bool good = storage_check(folder, "cluster");
	lacks_memory = false;
	dup2(usual, STDERR_FILENO);
	close(usual);
	file = statefile_open(folder, "cluster", "", &found);
	assert_true(pread(fileno(log), said, sizeof(said) - 1, 0) > 0);
	fclose(log);
	assert_false(good);
	assert_non_null(strstr(said, "cannot be checked: Cannot allocate memory"));
	assert_null(strstr(said, "aside"));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_value_that_is_too_long),
		cmocka_unit_test(a_fault_of_who_reads),
		cmocka_unit_test(who_looks_is_in_nobodys_way),
		cmocka_unit_test(a_fault_while_it_is_opened),
		cmocka_unit_test(a_check_without_memory_does_not_blame_the_file),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
