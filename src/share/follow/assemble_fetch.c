/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads a release's list and its files into the release's folder. */
#include "session/session.h"
#include "share/fetch/list_file.h"
#include "share/follow/assemble_impl.h"
#include "share/update/update.h"

static int lock_folder(const struct assembly *a, struct fetcher *f, struct dest_folder *folder)
{
	int error = dest_folder_open(folder, a->name.text, true);

	return error ? fetcher_folder_fault(f, folder, error) : fetcher_lock(f, folder, true);
}

/* Makes the session's error that of the job. */
static int take_fault(const struct assembly *a)
{
	const struct fault *f = &a->conf->session->console.fault;

	if (f->status != 0)
		*a->fault = *f;
	return a->fault->status;
}

int assemble_fetch_list(const struct assembly *a, const uint8_t sha256[static 32], int to)
{
	struct session *s = a->conf->session;
	struct dest_folder folder = DEST_FOLDER_CLOSED;
	struct list_file list;
	struct fetcher f;

	s->console.fault = (struct fault){0};
	list_file_init(&list, sha256);
	if (fetcher_init(&f, s, &a->conf->fetch, sha256) == 0 && lock_folder(a, &f, &folder) == 0 &&
		list_file_get(&list, &f, &folder, NULL) == 0) {
		int error = file_copy(list.fd, to, sha256, &(struct file_reading){0});
		if (error != 0)
			fetcher_folder_fault(&f, &folder, error);
	}
	list_file_fini(&list);
	dest_folder_close(&folder);
	fetcher_fini(&f);
	return take_fault(a);
}

/* The old files are the links that assemble.c has made in the folder. They need no former list,
 * because assemble_prune() removes what is left over. */
static void update_folder(const struct assembly *a, struct fetcher *f, const struct list_file *list)
{
	struct dest_folder folder;
	struct former former = {.fetcher = f, .folder = &folder};
	struct update u = {f, &folder, &list->sums, list->sha256, .former = &former};

	update_init(&u);
	reporter_begin(f->fetch.reporter, REPORTER_LIST, list->sha256, a->list);
	if (lock_folder(a, f, &folder) == 0)
		update_run(&u);
	update_leave(&u);
	reporter_end(f->fetch.reporter, REPORTER_LIST, f->fault, !f->fetch.unanswered);
	update_fini(&u);
}

int assemble_fetch_files(const struct assembly *a, bool is_closed)
{
	struct session *s = a->conf->session;
	struct list_file list;
	struct fetcher f;

	s->console.fault = (struct fault){0};
	list_file_init(&list, NULL);
	if (list_file_read(&list, &s->console, a->list) == 0) {
		list.sums.top = SUMS_PUBLIC;
		for (size_t i = 0; is_closed && i < list.sums.count; i++)
			list.sums.entries[i].access = SUMS_PUBLIC;
		if (fetcher_init(&f, s, &a->conf->fetch, list.sha256) == 0)
			update_folder(a, &f, &list);
		fetcher_fini(&f);
	}
	list_file_fini(&list);
	return take_fault(a);
}
