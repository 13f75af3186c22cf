/* SPDX-License-Identifier: BSD-2-Clause */
/* Finding the limits of this process. The test makes a tree with files like those of the
 * system, for machines and for control groups. */
#include "sys/own_limits.h"

#include "base/units.h"
#include "../../server/daemon/folder.h"

#define MB      (UINT64_C(1) << 20)
#define MACHINE (1000 * MB)

struct limit {
	const char *path, *text;
};

/* Also makes the folders that the file is in. */
static void write_file(const struct folder *f, const char *name, const char *text)
{
	char path[FOLDER_PATH_MAX];

	for (const char *slash = strchr(name, '/'); slash; slash = strchr(slash + 1, '/')) {
		snprintf(path, sizeof(path), "%.*s", (int)(slash - name), name);
		(void)mkdir(folder_path(f, path), 0700);
	}
	folder_write(f, name, text, 0600);
}

/* Makes a tree with this /proc/self/cgroup and these files. groups NULL: the first file does not
 * exist. */
static void make_tree(
	struct folder *f, const char *groups, const struct limit *limits, size_t count)
{
	folder_make(f);
	for (size_t i = 0; i < count; i++)
		write_file(f, limits[i].path, limits[i].text);
	if (groups)
		write_file(f, "proc/self/cgroup", groups);
}

/* The memory limit that is found in such a tree. */
static uint64_t found(const char *groups, const struct limit *limits, size_t count)
{
	struct folder f;

	make_tree(&f, groups, limits, count);
	uint64_t bytes = own_memory_in(f.path, MACHINE);
	folder_remove(&f);
	return bytes;
}

static void a_machine_without_groups(void **)
{
	assert_int_equal(found(NULL, NULL, 0), MACHINE);
	assert_int_equal(found("0::/a.slice\n", NULL, 0), MACHINE);
	assert_int_equal(found("nothing of the kind\n::\n:\n\n", NULL, 0), MACHINE);
}

static void memory_high_counts_like_memory_max(void **)
{
	struct limit limits[] = {
		{"sys/fs/cgroup/a.slice/b.service/memory.high", "314572800\n"},
		{"sys/fs/cgroup/a.slice/memory.high", "419430400\n"},
		{"sys/fs/cgroup/a.slice/b.service/memory.max", "524288000\n"},
	};

	assert_int_equal(found("0::/a.slice/b.service\n", limits, 3), 300 * MB);
	limits[0].text = "max\n";
	assert_int_equal(found("0::/a.slice/b.service\n", limits, 3), 400 * MB);
	limits[2].text = "104857600\n";
	assert_int_equal(found("0::/a.slice/b.service\n", limits, 3), 100 * MB);
}

/* A process is in a group and in all groups above it. The lowest limit counts. */
static void version_2(void **)
{
	struct limit limits[] = {
		{"sys/fs/cgroup/a.slice/b.service/memory.max", "max\n"},
		{"sys/fs/cgroup/a.slice/memory.max", "524288000\n"},
		{"sys/fs/cgroup/b.service/memory.max", "1048576\n"},
	};

	assert_int_equal(found("0::/a.slice/b.service\n", limits, 3), 500 * MB);
	limits[0].text = "314572800\n";
	assert_int_equal(found("0::/a.slice/b.service\n", limits, 3), 300 * MB);
	limits[0].text = "2097152000\n";
	assert_int_equal(found("0::/a.slice/b.service\n", limits, 3), 500 * MB);
	assert_int_equal(found("0::/c.slice\n", limits, 3), MACHINE);
}

/* A container sees its own group as the root, whatever the group's name is outside. */
static void a_container(void **)
{
	static const struct limit limits[] = {{"sys/fs/cgroup/memory.max", "314572800\n"}};
	static const struct limit old[] = {
		{"sys/fs/cgroup/memory/memory.limit_in_bytes", "209715200\n"}};

	assert_int_equal(found("0::/\n", limits, 1), 300 * MB);
	assert_int_equal(found("0::/../../elsewhere\n", limits, 1), 300 * MB);
	assert_int_equal(found("9:memory:/docker/0123\n0::/\n", old, 1), 200 * MB);
}

static void version_1(void **)
{
	static const struct limit limits[] = {
		{"sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"},
		{"sys/fs/cgroup/memory/a/memory.limit_in_bytes", "104857600\n"},
		{"sys/fs/cgroup/memory/a/b/memory.limit_in_bytes", "9223372036854771712\n"},
	};

	assert_int_equal(found("3:cpu,cpuacct:/\n2:hugetlb,memory:/a/b\n", limits, 3), 100 * MB);
	assert_int_equal(found("3:cpu,cpuacct:/a/b\n2:memory:/\n", limits, 3), MACHINE);
}

static void whole_cpus_of_the_lowest_quota(void **)
{
	static const struct {
		const char *service, *slice;
		unsigned cpus;
	} cases[] = {
		{"max 100000\n", "max 100000\n", 4},
		{"800000 100000\n", "max 100000\n", 4},
		{"250000 100000\n", "max 100000\n", 2},
		{"300000 100000\n", "20000 10000\n", 2},
		{"50000 100000\n", "max 100000\n", 1},
		{"50000 0\n", "", 4},
	};
	struct folder f;

	for (size_t i = 0; i < countof(cases); i++) {
		const struct limit limits[] = {
			{"sys/fs/cgroup/a.slice/b.service/cpu.max", cases[i].service},
			{"sys/fs/cgroup/a.slice/cpu.max", cases[i].slice},
			{"sys/fs/cgroup/memory/memory.limit_in_bytes", "1\n"},
		};
		make_tree(&f, "2:memory:/\n0::/a.slice/b.service\n", limits, countof(limits));
		assert_int_equal(own_cpus_in(f.path, 4), cases[i].cpus);
		folder_remove(&f);
	}
}

static void a_share_of_it(void **)
{
	uint64_t own = own_memory();

	assert_true(own >= 64 * MB);
	assert_int_equal(own_memory_share(0, own), 0);
	assert_int_equal(own_memory_share(4711, own), 4711);
	assert_int_equal(own_memory_share(SIZE_SHARE | 50, own), own / 100 * 50);
	assert_int_equal(own_memory_share(SIZE_SHARE | 100, own), own / 100 * 100);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_machine_without_groups),
		cmocka_unit_test(version_2),
		cmocka_unit_test(memory_high_counts_like_memory_max),
		cmocka_unit_test(a_container),
		cmocka_unit_test(version_1),
		cmocka_unit_test(whole_cpus_of_the_lowest_quota),
		cmocka_unit_test(a_share_of_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
