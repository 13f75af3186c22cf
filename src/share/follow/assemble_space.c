/* SPDX-License-Identifier: BSD-2-Clause */
/* Measures the disk and the old releases, and deletes those that keep.h says. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/saturate.h"
#include "base/units.h"
#include "share/follow/assemble_impl.h"
#include "share/update/space.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "cli/text.h"

#define FREEING_MS  3000
#define LOOK_MS     100
#define ALIASES_MAX 100  /* as many as the history has releases */
#define LEAVING_MAX 2    /* if more releases await their deletion, a download waits for it */
#define BLOCK_MAX   4096 /* network file systems report blocks that small files do not fill */

/* ---- The disk ---- */

/* Root may use the blocks that the file system reserves, but they do not count for --min-free. */
static struct keep_space space_of(const struct store *s, uint64_t min_free, uint64_t *block)
{
	struct statvfs fs;

	*block = 1;
	if (fstatvfs(s->releases, &fs) != 0 || fs.f_blocks == 0 || fs.f_frsize == 0)
		return (struct keep_space){.free = UINT64_MAX};
	uint64_t percent = size_percent(min_free), size = (uint64_t)fs.f_blocks * fs.f_frsize;
	*block = fs.f_frsize < BLOCK_MAX ? fs.f_frsize : BLOCK_MAX;
	return (struct keep_space){
		.free = (uint64_t)(geteuid() == 0 && !min_free ? fs.f_bfree : fs.f_bavail) *
	                fs.f_frsize,
		.reserve = percent ? size / 100 * percent : min_free};
}

/* Btrfs shows the space of a deleted file only after its next commit, which may be 30 s away. */
static struct keep_space settled_space(const struct store *s, uint64_t min_free)
{
	(void)syncfs(s->releases);
	return space_of(s, min_free, &(uint64_t){});
}

bool assemble_lacks_reserve(const struct store *s, uint64_t min_free)
{
	const struct keep_space space = space_of(s, min_free, &(uint64_t){});

	return space.free < space.reserve;
}

/* Whether this name is the first of the sorted list in its folder. */
static bool begins_folder(const char *name, const char *before)
{
	const char *slash = strrchr(name, '/');

	return slash && strncmp(name, before, (size_t)(slash - name) + 1) != 0;
}

static uint64_t bytes_of_new(const struct sums *sums, const bool *is_linked, uint64_t block)
{
	const mode_t mask = modes_umask();
	uint64_t bytes = 0;

	for (size_t i = 0; i < sums->count; i++) {
		const struct sums_entry *e = &sums->entries[i];
		uint64_t more = begins_folder(e->name, i > 0 ? e[-1].name : "") ? block : 0;
		if (sums_is_file(e) && !is_linked[i] && e->size != SUMS_NO_SIZE)
			more += (e->size + block - 1) / block * block;
		if (modes_is_exact(mask, e) && !is_linked[i])
			more *= 2; /* with its copy */
		bytes = saturate_add(bytes, more);
	}
	return bytes;
}

/* ---- The old releases ---- */

struct kept {
	const struct store *store;
	struct keep_rules rules;
	struct keep_release *releases; /* in the order in which they go */
	size_t count, may_go;
	uint64_t held; /* the sum for those that may go */
};

/* The caller frees `releases`. */
static struct kept find_kept(
	const struct assemble_conf *conf, uint64_t arriving, bool spares_previous)
{
	const struct store *s = conf->store;
	const struct store_name current = store_current(s, &(struct store_name){});
	struct store_name *names;
	size_t count = store_list(s, STORE_WHOLE, &names);
	struct kept k = {s,
		{&s->worked, current.list, arriving, conf->former, spares_previous, conf->before},
		.releases = calloc(count + 1, sizeof(*k.releases))};

	for (; k.releases && k.count < count; k.count++)
		k.releases[k.count] = (struct keep_release){
			names[k.count].list, .sequence = names[k.count].sequence};
	k.may_go = k.releases ? keep_sort(&k.rules, k.releases, k.count) : 0;
	free(names);
	return k;
}

struct weighing {
	struct sums sums;
	struct links links;
	struct keep_release *release;
	bool takes_all; /* as in struct pruner */
};

static uint64_t held_bytes(const struct walk_entry *e)
{
	struct stat st;
	int fd = S_ISREG(e->st.st_mode) ? beneath_open_file(e->folder, e->name, &st) : -1;

	if (fd < 0)
		return 0;
	uint64_t bytes = space_held(fd, &e->st);
	close(fd);
	return bytes;
}

/* A file comes free with the last of its names, unless something else holds it. */
static void weigh_entry(void *arg, const struct walk_entry *e)
{
	struct weighing *w = arg;

	if (!(w->takes_all && e->knows_mounts) &&
		!assemble_listed(&w->sums, e, &(struct sums_entry){}))
		return;
	if (!S_ISDIR(e->st.st_mode) && links_count(&w->links, &e->st) != e->st.st_nlink)
		return;
	uint64_t held = held_bytes(e);
	w->release->held += held;
	w->release->bytes += (uint64_t)e->st.st_blocks * 512 - held;
}

static void weigh_in_order(struct kept *k)
{
	struct weighing w = {.takes_all = k->store->deletes_whole};

	k->held = 0;
	for (struct keep_release *r = k->releases; r < k->releases + k->may_go; r++) {
		const struct store_name name = store_name_for(r->sequence, r->list);
		w.release = r;
		r->bytes = r->held = 0;
		if (assemble_read_list(k->store, store_mark(&name, STORE_WHOLE).text, &w.sums,
			    &(struct fault){}) == 0)
			(void)walk_folder(&(struct walk){weigh_entry, .arg = &w},
				k->store->releases, name.text);
		k->held += r->held;
		sums_free(&w.sums);
	}
	links_fini(&w.links);
}

/* A file may be open only for a moment, as in dht share, so this can wait for it. What stays held
 * changes the order, and the order decides to which release a shared file counts. */
static void weigh(struct kept *k, uint64_t wait_ms)
{
	uint64_t end_ms = clock_ms() + wait_ms;

	for (weigh_in_order(k); k->held > 0 && clock_ms() < end_ms; weigh_in_order(k))
		poll(NULL, 0, LOOK_MS);
	if (k->held == 0)
		return;
	keep_sort(&k->rules, k->releases, k->count);
	weigh_in_order(k);
}

/* An alias stays as long as its folder, because a program may have read it from `current`. */
static void remove_aliases(const struct store *s)
{
	const struct store_name current = store_current(s, &(struct store_name){});
	struct store_name *names;

	for (size_t i = store_list(s, STORE_ALIAS, &names); i-- > 0;) {
		bool has_lost_folder = faccessat(s->releases, names[i].text, F_OK, 0) != 0 &&
		                       errno == ENOENT;
		bool is_surplus = i >= ALIASES_MAX && strcmp(names[i].text, current.text) != 0;
		if (has_lost_folder || is_surplus)
			unlinkat(s->releases, names[i].text, 0);
	}
	free(names);
}

/* Deletes the files of a release, and then its mark, if it has one. Returns 0 or an errno, and sets
 * *f for any error but ECANCELED. */
static int delete_release(const struct store *s, const struct store_name *name,
	const _Atomic(bool) *stops, struct fault *f)
{
	const struct store_name mark = store_mark(name, STORE_LEAVING);
	struct sums sums = {};
	bool has_list = assemble_read_list(s, mark.text, &sums, &(struct fault){}) == 0;

	if (!has_list)
		sums_free(&sums);
	struct pruner p = {has_list ? PRUNE_OWN : PRUNE_NONE, &sums, .stops = stops,
		.takes_all = s->deletes_whole};
	int error = has_list || p.takes_all ? assemble_prune(s, name, &p) : 0;
	sums_free(&sums);
	if (error == 0 && unlinkat(s->releases, mark.text, 0) != 0 && errno != ENOENT)
		error = errno;
	if (error != 0 && error != ECANCELED)
		fault_set(fault_because(f, error), fault_file_status(error), "file", NULL,
			"cannot delete the old release %.200s/%s/%s: %s%s%s; the follower tries "
			"again after the next release, or after a restart",
			s->path, STORE_RELEASES, name->text, p.obstacle, p.obstacle[0] ? ": " : "",
			p.error == EBUSY ? "it is a mount point" : strerror(error));
	return error;
}

bool assemble_has_folder(const struct store *s, const struct store_name *name)
{
	int fd = beneath_open_folder_in_mount(s->releases, name->text);
	bool has = fd >= 0 || errno == EXDEV || errno == EACCES;

	fd_close(fd);
	return has;
}

/* Returns whether a folder has gone. */
static bool delete_left_over(const struct store *s, const _Atomic(bool) *stops, struct fault *f)
{
	struct store_name *names;
	bool has_deleted = false;

	for (size_t i = store_list(s, STORE_LEFT_OVER, &names); i-- > 0;) {
		if (!assemble_has_folder(s, &names[i]))
			continue;
		if (delete_release(s, &names[i], stops, f) == ECANCELED)
			break;
		has_deleted = has_deleted || !assemble_has_folder(s, &names[i]);
	}
	free(names);
	return has_deleted;
}

/* Without --delete, what others have written stays, in a folder without a mark. */
bool assemble_delete_marked(const struct store *s, const _Atomic(bool) *stops, struct fault *f)
{
	struct store_name *names;
	bool has_deleted = s->deletes_whole && delete_left_over(s, stops, f);

	for (size_t i = store_list(s, STORE_LEAVING, &names); i-- > 0;) {
		int error = delete_release(s, &names[i], stops, f);
		if (error == ECANCELED)
			break;
		has_deleted = has_deleted || error == 0;
	}
	free(names);
	remove_aliases(s);
	return has_deleted;
}

/* Marked releases go before any other is weighed, because their links keep shared files alive.
 * Returns whether a release has gone. */
static bool free_marked(const struct store *s)
{
	bool has_deleted = assemble_delete_marked(s, NULL, &(struct fault){});

	if (has_deleted)
		(void)settled_space(s, 0);
	return has_deleted;
}

/* Marks the first `count` releases for deletion. Returns whether any is no longer whole. */
static bool mark_first(const struct kept *k, size_t count)
{
	int releases = k->store->releases;
	size_t marked = 0;

	for (size_t i = 0; i < count; i++) {
		const struct store_name name = store_name_for(
			k->releases[i].sequence, k->releases[i].list);
		marked += renameat(releases, store_mark(&name, STORE_WHOLE).text, releases,
				  store_mark(&name, STORE_LEAVING).text) == 0;
	}
	assemble_drop_copies(k->store);
	return marked > 0;
}

/* Deletes the first `count` releases, which have been weighed, and returns as mark_first(). It
 * waits a moment for their space: some file systems free it in the background, and dht share may
 * still have a file open. */
static bool delete_first(const struct kept *k, size_t count, struct fault *f)
{
	uint64_t expected = 0;

	for (size_t i = 0; i < count; i++)
		expected += k->releases[i].bytes / 10 * 9;
	expected += expected ? space_of(k->store, 0, &(uint64_t){}).free : 0;
	bool has_marked = mark_first(k, count);
	assemble_delete_marked(k->store, NULL, f);
	for (uint64_t end_ms = clock_ms() + FREEING_MS; clock_ms() < end_ms; poll(NULL, 0, LOOK_MS))
		if (settled_space(k->store, 0).free >= expected)
			break;
	return has_marked;
}

/* ---- The decisions ---- */

static void refuse(struct assembly *a, const struct keep_space *space, const struct kept *k)
{
	char needed[TEXT_DURATION_MAX], room[TEXT_DURATION_MAX], reserve[TEXT_DURATION_MAX];
	char hint[TEXT_DURATION_MAX + 60] = "";
	uint64_t most = space->free;

	for (size_t i = 0; i < k->may_go; i++)
		most += k->releases[i].bytes;
	text_bytes(k->held, hint);
	strcat(hint, " of old releases are open in a program, or in a snapshot");
	text_bytes(space->needed, needed);
	text_bytes(most, room);
	text_bytes(space->reserve, reserve);
	fault_set(a->fault, EXIT_FAILED, "noRoom", k->held ? hint : NULL,
		"cannot write to %s: %s: the release needs %s, and at most %s can be free%s%s",
		k->store->path, strerror(ENOSPC), needed, room,
		space->reserve ? ", of which --min-free keeps " : "",
		space->reserve ? reserve : "");
}

static struct keep_space space_for(const struct assembly *a, const bool *is_linked, uint64_t had)
{
	uint64_t block;
	struct keep_space space = space_of(a->conf->store, a->conf->min_free, &block);
	uint64_t all = bytes_of_new(&a->sums, is_linked, block);

	space.needed = all > had ? all - had : 0;
	return space;
}

bool assemble_has_room(const struct assembly *a, const bool *is_linked)
{
	const struct keep_space space = space_for(a, is_linked, 0);

	return store_count(a->conf->store, STORE_LEAVING) <= LEAVING_MAX &&
	       keep_make_room(&space, NULL, 0, &(size_t){});
}

bool assemble_make_room(struct assembly *a, const bool *is_linked, uint64_t had)
{
	const struct store *s = a->conf->store;
	size_t count = 0;

	if (store_count(s, STORE_LEAVING) > LEAVING_MAX && free_marked(s))
		return true;
	struct keep_space space = space_for(a, is_linked, had);
	if (keep_make_room(&space, NULL, 0, &count))
		return false;
	if (free_marked(s))
		return true;
	assemble_drop_copies(s); /* an interrupted download may have left some */
	space.free = settled_space(s, a->conf->min_free).free;
	struct kept k = find_kept(a->conf, a->name.list, false);
	weigh(&k, FREEING_MS);
	bool can_fit = keep_make_room(&space, k.releases, k.may_go, &count);
	if (!can_fit)
		refuse(a, &space, &k);
	bool has_deleted = can_fit && delete_first(&k, count, &(struct fault){});
	free(k.releases);
	return has_deleted;
}

/* k must have been weighed. Frees its releases. */
static bool delete_one(struct kept *k)
{
	bool helps = k->may_go > 0 && keep_is_worth_deleting(&k->releases[0]);
	bool has = helps && delete_first(k, 1, &(struct fault){});

	free(k->releases);
	return has;
}

/* If not even the list has fit, the release's size is not known, but it needs the reserve. */
bool assemble_delete_one(const struct assemble_conf *conf, uint64_t arriving)
{
	if (free_marked(conf->store))
		return true;
	struct kept k = find_kept(conf, arriving, false);
	weigh(&k, FREEING_MS);
	const struct keep_space space = settled_space(conf->store, conf->min_free);
	if (!keep_make_room(&space, k.releases, k.may_go, &(size_t){}))
		k.may_go = 0;
	return delete_one(&k);
}

/* It does not wait for open files, because it is repeated with each check. */
void assemble_restore_reserve(const struct assemble_conf *conf, uint64_t arriving)
{
	while (assemble_lacks_reserve(conf->store, conf->min_free)) {
		if (free_marked(conf->store))
			continue;
		struct kept k = find_kept(conf, arriving, true);
		weigh(&k, 0);
		if (!delete_one(&k))
			return;
	}
}

void assemble_mark_surplus(
	const struct assemble_conf *conf, uint64_t arriving, bool spares_previous)
{
	struct kept k = find_kept(conf, arriving, spares_previous);

	mark_first(&k, keep_surplus(k.releases, k.count, k.may_go, conf->keep));
	free(k.releases);
}

void assemble_clean(const struct assemble_conf *conf, struct fault *f)
{
	const struct store *s = conf->store;

	if (fchdir(s->releases) != 0) {
		assemble_fault(s, "", errno, f);
		return;
	}
	assemble_drop_arrivals(s, NULL);
	assemble_check_private(conf);
	struct kept k = find_kept(conf, 0, false);
	size_t surplus = keep_surplus(k.releases, k.count, k.may_go, conf->keep);
	/* What --keep frees may be enough for the reserve, so then wait for that space. */
	if (assemble_lacks_reserve(s, conf->min_free)) {
		weigh_in_order(&k);
		delete_first(&k, surplus, f);
	} else {
		mark_first(&k, surplus);
		remove_aliases(s);
	}
	free(k.releases);
}
