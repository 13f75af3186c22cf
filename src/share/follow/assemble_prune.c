/* SPDX-License-Identifier: BSD-2-Clause */
/* Removes names from the folder of a release. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/hex.h"
#include "share/fetch/trash.h"
#include "share/follow/assemble_impl.h"
#include "sys/fd.h"
#include "sys/path.h"

int assemble_fault(const struct store *s, const char *name, int error, struct fault *f)
{
	return fault_set(fault_because(f, error), fault_file_status(error), "file", NULL,
		"%s/" STORE_RELEASES "/%s: %s", s->path, name, strerror(error));
}

int assemble_read_list(const struct store *s, const char *name, struct sums *out, struct fault *f)
{
	struct stat st;
	int fd = beneath_open_file(s->releases, name, &st);

	if (fd < 0)
		return assemble_fault(s, name, errno, f);
	int status = sums_read(out, fd, "the release's list", f);
	close(fd);
	return status;
}

const struct sums_entry *assemble_listed(
	const struct sums *sums, const struct walk_entry *e, struct sums_entry *implied)
{
	const struct sums_entry *entry = sums_find(sums, e->path);

	if (S_ISREG(e->st.st_mode))
		return entry && sums_is_file(entry) ? entry : NULL;
	if (S_ISLNK(e->st.st_mode))
		return entry && entry->kind == SUMS_LINK ? entry : NULL;
	if (!S_ISDIR(e->st.st_mode))
		return NULL;
	if (entry)
		return entry->kind == SUMS_FOLDER ? entry : NULL;
	*implied = (struct sums_entry){
		.kind = SUMS_FOLDER, .access = *e->path ? SUMS_PUBLIC : sums->top};
	return !*e->path || sums_has_below(sums, e->path) ? implied : NULL;
}

/* ---- Mount points ---- */

void assemble_note_mount(struct sums *mounts, const struct walk_entry *e, struct fault *f)
{
	if (!sums_covers(mounts, e->path))
		sums_add(mounts, &(struct sums_entry){.name = (char *)e->path}, f);
}

static void note_assembly_mount(void *assembly, const struct walk_entry *e)
{
	struct assembly *a = assembly;

	assemble_note_mount(&a->mounts, e, a->fault);
}

/* A folder that cannot be read is no error here. The fetch reports it. */
int assemble_find_mounts(struct assembly *a)
{
	const struct walk walk = {.arg = a, .meets_mount = note_assembly_mount};

	(void)walk_folder(&walk, a->conf->store->releases, a->name.text);
	return a->fault->status;
}

/* ---- Pruning ---- */

struct prune_walk {
	struct pruner *pruner;
	int releases;
	uint8_t (*hashes)[32];    /* those of the list, sorted; NULL until they are needed */
	char last_link[PATH_MAX]; /* the path of the last symbolic link that was to go */
};

static int compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, 32);
}

/* An interrupted download may have staged all files, so each must not search the whole list.
 * Without memory the answer is no, and the file is downloaded again. */
static bool is_listed_hash(struct prune_walk *w, const uint8_t sha256[static 32])
{
	const struct sums *sums = w->pruner->sums;

	if (!w->hashes) {
		w->hashes = calloc(sums->count + 1, sizeof(*w->hashes));
		if (!w->hashes)
			return false;
		for (size_t i = 0; i < sums->count; i++)
			memcpy(w->hashes[i], sums->entries[i].sha256, sizeof(*w->hashes));
		qsort(w->hashes, sums->count, sizeof(*w->hashes), compare_hashes);
	}
	return bsearch(sha256, w->hashes, sums->count, sizeof(*w->hashes), compare_hashes);
}

static bool names_listed_hash(struct prune_walk *w, const char *name)
{
	uint8_t sha256[32];

	for (; strlen(name) >= 2 * sizeof(sha256); name++)
		if (hex_decode(name, 2 * sizeof(sha256), sha256, sizeof(sha256)) > 0 &&
			is_listed_hash(w, sha256))
			return true;
	return false;
}

/* The fetch of dht 0.5.0 has saved its list in the folder too. */
static bool is_trace(const struct walk_entry *e)
{
	struct stat st;

	if (strcmp(e->path, SUMS_NAME) != 0 && strcmp(e->path, SUMS_OTHER_NAME) != 0)
		return hidden_is_own(e->path);
	int fd = beneath_open_file(e->folder, e->name, &st);
	bool is_list = fd >= 0 && sums_is_index_file(fd);

	fd_close(fd);
	return is_list;
}

/* Python makes it anew when it is missing. An interrupted write leaves NAME.pyc.NUMBER. */
static bool is_bytecode(const struct walk_entry *e)
{
	if (S_ISDIR(e->st.st_mode))
		return strcmp(e->name, "__pycache__") == 0;
	return fnmatch("__pycache__/*.pyc*", e->path, 0) == 0 ||
	       fnmatch("*/__pycache__/*.pyc*", e->path, 0) == 0;
}

/* A symbolic link holds no data, and nor does a folder that was made for such links. A folder is
 * visited after its contents, and stays unless it is empty by then. */
static bool is_link_or_its_folder(struct prune_walk *w, const struct walk_entry *e)
{
	if (S_ISLNK(e->st.st_mode))
		strcpy(w->last_link, e->path);
	return path_is_within(w->last_link, e->path);
}

static bool is_kept_list(const struct pruner *p, const struct walk_entry *e)
{
	return p->list && strcmp(e->name, p->list) == 0;
}

static bool is_to_go(struct prune_walk *w, const struct walk_entry *e)
{
	const struct pruner *p = w->pruner;
	struct sums_entry implied;
	const struct sums_entry *entry = assemble_listed(p->sums, e, &implied);
	bool is_file = S_ISREG(e->st.st_mode);

	if (p->takes_all && e->knows_mounts)
		return true;
	switch (p->what) {
	case PRUNE_BEGIN:
		/* An overtaken release may have linked it with another mode, or under two names. */
		if (entry)
			return p->is_linked && is_file && e->st.st_nlink > 1 &&
			       !p->is_linked[entry - p->sums->entries];
		return !is_file || !(is_kept_list(p, e) || names_listed_hash(w, e->name));
	case PRUNE_FINISH: return !entry;
	case PRUNE_TRACES: return !entry && is_trace(e);
	case PRUNE_NONE: return false;
	default: return is_link_or_its_folder(w, e) || entry || is_trace(e) || is_bytecode(e);
	}
}

static void note_obstacle(struct pruner *p, const struct walk_entry *e, int error)
{
	if (p->error != 0)
		return;
	p->error = error;
	snprintf(p->obstacle, sizeof(p->obstacle), "%s", *e->path ? e->path : "its folder");
}

static void prune_entry(void *arg, const struct walk_entry *e)
{
	struct prune_walk *w = arg;
	struct pruner *p = w->pruner;
	bool is_folder = S_ISDIR(e->st.st_mode);

	if (!is_to_go(w, e)) {
		if (is_folder || (e->st.st_nlink == 1 && !is_kept_list(p, e)))
			p->bytes += (uint64_t)e->st.st_blocks * 512;
		return;
	}
	int error = is_folder ? trash_remove_folder(w->releases, e->folder, e->name)
	                      : links_remove(&p->links, e->folder, e->name, &e->st);
	bool is_expected = error == ENOENT || (error == ENOTEMPTY && p->what != PRUNE_FINISH);
	if (error != 0 && !is_expected && !hidden_is_deleted(e->name))
		note_obstacle(p, e, error);
}

/* The error keeps the release marked, so that it is deleted after the volume is unmounted. */
static void spare_mount(void *arg, const struct walk_entry *e)
{
	struct prune_walk *w = arg;

	if (is_to_go(w, e))
		note_obstacle(w->pruner, e, EBUSY);
}

/* Whether the list alone shows that a regular file stays. With is_linked, the other files need a
 * visit, because they count for the pruner's `bytes`. */
static bool is_sure_to_stay(void *arg, const char *path)
{
	const struct pruner *p = ((const struct prune_walk *)arg)->pruner;
	const struct sums_entry *entry = p->what == PRUNE_OWN ? NULL : sums_find(p->sums, path);

	return entry && sums_is_file(entry) &&
	       (!p->is_linked || p->is_linked[entry - p->sums->entries]);
}

/* Some caches, such as Go's, make their folders read-only. Only root could empty those. */
static bool open_up(void *arg, const struct walk_entry *e)
{
	const struct pruner *p = ((const struct prune_walk *)arg)->pruner;

	if (p->takes_all && e->knows_mounts && (e->st.st_mode & S_IRWXU) != S_IRWXU)
		beneath_chmod_folder(e->folder, e->name, (e->st.st_mode & ALLPERMS) | S_IRWXU);
	return !p->is_shallow || !*e->path || !sums_has_below(p->sums, e->path);
}

int assemble_prune(const struct store *s, const struct store_name *name, struct pruner *p)
{
	struct prune_walk w = {p, .releases = s->releases};
	const struct walk walk = {prune_entry, open_up, .arg = &w, .skips = is_sure_to_stay,
		.stops = p->stops, .meets_mount = spare_mount};
	int error = walk_folder(&walk, s->releases, name->text);

	free(w.hashes);
	links_fini(&p->links);
	trash_empty(s->releases);
	return error ? error : p->error;
}

void assemble_empty(const struct store *s, const struct store_name *name)
{
	(void)assemble_prune(s, name, &(struct pruner){PRUNE_FINISH, .sums = &(struct sums){}});
}

static void remove_other_lists(const struct store *s, const struct assembly *heir)
{
	glob_t found = {};

	if (glob("*.part", 0, NULL, &found) == 0)
		for (char **name = found.gl_pathv; *name; name++)
			if (part_name_parse(*name, NULL) &&
				!(heir && strcmp(*name, heir->list) == 0))
				unlinkat(s->releases, *name, 0);
	globfree(&found);
}

void assemble_drop_arrivals(const struct store *s, const struct assembly *heir)
{
	struct store_name *names;

	remove_other_lists(s, heir);
	for (size_t i = 0, count = store_list(s, STORE_ARRIVING, &names); i < count; i++) {
		if (heir && strcmp(names[i].text, heir->name.text) == 0)
			continue;
		if (!heir ||
			renameat(s->releases, names[i].text, s->releases, heir->name.text) != 0) {
			assemble_empty(s, &names[i]);
			(void)trash_remove_folder(s->releases, s->releases, names[i].text);
		}
		unlinkat(s->releases, store_mark(&names[i], STORE_ARRIVING).text, 0);
	}
	free(names);
}
