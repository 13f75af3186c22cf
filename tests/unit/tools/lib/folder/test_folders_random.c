/* SPDX-License-Identifier: BSD-2-Clause */
/* Files and folders are changed at random. Each time that this pauses, the directory must soon have
 * exactly the contents that are there. */
#include "rig.h"

#include <fcntl.h>

#include "unit/test_seed.h"
#include "base/rng.h"

#define PAUSES   40
#define CHANGES  150
#define TEXT_MAX 1024

static struct rng rng;

/* A path of up to three names, in the shared folder or sometimes beside it. */
static const char *any_path(void)
{
	static char paths[2][64];
	static unsigned next;
	char *path = paths[next++ % 2];
	unsigned depth = rng_below(&rng, 3) + 1;

	strcpy(path, rng_below(&rng, 10) == 0 ? "away" : "d");
	while (depth-- > 0) {
		const char name[] = {'/', (char)('a' + rng_below(&rng, 4)), '\0'};
		strcat(path, name);
	}
	return path;
}

static void write_some(const char *path, int flags)
{
	/* Different contents have different lengths: times alone do not tell two changes in a tick
	 * of the clock apart. */
	static const char text[] = "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx";
	size_t len = rng_below(&rng, sizeof(text));
	struct stat st;
	int fd;

	/* Changes through one of several names are seen later. */
	if (stat(path, &st) == 0 && st.st_nlink > 1)
		return;
	fd = open(path, O_WRONLY | O_CLOEXEC | O_NONBLOCK | flags, 0600);
	if (fd < 0)
		return;
	assert_int_equal(write(fd, text, len), len);
	close(fd);
}

/* Changes something; what is not possible does nothing. */
static void change(void)
{
	const char *path = any_path();

	switch (rng_below(&rng, 14)) {
	case 0:
	case 1:
	case 2: write_some(path, O_CREAT | O_TRUNC); break;
	case 3: write_some(path, O_APPEND); break;
	case 4:
	case 5: (void)mkdir(path, 0700); break;
	case 6:
	case 7:
	case 8: (void)!rename(path, any_path()); break;
	case 9: (void)!link(path, any_path()); break;
	case 10: (void)!symlink("/proc/self/fdinfo", path); break; /* nothing can be made there */
	case 11: (void)remove(path); break;
	case 12:
	case 13: (void)renameat2(AT_FDCWD, path, AT_FDCWD, any_path(), RENAME_EXCHANGE); break;
	}
}

static struct expected {
	char texts[256][TEXT_MAX];
	size_t count;
} expected;

/* Adds the contents of a regular file, once. */
static int expect(const char *path, const struct stat *st, int type, struct FTW *)
{
	char text[TEXT_MAX] = "";
	FILE *file;

	if (type != FTW_F || !S_ISREG(st->st_mode))
		return 0;
	file = fopen(path, "r");
	assert_non_null(file);
	(void)!fgets(text, sizeof(text), file);
	fclose(file);
	for (size_t i = 0; i < expected.count; i++)
		if (strcmp(expected.texts[i], text) == 0)
			return 0;
	assert_true(expected.count < countof(expected.texts));
	strcpy(expected.texts[expected.count++], text);
	return 0;
}

static bool is_right(const struct rig *r)
{
	if (r->dht.count != expected.count)
		return false;
	for (size_t i = 0; i < expected.count; i++)
		if (!directory_has(&r->dht, expected.texts[i]))
			return false;
	return true;
}

/* Says which contents are missing, and which are too much. */
static void explain(const struct rig *r)
{
	uint8_t sha256[32];

	for (size_t i = 0; i < expected.count; i++)
		if (!directory_has(&r->dht, expected.texts[i]))
			print_message("missing: %zu bytes\n", strlen(expected.texts[i]));
	for (size_t len = 0; len < TEXT_MAX; len++) {
		char text[TEXT_MAX] = "";
		bool there = false;
		memset(text, 'x', len);
		sha256_of(text, sha256);
		for (size_t i = 0; i < expected.count; i++)
			there |= strlen(expected.texts[i]) == len;
		if (!there && directory_has(&r->dht, text))
			print_message("too much: %zu bytes\n", len);
	}
}

static void the_directory_follows_any_changes(void **)
{
	struct rig r;

	rng_init(&rng, test_seed());
	assert_int_equal(chdir(scratch), 0);
	rig_begin(&r, "d", NULL);
	for (int i = 0; i < PAUSES; i++) {
		for (int k = 0; k < CHANGES; k++) {
			change();
			if (rng_below(&rng, 8) == 0)
				rig_process(&r);
		}
		expected.count = 0;
		assert_int_equal(nftw("d", expect, 16, FTW_PHYS), 0);
		struct rig_limit limit = rig_limit();
		while (!(is_right(&r) && r.status.complete) && rig_within(limit))
			rig_process(&r);
		if (!is_right(&r))
			explain(&r);
		assert_true(is_right(&r));
		for (size_t k = 0; k < expected.count; k++)
			close(rig_open(&r, expected.texts[k]));
	}
	rig_end(&r);
	assert_int_equal(chdir("/"), 0);
}

static int make_folders(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	return mkdir(scratch_path("d"), 0700) | mkdir(scratch_path("away"), 0700);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_directory_follows_any_changes),
	};

	return cmocka_run_group_tests(tests, make_folders, scratch_remove);
}
