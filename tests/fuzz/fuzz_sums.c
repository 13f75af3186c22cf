/* SPDX-License-Identifier: BSD-2-Clause */
/* A list from a stranger: what is accepted stays inside its folder, and is the same when it is
 * written and read again. */
#include <assert.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "fuzz.h"
#include "list/sums.h"

static void check_entry(const struct sums *s, const struct sums_entry *e)
{
	size_t len = strlen(e->name);

	assert(len > 0 && e->name[0] != '/' && e->name[len - 1] != '/' && !strstr(e->name, "//"));
	assert(strcmp(e->name, "..") != 0 && strncmp(e->name, "../", 3) != 0);
	assert(!strstr(e->name, "/../") && (len < 3 || strcmp(e->name + len - 3, "/..") != 0));
	assert((e->kind == SUMS_LINK) == (e->target != NULL));
	assert(!e->target || e->target[0] != '/');
	for (const struct sums_entry *other = e + 1; other < s->entries + s->count; other++) {
		assert(strcmp(e->name, other->name) < 0);
		assert(e->kind == SUMS_FOLDER || strncmp(e->name, other->name, len) != 0 ||
			other->name[len] != '/');
	}
}

static void check_round_trip(const struct sums *s, FILE *file)
{
	struct sums again = {};
	struct fault f = {};

	rewind(file);
	assert(ftruncate(fileno(file), 0) == 0);
	sums_write(s, file);
	assert(fflush(file) == 0 && lseek(fileno(file), 0, SEEK_SET) == 0);
	/* Escapes can make a line too long. */
	if (sums_read(&again, fileno(file), "again", &f) != 0)
		assert(strstr(f.message, "too long"));
	assert(f.status != 0 || again.count == s->count);
	for (size_t i = 0; f.status == 0 && i < s->count; i++) {
		const struct sums_entry *a = &s->entries[i], *b = &again.entries[i];
		assert(strcmp(a->name, b->name) == 0 && a->kind == b->kind && a->size == b->size);
		assert(memcmp(a->sha256, b->sha256, sizeof(a->sha256)) == 0);
		assert(a->access == b->access);
		assert(!a->target || strcmp(a->target, b->target) == 0);
	}
	sums_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int fd = memfd_create("list", 0);
	FILE *file = fdopen(fd, "w");
	struct sums s = {};
	struct fault f = {};

	assert(file && pwrite(fd, data, size, 0) == (ssize_t)size);
	if (sums_read(&s, fd, "list", &f) == 0) {
		for (size_t i = 0; i < s.count; i++)
			check_entry(&s, &s.entries[i]);
		check_round_trip(&s, file);
	}
	(void)sums_begins_well(data, size);
	sums_free(&s);
	fclose(file);
	return 0;
}
