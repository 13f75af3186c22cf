/* SPDX-License-Identifier: BSD-2-Clause */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "share/follow/assemble_impl.h"
#include "sys/fd.h"

#define LIST_ROOM (16 << 20) /* with so much free, a list that does not fit is a provider's lie */

static int file_fault(const struct assembly *a, int error)
{
	return assemble_fault(a->conf->store, a->name.text, error, a->fault);
}

/* ---- The list ---- */

static int download_list(struct assembly *a, const struct record *r)
{
	int fd = openat(a->conf->store->releases, a->list,
		O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return file_fault(a, errno);
	assemble_fetch_list(a, r->list, fd);
	close(fd);
	if (a->fault->cause == ENOSPC && !assemble_lacks_reserve(a->conf->store, LIST_ROOM))
		a->fault->cause = 0;
	return a->fault->status;
}

static int get_list(struct assembly *a, const struct record *r)
{
	const struct store *s = a->conf->store;

	if (!assemble_has_hash(NULL, s->releases, a->list, r->list) && download_list(a, r) != 0 &&
		fault_is_full(a->fault)) {
		assemble_empty(s, &a->name); /* an overtaken release may fill the disk */
		*a->fault = (struct fault){};
		download_list(a, r);
	}
	if (a->fault->status == 0 && a->sums.count == 0)
		assemble_read_list(s, a->list, &a->sums, a->fault);
	if (a->fault->status != 0)
		return a->fault->status;
	for (size_t i = 0; i < a->sums.count; i++)
		if (sums_is_file(&a->sums.entries[i]))
			return 0;
	return fault_set(a->fault, EXIT_FAILED, "empty", NULL, "the release has no file");
}

/* A rollback may be signed just before its release is marked for deletion. Then no machine offers
 * the list any more, so this takes it from the mark. Returns that release, or zeros. */
static struct store_name take_marked_list(const struct assembly *a, const struct record *r)
{
	const struct store *s = a->conf->store;
	struct store_name *names, found = {};

	for (size_t i = store_list(s, STORE_LEAVING, &names); i-- > 0;) {
		const struct store_name mark = store_mark(&names[i], STORE_LEAVING);
		if (names[i].list != a->name.list ||
			!assemble_has_hash(NULL, s->releases, mark.text, r->list))
			continue;
		unlinkat(s->releases, a->list, 0);
		if (linkat(s->releases, mark.text, s->releases, a->list, 0) == 0)
			found = names[i];
	}
	free(names);
	return found;
}

/* If this fails, the list stays empty, and the release gives neither links nor deltas. */
static void read_kept(const struct store *s, const struct store_name *folder, struct sums *out)
{
	const struct store_name mark = store_mark(folder, STORE_WHOLE);

	if (folder->sequence != 0 && assemble_read_list(s, mark.text, out, &(struct fault){}) != 0)
		sums_free(out);
}

static void free_lists(struct assembly *a)
{
	sums_free(&a->sums);
	sums_free(&a->current);
	sums_free(&a->mounts);
	free(a->verified);
	a->verified = NULL;
	assemble_end_fetcher(a);
}

/* ---- A new folder ---- */

static int make_folder(struct assembly *a)
{
	int releases = a->conf->store->releases;

	/* Somebody has deleted a folder of this name, or its list. */
	unlinkat(releases, store_mark(&a->name, STORE_WHOLE).text, 0);
	unlinkat(releases, store_mark(&a->name, STORE_LEAVING).text, 0);
	unlinkat(releases, a->name.text, 0);
	/* After a crash the mark may be a second name of a marked list, so it is not truncated. */
	int fd = openat(releases, store_mark(&a->name, STORE_ARRIVING).text,
		O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);
	if (fd < 0)
		return file_fault(a, errno);
	close(fd);
	assemble_drop_arrivals(a->conf->store, a);
	a->is_new = mkdirat(releases, a->name.text, 0777) == 0;
	if (!a->is_new && errno != EEXIST)
		return file_fault(a, errno);
	if (assemble_find_mounts(a) != 0 || a->mounts.count == 0)
		return a->fault->status;
	return fault_set(a->fault, EXIT_FAILED, "file", "unmount it",
		"cannot fetch the release, because %.200s/" STORE_RELEASES
		"/%s/%.200s is a mount point",
		a->conf->store->path, a->name.text, a->mounts.entries[0].name);
}

static void link_kept(struct assembly *a, int folder, bool *is_linked)
{
	const struct store *s = a->conf->store;
	struct store_name *kept;
	struct links links = {};

	free(a->verified);
	a->verified = beneath_kind(folder) == BENEATH_LOCAL && beneath_place(folder) == 0
	                      ? calloc(a->sums.count + 1, sizeof(*a->verified))
	                      : NULL;
	const struct links_folder to = {folder, &a->sums, .verified = a->verified};
	memset(is_linked, 0, a->sums.count * sizeof(*is_linked));
	for (size_t i = 0, count = store_list(s, STORE_WHOLE, &kept); i < count; i++) {
		struct sums old = {};
		int fd = beneath_open_folder_in_mount(s->releases, kept[i].text);
		bool is_current = strcmp(kept[i].text, a->conf->current.text) == 0;
		if (fd < 0)
			continue;
		if (!is_current)
			read_kept(s, &kept[i], &old);
		links_make(&links,
			(struct links_folder){
				fd, is_current ? &a->current : &old, .is_current = is_current},
			to, is_linked);
		sums_free(&old);
		close(fd);
	}
	int marked = beneath_open_folder_in_mount(s->releases, a->marked.text);
	if (marked >= 0)
		links_make(&links, (struct links_folder){marked, .sums = &a->sums}, to, is_linked);
	fd_close(marked);
	links_fini(&links);
	free(kept);
}

/* The links come before the old releases are deleted, so that their files are not lost. Links for
 * which there was no room are made afterwards. */
static int link_and_make_room(struct assembly *a, int folder, bool *is_linked)
{
	const struct store *s = a->conf->store;
	struct pruner p = {PRUNE_BEGIN, .sums = &a->sums, .list = a->list};
	int error = assemble_prune(s, &a->name, &p);

	while (error == 0) {
		link_kept(a, folder, is_linked);
		if (a->is_new && assemble_has_room(a, is_linked))
			return 0;
		p = (struct pruner){PRUNE_BEGIN, &a->sums, .is_linked = is_linked, .list = a->list};
		error = assemble_prune(s, &a->name, &p);
		if (error == 0 && !assemble_make_room(a, is_linked, p.bytes))
			return a->fault->status;
	}
	return file_fault(a, error);
}

/* While a release with private files arrives, only dht share may enter its folder. Inside, all
 * files are then open, so that it can pass them on as they grow. assemble_seal() ends that. */
static int prepare_folder(struct assembly *a, const struct modes *modes)
{
	static const struct sums_entry closed = {.kind = SUMS_FOLDER, .access = SUMS_OWNER};
	const struct store *s = a->conf->store;
	bool *is_linked = calloc(a->sums.count + 1, sizeof(*is_linked));
	int folder = is_linked ? beneath_open_folder(s->releases, a->name.text) : -1;
	int error = folder < 0 ? errno : modes->has_private ? modes_set(modes, &closed, folder) : 0;

	if (folder < 0 || (error != 0 && error != ENOTSUP))
		file_fault(a, error);
	else if (link_and_make_room(a, folder, is_linked) != 0 &&
		 assemble_lacks_reserve(s, a->conf->min_free))
		assemble_empty(s, &a->name);
	fd_close(folder);
	free(is_linked);
	return a->fault->status;
}

/* The list takes the place of the mark first, so that the folder never has two marks. */
static int fill_folder(struct assembly *a)
{
	const struct store *s = a->conf->store;
	const struct store_name mark = store_mark(&a->name, STORE_ARRIVING);
	struct modes modes = modes_for(&a->sums, a->list);

	modes.is_arriving = a->is_arriving = true;
	read_kept(s, &a->conf->current, &a->current);
	if (prepare_folder(a, &modes) != 0)
		return a->fault->status;
	const struct timespec began = assemble_now();
	a->result->is_loading = true;
	assemble_fetch_files(a, modes.has_private);
	a->result->is_loading = false;
	if (a->fault->status != 0)
		return a->fault->status;
	int error = assemble_prune(
		s, &a->name, &(struct pruner){PRUNE_FINISH, &a->sums, .is_shallow = a->is_new});
	/* Before the files are closed, so that dht share can go on offering them. After an error,
	 * assemble_seal() tries again, and warns. */
	if (error == 0)
		(void)assemble_make_copies(a, modes);
	if (error != 0 || assemble_seal(a, began) != 0)
		return error ? file_fault(a, error) : a->fault->status;
	if (syncfs(s->releases) != 0 ||
		renameat(s->releases, a->list, s->releases, mark.text) != 0 ||
		renameat(s->releases, mark.text, s->releases,
			store_mark(&a->name, STORE_WHOLE).text) != 0)
		return file_fault(a, errno);
	return 0;
}

/* ---- Whole folders ---- */

/* The list gets the mtime 0, because no file is known to be right (assemble_check.c). */
static int restore_list(const struct assembly *of, const struct record *r)
{
	struct assembly a = {of->conf, of->result, of->fault, .name = of->name};
	const struct store *s = a.conf->store;
	const struct store_name mark = store_mark(&a.name, STORE_WHOLE);

	if (!r)
		return fault_set(a.fault, EXIT_FAILED, "file", "publish a release",
			"release %u has lost its list, and no known record names that",
			a.name.sequence);
	part_name_format(a.list, sizeof(a.list), "", PART_LIST, r->list, 0);
	(void)take_marked_list(&a, r);
	if (!assemble_has_hash(NULL, s->releases, a.list, r->list) && download_list(&a, r) != 0)
		fault_hint(a.fault, "that is the list of release %u", a.name.sequence);
	else if (utimensat(s->releases, a.list, (struct timespec[2]){}, 0) != 0 ||
		 renameat(s->releases, a.list, s->releases, mark.text) != 0)
		file_fault(&a, errno);
	free_lists(&a);
	return a.fault->status;
}

void assemble_repair(const struct assemble_conf *conf, const struct store_name *folder,
	const struct record *record, struct job_result *r)
{
	struct assembly a = {conf, r, &r->fault, .name = *folder};
	const struct timespec began = assemble_now();

	strcpy(a.list, store_mark(folder, STORE_WHOLE).text);
	read_kept(conf->store, &conf->current, &a.current);
	if (fchdir(conf->store->releases) != 0) {
		file_fault(&a, errno);
	} else if ((store_has_list(conf->store, folder) || restore_list(&a, record) == 0) &&
		   assemble_read_list(conf->store, a.list, &a.sums, a.fault) == 0 &&
		   assemble_find_mounts(&a) == 0 && assemble_fetch_files(&a, false) == 0) {
		(void)assemble_prune(
			conf->store, folder, &(struct pruner){PRUNE_TRACES, .sums = &a.sums});
		assemble_seal(&a, began);
	}
	free_lists(&a);
}

/* Returns false if no whole folder has the release's list. One whose list is damaged is given up.
 * But a folder of the release's own name that is not arriving may have been current, and have
 * uploads. So it is repaired, whatever has become of its list. */
static bool take_kept(struct assembly *a, const struct record *record, uint64_t known)
{
	const struct store *s = a->conf->store;
	struct store_name kept;

	while ((kept = store_find(s, &a->name)).sequence != 0 &&
		!assemble_has_hash(
			NULL, s->releases, store_mark(&kept, STORE_WHOLE).text, record->list))
		if (unlinkat(s->releases, store_mark(&kept, STORE_WHOLE).text, 0) != 0)
			return file_fault(a, errno) != 0;
	if (assemble_has_folder(s, &a->name) &&
		faccessat(s->releases, store_mark(&a->name, STORE_ARRIVING).text, F_OK, 0) != 0)
		kept = a->name;
	if (kept.sequence == 0)
		return false;
	assemble_drop_arrivals(s, NULL);
	assemble_check(a->conf, &kept, known, a->result);
	if (a->fault->status != 0) {
		*a->fault = (struct fault){};
		assemble_repair(a->conf, &kept, record, a->result);
	}
	return true;
}

/* Returns whether that has failed. */
static bool add_machine_links(const struct assembly *a)
{
	const struct assemble_conf *conf = a->conf;
	const struct store_name folder = store_find(conf->store, &a->name);

	return assemble_link(conf->store, &folder, &conf->linked, NULL, a->fault) != 0;
}

/* A quota does not show in the free space, and neither does what others write meanwhile. So a disk
 * that refuses a write costs one old release, and the download goes on. */
void assemble_release(const struct assemble_conf *conf, const struct record *record, uint64_t known,
	struct job_result *r)
{
	struct assembly a = {conf, r, &r->fault, .name = store_name_of(record)};
	bool lacks_link;

	part_name_format(a.list, sizeof(a.list), "", PART_LIST, record->list, 0);
	if (fchdir(conf->store->releases) != 0) {
		file_fault(&a, errno);
		return;
	}
	do {
		r->fault = (struct fault){};
		a.marked = take_marked_list(&a, record);
		if (!take_kept(&a, record, known) && make_folder(&a) == 0 &&
			get_list(&a, record) == 0 && assemble_refuse_clash(&a) == 0)
			fill_folder(&a);
		free_lists(&a);
		lacks_link = r->fault.status == 0 && add_machine_links(&a);
	} while (fault_is_full(&r->fault) && assemble_delete_one(conf, a.name.list));
	if (lacks_link && conf->goes_back)
		r->fault = (struct fault){};
}
