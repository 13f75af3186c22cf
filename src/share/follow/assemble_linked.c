/* SPDX-License-Identifier: BSD-2-Clause */
/* Makes the links of --link (linked.h) in a release's folder. Their targets are never opened. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "cli/text.h"
#include "share/fetch/dest.h"
#include "share/follow/assemble_impl.h"
#include "sys/fd.h"

/* Only a symbolic link is replaced, and in one step. Returns 0 or an errno. */
static int put_link(int parent, const char *name, const char *target)
{
	if (symlinkat(target, parent, name) == 0)
		return 0;
	if (errno != EEXIST || readlinkat(parent, name, &(char){}, 1) < 0)
		return errno == EINVAL ? EEXIST : errno;
	unlinkat(parent, HIDDEN_TEMP, 0);
	if (symlinkat(target, parent, HIDDEN_TEMP) != 0)
		return errno;
	return renameat(parent, HIDDEN_TEMP, parent, name) == 0 ? 0 : errno;
}

static void link_fault(const struct linked_item *item, int error, struct fault *f)
{
	if (error == EEXIST)
		fault_set(f, EXIT_FAILED, "file", "move it away",
			"cannot link %.200s: a program has put a file or folder there", item->name);
	else if (error == EXDEV)
		fault_set(f, EXIT_FAILED, "file",
			"make the link in that volume yourself, and drop this --link",
			"cannot link %.200s: its folder is in a mounted volume", item->name);
	else
		fault_set(fault_because(f, error), fault_file_status(error), "file", NULL,
			"cannot link %.200s: %s", item->name, strerror(error));
}

/* The list is read only if a link is missing, because that takes long for a large release. */
struct maker {
	const struct store *store;
	const struct store_name *folder;
	struct sums sums;
	bool has_list;
	char *made; /* as for assemble_link() */
};

static bool fits_list(struct maker *k, const struct linked_item *item, struct fault *f)
{
	const struct store_name list = store_mark(k->folder, STORE_WHOLE);

	if (!k->has_list && assemble_read_list(k->store, list.text, &k->sums, f) != 0) {
		sums_free(&k->sums);
		return false;
	}
	k->has_list = true;
	return linked_find_clash(item, &k->sums, f) == 0;
}

static void link_item(struct maker *k, const struct linked_item *item, struct fault *f)
{
	const char *name = item->name + (item->parent[0] ? strlen(item->parent) + 1 : 0);
	char path[sizeof(k->folder->text) + sizeof(item->parent)];

	snprintf(path, sizeof(path), "%s%s%s", k->folder->text, item->parent[0] ? "/" : "",
		item->parent);
	int parent = beneath_open_folder_in_mount(k->store->releases, path);
	int error = parent < 0 ? errno : 0;
	bool is_there = parent >= 0 && dest_is_link_to(parent, name, item->target);
	if (!is_there && fits_list(k, item, f)) {
		if (error == 0 && walk_is_other_mount(k->store->releases, parent))
			error = EXDEV;
		error = error ? error : put_link(parent, name, item->target);
		if (error != 0)
			link_fault(item, error, f);
		else
			(void)fsync(parent);
		if (error == 0 && k->made)
			snprintf(k->made, JOB_NAME_MAX, "%.*s", JOB_NAME_MAX - 1, item->name);
	}
	fd_close(parent);
}

int assemble_link(const struct store *s, const struct store_name *folder, const struct linked *l,
	char *made, struct fault *f)
{
	struct maker k = {s, folder, .made = made};
	struct linked_item item;

	for (size_t i = 0; i < l->count; i++) {
		struct fault own = {};
		linked_get(l, i, &item);
		link_item(&k, &item, &own);
		if (f->status == 0)
			*f = own;
	}
	sums_free(&k.sums);
	return f->status;
}

/* The error names all paths, so that one corrected release is enough. */
int assemble_refuse_clash(struct assembly *a)
{
	struct linked_item item;
	char others[sizeof(a->fault->message) / 2] = "";

	for (size_t i = 0; i < a->conf->linked.count && !a->conf->goes_back; i++) {
		linked_get(&a->conf->linked, i, &item);
		if (a->fault->status == 0)
			linked_find_clash(&item, &a->sums, a->fault);
		else if (linked_find_clash(&item, &a->sums, &(struct fault){}) != 0)
			text_append(others, sizeof(others), ", ", item.name);
	}
	if (*others)
		text_append(
			a->fault->message, sizeof(a->fault->message), "; nor can it link ", others);
	return a->fault->status;
}
