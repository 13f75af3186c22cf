/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads a release's list and its files into the release's folder. */
#include <stdlib.h>

#include "session/session.h"
#include "share/fetch/list_file.h"
#include "share/follow/assemble_impl.h"
#include "share/update/update.h"
#include "sys/fd.h"

static int lock_folder(const struct assembly *a, struct fetcher *f, struct dest_folder *folder)
{
	int error = dest_folder_open(folder, a->name.text, true);

	return error ? fetcher_folder_fault(f, folder, error) : fetcher_lock(f, folder, true);
}

/* The files go on with the fetcher of their list, because it has connections to the providers. */
static int begin_fetcher(struct assembly *a, const uint8_t list[static 32])
{
	struct session *s = a->conf->session;

	s->console.fault = (struct fault){};
	if (a->fetcher) {
		a->fetcher->fetch.passing.list = list;
		a->fetcher->await.left_ms = a->conf->fetch.wait_ms;
		return 0;
	}
	a->fetcher = malloc(sizeof(*a->fetcher));
	return a->fetcher ? fetcher_init(a->fetcher, s, &a->conf->fetch, list)
	                  : fault_no_memory(&s->console.fault);
}

void assemble_end_fetcher(struct assembly *a)
{
	struct fetcher *f = a->fetcher;

	if (!f)
		return;
	a->result->bytes += f->bytes;
	a->result->transferred += f->fetch.download.transferred;
	no_delta_add(&a->result->no_delta, download_no_delta(&f->fetch.download));
	fetcher_fini(f);
	free(f);
	a->fetcher = NULL;
}

/* Makes the session's error that of the job. */
static int take_fault(const struct assembly *a)
{
	const struct fault *f = &a->conf->session->console.fault;

	if (f->status != 0)
		*a->fault = *f;
	return a->fault->status;
}

/* The lists of a channel are equally private, because its records have their hashes. */
static int open_current_list(void *exposure, const void *assemble_conf)
{
	const struct assemble_conf *conf = assemble_conf;
	const struct store_name mark = store_mark(&conf->current, STORE_WHOLE);
	struct stat st;
	int fd = beneath_open_file(conf->store->releases, mark.text, &st);

	if (fd >= 0 && sums_access_of(st.st_mode) != SUMS_PUBLIC &&
		!exposure_is_served(exposure, fd))
		fd_clear(&fd);
	return fd;
}

int assemble_fetch_list(struct assembly *a, const uint8_t sha256[static 32], int to)
{
	struct dest_folder folder = DEST_FOLDER_CLOSED;
	struct list_file list;
	int status = begin_fetcher(a, sha256);
	struct fetcher *f = a->fetcher;

	list_file_init(&list, sha256);
	if (status == 0 && a->conf->current.sequence != 0)
		list.old = (struct old_file){
			open_current_list, &f->fetch.exposure, .file = a->conf};
	if (status == 0 && lock_folder(a, f, &folder) == 0 &&
		list_file_get(&list, f, &folder, NULL) == 0) {
		int error = file_copy(list.fd, to, sha256, &(struct file_reading){});
		/* The next machine of the line needs the download. PRUNE_FINISH removes it. */
		if (error == 0)
			list_file_keep(&list);
		else
			fetcher_folder_fault(f, &folder, error);
		if (error == 0 && list.sums.is_index) {
			a->sums = list.sums;
			list.sums = (struct sums){};
		}
	}
	list_file_fini(&list);
	dest_folder_close(&folder);
	if (a->conf->session->console.fault.status != 0)
		assemble_end_fetcher(a);
	else
		fetcher_save_hashes(f); /* links.h uses the cache next */
	return take_fault(a);
}

/* The former files are the links that assemble.c has made in the folder. They need no former list,
 * because assemble_prune() removes what is left over. */
static void update_folder(const struct assembly *a, struct fetcher *f, const struct sums *sums,
	const uint8_t sha256[static 32])
{
	const struct assemble_conf *conf = a->conf;
	struct dest_folder folder, current_folder = DEST_FOLDER_CLOSED;
	struct former current = {.fetcher = f, .folder = &current_folder, .sums = a->current};
	struct former former = {.fetcher = f, .folder = &folder};
	struct update u = {f, &folder, sums, sha256, .former = &former,
		.base = {&current, &a->sums}, .spared = a->mounts, .verified = a->verified};

	if (conf->current.sequence != 0)
		current_folder.top = beneath_open_folder_in_mount(
			conf->store->releases, conf->current.text);
	current_folder.avoids_mounts = true;
	u.skips_survey = a->is_new;
	update_init(&u);
	reporter_begin(f->fetch.reporter, REPORTER_LIST, sha256, a->list);
	if (lock_folder(a, f, &folder) == 0)
		update_run(&u);
	update_leave(&u);
	reporter_end(f->fetch.reporter, REPORTER_LIST, f->fault, !f->fetch.unanswered);
	update_fini(&u);
	current.sums = (struct sums){}; /* it was only borrowed */
	former_fini(&current);
	dest_folder_close(&current_folder);
}

int assemble_fetch_files(struct assembly *a, bool is_closed)
{
	struct sums sums = a->sums;
	uint8_t sha256[32];

	sums.entries = calloc(a->sums.count + 1, sizeof(*sums.entries));
	if (!sums.entries || !list_file_hash(&a->sums, sha256)) {
		free(sums.entries);
		return fault_no_memory(a->fault);
	}
	sums.count = 0;
	for (size_t i = 0; i < a->sums.count; i++) {
		struct sums_entry e = a->sums.entries[i];
		e.access = is_closed ? SUMS_PUBLIC : e.access;
		if (!sums_covers(&a->mounts, e.name))
			sums.entries[sums.count++] = e;
	}
	sums.top = SUMS_PUBLIC;
	if (begin_fetcher(a, sha256) == 0 && sums.count > 0)
		update_folder(a, a->fetcher, &sums, sha256);
	assemble_end_fetcher(a);
	free(sums.entries);
	return take_fault(a);
}
