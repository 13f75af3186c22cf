/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps a copy of each private file that dht share cannot read, because it keeps its exact mode
 * (modes.h). A copy is named by its hash, so releases share it. */
#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/hex.h"
#include "list/file_hash.h"
#include "share/follow/assemble_impl.h"
#include "sys/fd.h"

#define COPIES ".private"

/* ---- Making them ---- */

static bool has_copy(
	int copies, const char *name, const struct sums_entry *e, const struct modes *m)
{
	struct stat st;

	/* A power cut may have left it short. */
	return fstatat(copies, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       (uint64_t)st.st_size == e->size &&
	       modes_are_right(m, &assemble_for_reader, copies, name, &st);
}

/* dht share gets the copy only when its hash is right, so no other file can take its place. */
static int write_copy(
	int from, int copies, const char *name, const struct sums_entry *e, const struct modes *m)
{
	unlinkat(copies, HIDDEN_TEMP, 0);
	int to = openat(copies, HIDDEN_TEMP, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (to < 0)
		return errno;
	int error = file_copy(from, to, e->sha256, &(struct file_reading){});
	if (error == 0)
		error = modes_set(m, &assemble_for_reader, to);
	close(to);
	if (error == 0 && renameat(copies, HIDDEN_TEMP, copies, name) != 0)
		error = errno;
	return error;
}

static int copy_file(int release, int copies, const struct sums_entry *e, const struct modes *m)
{
	char name[2 * sizeof(e->sha256) + 1];

	hex_encode(e->sha256, sizeof(e->sha256), name);
	if (has_copy(copies, name, e, m))
		return 0;
	int from = beneath_open_file(release, e->name, &(struct stat){});
	if (from < 0)
		return errno;
	int error = write_copy(from, copies, name, e, m);
	close(from);
	return error;
}

/* Returns a descriptor, or -1 with errno. */
static int open_copies(int releases, const struct modes *m)
{
	static const struct sums_entry closed = {.kind = SUMS_FOLDER, .access = SUMS_OWNER};
	struct stat st;

	if (mkdirat(releases, COPIES, 0700) != 0 && errno != EEXIST)
		return -1;
	int fd = beneath_open_folder(releases, COPIES);
	if (fd >= 0 && fstat(fd, &st) == 0 && !modes_are_right(m, &closed, releases, COPIES, &st))
		(void)modes_set(m, &closed, fd);
	return fd;
}

int assemble_make_copies(const struct assembly *a, struct modes m)
{
	int releases = a->conf->store->releases, copies = -1;
	int release = beneath_open_folder_in_mount(releases, a->name.text);
	int error = release < 0 && errno != EXDEV ? errno : 0;

	m.is_arriving = false; /* other releases may have made these copies */
	for (size_t i = 0; i < a->sums.count && m.reader != 0 && error == 0; i++) {
		const struct sums_entry *e = &a->sums.entries[i];
		if (!modes_is_exact(m.umask, e) || sums_covers(&a->mounts, e->name))
			continue;
		if (copies < 0)
			copies = open_copies(releases, &m);
		error = copies < 0 ? errno : copy_file(release, copies, e, &m);
	}
	fd_close(copies);
	fd_close(release);
	return error;
}

/* ---- Deleting them ---- */

static int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Adds the names of a whole release's copies to a tree of tsearch(3). */
static void note_needed(const struct store *s, const struct store_name *release, void **needed)
{
	const mode_t mask = modes_umask();
	struct sums sums = {};

	assemble_read_list(s, store_mark(release, STORE_WHOLE).text, &sums, &(struct fault){});
	for (size_t i = 0; i < sums.count; i++) {
		const struct sums_entry *e = &sums.entries[i];
		char name[2 * sizeof(e->sha256) + 1], *kept;

		hex_encode(e->sha256, sizeof(e->sha256), name);
		if (modes_is_exact(mask, e) && !tfind(name, needed, by_name) &&
			(kept = strdup(name)) && !tsearch(kept, needed, by_name))
			free(kept);
	}
	sums_free(&sums);
}

static void drop_unless_needed(void *needed, const struct walk_entry *e)
{
	if (!tfind(e->name, needed, by_name))
		unlinkat(e->folder, e->name, S_ISDIR(e->st.st_mode) ? AT_REMOVEDIR : 0);
}

void assemble_drop_copies(const struct store *s)
{
	struct store_name *whole;
	void *needed = NULL;

	if (faccessat(s->releases, COPIES, F_OK, 0) != 0)
		return;
	for (size_t i = store_list(s, STORE_WHOLE, &whole); i-- > 0;)
		note_needed(s, &whole[i], &needed);
	free(whole);
	(void)walk_folder(&(struct walk){drop_unless_needed, .arg = &needed}, s->releases, COPIES);
	tdestroy(needed, free);
}
