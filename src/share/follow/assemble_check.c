/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares the folder of a release with its list, and gives each name its mode. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "list/file_hash.h"
#include "share/fetch/dest.h"
#include "share/follow/assemble_impl.h"
#include "sys/clock.h"
#include "session/session.h"

/* Which files are read. */
enum suspects {
	SUSPECT_NONE,
	SUSPECT_ALL,
	SUSPECT_CHANGED, /* those with a ctime since since_us */
	SUSPECT_WRITTEN, /* those that another release has too, with an mtime since then */
};

struct inspection {
	struct assembly *assembly;
	enum suspects suspects;
	uint64_t since_us;
	bool sets_modes;
	bool tells; /* a wrong mode is worth a warning */

	bool has_told;
	struct modes modes;
	struct links links;
	bool *is_found; /* for each entry */
	bool has_wrong_mode;
	uint64_t fingerprint;
};

static void note_damage(const struct assembly *a, const char *path)
{
	fault_set(a->fault, EXIT_FAILED, "changed", "restoring it",
		"%s/" STORE_RELEASES "/%s/%s was deleted or changed", a->conf->store->path,
		a->name.text, path);
}

/* ---- Contents ---- */

static bool is_suspect(const struct inspection *x, const struct stat *st)
{
	switch (x->suspects) {
	case SUSPECT_CHANGED: return clock_us_of(st->st_ctim) >= x->since_us;
	case SUSPECT_WRITTEN: return st->st_nlink > 1 && clock_us_of(st->st_mtim) >= x->since_us;
	default: return x->suspects == SUSPECT_ALL;
	}
}

bool assemble_has_hash(
	struct user_cache *cache, int folder, const char *name, const uint8_t wanted[static 32])
{
	uint8_t sha256[32];
	struct stat st;
	int fd = beneath_open_file(folder, name, &st);

	if (fd < 0)
		return false;
	int error = file_hash(cache, fd, &st, &(struct file_reading){}, sha256, NULL);
	close(fd);
	return error == 0 && memcmp(sha256, wanted, sizeof(sha256)) == 0;
}

/* reads: a file's hash is compared too. cache may be NULL. */
static bool matches_entry(const struct walk_entry *e, const struct sums_entry *entry, bool reads,
	struct user_cache *cache)
{
	if (entry->kind == SUMS_FOLDER)
		return true;
	if (entry->kind == SUMS_LINK)
		return dest_is_link_to(e->folder, e->name, entry->target);
	if (entry->size != SUMS_NO_SIZE && entry->size != (uint64_t)e->st.st_size)
		return false;
	return !reads || assemble_has_hash(cache, e->folder, e->name, entry->sha256);
}

static bool is_intact(
	struct inspection *x, const struct walk_entry *e, const struct sums_entry *entry)
{
	const struct stamp stamp = stamp_of(&e->st, 0), *verified = x->assembly->verified;
	bool has_changed = false;

	if (verified && sums_is_file(entry)) {
		verified += entry - x->assembly->sums.entries;
		has_changed = stamp_is_set(verified) && !stamp_equal(verified, &stamp);
	}
	/* An odd factor makes the sum differ when two files have changed places. */
	if (sums_is_file(entry))
		x->fingerprint += stamp_key(&stamp) *
		                  (2 * (uint64_t)(entry - x->assembly->sums.entries) + 1);
	return matches_entry(e, entry, has_changed || is_suspect(x, &e->st), &x->links.cache);
}

/* ---- Modes ---- */

/* A mode that was wrong before the command is not its doing. */
static void note_wrong_mode(struct job_mode_watch *watch, const struct walk_entry *e)
{
	if (watch->since_us != 0 && clock_us_of(e->st.st_ctim) > watch->since_us && !watch->name[0])
		snprintf(watch->name, sizeof(watch->name), "%s", *e->path ? e->path : ".");
}

static void set_mode(
	struct inspection *x, const struct walk_entry *e, const struct sums_entry *entry)
{
	const struct assembly *a = x->assembly;
	struct console *c = &a->conf->session->console;
	const char *top = a->conf->store->path;
	struct stat st;

	if (entry->kind == SUMS_LINK ||
		modes_are_right(&x->modes, entry, e->folder, e->name, &e->st))
		return;
	x->has_wrong_mode = true;
	if (!x->sets_modes)
		return;
	/* The next release may share the file with the one whose command is running. */
	if (a->conf->watch && (x->tells || (sums_is_file(entry) && e->st.st_nlink > 1)))
		note_wrong_mode(a->conf->watch, e);
	int error = links_set_mode(&x->links, &x->modes, entry, e->folder, e->name, &e->st);
	if (error != 0 && error != ENOTSUP)
		fault_set(fault_because(a->fault, error), fault_file_status(error), "file", NULL,
			"cannot set the mode of %s/" STORE_RELEASES "/%s/%s: %s", top, a->name.text,
			e->path, strerror(error));
	if (x->tells && !x->has_told &&
		fstatat(e->folder, e->name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		st.st_mode != e->st.st_mode) {
		console_warn(c,
			"%s/" STORE_RELEASES "/%s/%s had the mode %03o: restoring the modes", top,
			a->name.text, e->path, e->st.st_mode & 07777);
		x->has_told = true;
	}
}

/* The list is as private as its files, because a hash is enough to ask for a file. */
static void finish_list(struct inspection *x, const struct timespec *checked)
{
	const struct assembly *a = x->assembly;
	const struct sums_entry entry = x->modes.has_private ? assemble_for_reader
	                                                     : (struct sums_entry){};
	int releases = a->conf->store->releases;
	struct stat st;
	int fd = beneath_open_file(releases, a->list, &st);

	if (fd < 0)
		return;
	if (!modes_are_right(&x->modes, &entry, releases, a->list, &st))
		(void)modes_set(&x->modes, &entry, fd);
	if (checked)
		(void)futimens(fd, (struct timespec[]){*checked, *checked});
	close(fd);
}

/* ---- The folder ---- */

static bool is_listed(void *arg, const struct walk_entry *e)
{
	const struct inspection *x = arg;

	return assemble_listed(&x->assembly->sums, e, &(struct sums_entry){}) != NULL;
}

static void inspect_entry(void *arg, const struct walk_entry *e)
{
	struct inspection *x = arg;
	const struct sums *sums = &x->assembly->sums;
	struct sums_entry implied;
	const struct sums_entry *entry = assemble_listed(sums, e, &implied);

	if (!entry)
		return;
	if (entry != &implied)
		x->is_found[entry - sums->entries] = true;
	if (is_intact(x, e, entry))
		set_mode(x, e, entry);
	else
		note_damage(x->assembly, e->path);
}

static void inspect_mount(void *arg, const struct walk_entry *e)
{
	struct assembly *a = ((struct inspection *)arg)->assembly;

	assemble_note_mount(&a->mounts, e, a->fault);
}

/* Other machines make an empty file themselves. */
static void find_hidden(
	const struct sums *sums, const struct sums *mounts, char out[static JOB_NAME_MAX])
{
	*out = '\0';
	for (size_t i = 0; i < sums->count && mounts->count > 0 && !*out; i++) {
		const struct sums_entry *e = &sums->entries[i];
		if (sums_is_file(e) && e->size != 0 && sums_covers(mounts, e->name))
			snprintf(out, JOB_NAME_MAX, "%.*s", JOB_NAME_MAX - 1, e->name);
	}
}

static int inspect(struct inspection *x)
{
	const struct walk walk = {inspect_entry, is_listed, .arg = x, .meets_mount = inspect_mount};
	const struct assembly *a = x->assembly;
	const struct store *s = a->conf->store;

	x->fingerprint = 1;
	x->is_found = calloc(a->sums.count + 1, sizeof(*x->is_found));
	if (!x->is_found)
		return assemble_fault(s, a->name.text, ENOMEM, a->fault);
	int error = walk_folder(&walk, s->releases, a->name.text);
	/* A folder that was closed even to its owner has its mode back now. */
	if (error != 0 && !(error == EACCES && x->has_wrong_mode))
		assemble_fault(s, a->name.text, error, a->fault);
	for (size_t i = 0; i < a->sums.count && error == 0 && a->fault->status == 0; i++)
		if (!x->is_found[i] && !sums_covers(&a->mounts, a->sums.entries[i].name))
			note_damage(a, a->sums.entries[i].name);
	free(x->is_found);
	links_fini(&x->links);
	find_hidden(&a->sums, &a->mounts, a->result->hidden);
	a->result->fingerprint = x->fingerprint;
	return a->fault->status;
}

/* The kernel's times of files come from the coarse clock. */
struct timespec assemble_now(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME_COARSE, &now);
	return now;
}

/* A release is whole without its copies, so a full disk is only worth a warning. */
static void pass_on(const struct assembly *a, const struct modes *m, bool warns)
{
	int error = assemble_make_copies(a, *m);

	if (warns && (m->withheld || error != 0))
		console_warn(&a->conf->session->console,
			"private files are not passed on from %s: %s", a->conf->store->path,
			m->withheld ? m->withheld : strerror(error));
}

int assemble_seal(struct assembly *a, struct timespec since)
{
	struct inspection x = {a, SUSPECT_WRITTEN, clock_us_of(since), .sets_modes = true,
		.modes = modes_for(&a->sums, a->list)};

	x.modes.is_arriving = a->is_arriving;
	if (inspect(&x) != 0)
		return a->fault->status;
	pass_on(a, &x.modes, true);
	const struct timespec now = assemble_now();
	finish_list(&x, &now);
	return 0;
}

/* The list's mtime says when all files were last known to be right. A time in the future is from
 * before the clock was set back. A mode is set only on a file whose contents are right, so that
 * nobody can have root open a file of his choice. */
static void check_folder(struct assembly *a, const struct stat *list, uint64_t known)
{
	const struct timespec began = assemble_now();
	struct inspection x = {a, SUSPECT_NONE, clock_us_of(list->st_mtim), .tells = true,
		.modes = modes_for(&a->sums, a->list)};

	bool is_same = known != 0 && inspect(&x) == 0 && known == x.fingerprint;
	if (is_same && !x.has_wrong_mode) {
		pass_on(a, &x.modes, false);
		finish_list(&x, NULL);
		return;
	}
	if (!is_same)
		x.suspects = known != 0 || x.since_us > clock_wall_us() ? SUSPECT_ALL
		                                                        : SUSPECT_CHANGED;
	x.sets_modes = true;
	if (inspect(&x) != 0)
		return;
	pass_on(a, &x.modes, x.has_wrong_mode);
	finish_list(&x, &began);
}

void assemble_check(const struct assemble_conf *conf, const struct store_name *folder,
	uint64_t known, struct job_result *r)
{
	struct assembly a = {conf, r, &r->fault, .name = *folder};
	struct stat list;

	strcpy(a.list, store_mark(folder, STORE_WHOLE).text);
	if (!store_has_list(conf->store, folder))
		fault_set(a.fault, EXIT_FAILED, "changed", "restoring it",
			"%s/" STORE_RELEASES "/%s was deleted or changed", conf->store->path,
			a.list);
	else if (fchdir(conf->store->releases) == 0 && stat(a.list, &list) == 0 &&
		 assemble_read_list(conf->store, a.list, &a.sums, &(struct fault){}) == 0)
		check_folder(&a, &list, known);
	sums_free(&a.mounts);
	sums_free(&a.sums);
}

/* The list of such a release has an ACL, and is closed to others. */
void assemble_check_private(const struct assemble_conf *conf)
{
	struct store_name *whole;
	struct stat st;

	for (size_t i = store_list(conf->store, STORE_WHOLE, &whole); i-- > 0;) {
		const struct store_name list = store_mark(&whole[i], STORE_WHOLE);
		if (lstat(list.text, &st) == 0 && !(st.st_mode & S_IROTH) &&
			lgetxattr(list.text, FILE_ACL_ACCESS, NULL, 0) > 0)
			assemble_check(conf, &whole[i], 0, &(struct job_result){});
	}
	free(whole);
}

/* ---- What the command of --run has changed ---- */

/* Returns NULL for a name that has no entry of its own. */
static const struct sums_entry *own_entry(const struct sums *sums, const struct walk_entry *e)
{
	struct sums_entry implied;
	const struct sums_entry *entry = assemble_listed(sums, e, &implied);

	return entry == &implied ? NULL : entry;
}

static uint64_t nonzero_stamp(const struct walk_entry *e)
{
	const struct stamp stamp = stamp_of(&e->st, 0);

	return stamp_key(&stamp) | 1;
}

static bool is_in_snapshot(void *arg, const struct walk_entry *e)
{
	const struct assemble_snapshot *shot = arg;

	return assemble_listed(&shot->sums, e, &(struct sums_entry){}) != NULL;
}

static void note_stamp(void *arg, const struct walk_entry *e)
{
	struct assemble_snapshot *shot = arg;
	const struct sums_entry *entry = own_entry(&shot->sums, e);

	if (entry)
		shot->stamps[entry - shot->sums.entries] = nonzero_stamp(e);
	if (clock_us_of(e->st.st_ctim) > shot->ctime_us)
		shot->ctime_us = clock_us_of(e->st.st_ctim);
}

static void compare_mode(struct assemble_snapshot *shot, const struct walk_entry *e)
{
	struct sums_entry implied;
	const struct sums_entry *entry = assemble_listed(&shot->sums, e, &implied);

	if (entry && entry->kind != SUMS_LINK &&
		!modes_are_right(&shot->modes, entry, e->folder, e->name, &e->st))
		note_wrong_mode(shot->watch, e);
}

/* Clears the stamp, so that only those of deleted names remain. */
static void compare_stamp(void *arg, const struct walk_entry *e)
{
	struct assemble_snapshot *shot = arg;
	const struct sums_entry *entry = own_entry(&shot->sums, e);

	compare_mode(shot, e);
	if (!entry || shot->changed)
		return;
	uint64_t *stamp = &shot->stamps[entry - shot->sums.entries];
	if (*stamp != nonzero_stamp(e) && !matches_entry(e, entry, true, NULL))
		shot->changed = entry->name;
	*stamp = 0;
}

static void note_command_mount(void *arg, const struct walk_entry *e)
{
	assemble_note_mount(&((struct assemble_snapshot *)arg)->mounts, e, &(struct fault){});
}

void assemble_snapshot_init(struct assemble_snapshot *shot, const struct store *s,
	const struct store_name *folder, struct job_mode_watch *watch)
{
	const struct store_name list = store_mark(folder, STORE_WHOLE);

	*shot = (struct assemble_snapshot){s, *folder, .watch = watch};
	if (assemble_read_list(s, list.text, &shot->sums, &(struct fault){}) == 0)
		shot->stamps = calloc(shot->sums.count + 1, sizeof(*shot->stamps));
	if (!shot->stamps)
		return;
	(void)walk_folder(
		&(struct walk){note_stamp, is_in_snapshot, .arg = shot}, s->releases, folder->text);
	watch->since_us = shot->ctime_us;
	/* A change in the same tick as the last one would keep the mtime and the ctime. */
	const struct timespec now = assemble_now();
	(void)user_cache_settle(&now);
}

void assemble_snapshot_fini(struct assemble_snapshot *shot)
{
	free(shot->stamps);
	sums_free(&shot->sums);
	sums_free(&shot->mounts);
}

/* A name in a folder that cannot be read is not known to be missing. */
const char *assemble_find_change(struct assemble_snapshot *shot, char hidden[static JOB_NAME_MAX])
{
	const struct walk walk = {
		compare_stamp, is_in_snapshot, .arg = shot, .meets_mount = note_command_mount};

	if (!shot->stamps || fchdir(shot->store->releases) != 0)
		return NULL;
	shot->modes = modes_for(&shot->sums, store_mark(&shot->folder, STORE_WHOLE).text);
	if (walk_folder(&walk, shot->store->releases, shot->folder.text) != 0)
		return shot->changed;
	find_hidden(&shot->sums, &shot->mounts, hidden);
	for (size_t i = 0; i < shot->sums.count && !shot->changed; i++)
		if (shot->stamps[i] != 0 && !sums_covers(&shot->mounts, shot->sums.entries[i].name))
			shot->changed = shot->sums.entries[i].name;
	return shot->changed;
}
