/* SPDX-License-Identifier: BSD-2-Clause */
/* Makes the list of a release, and checks that the followers can get it. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "folder/hasher.h"
#include "share/fetch/list_file.h"
#include "share/publish/publication.h"
#include "session/connect.h"
#include "session/sharer.h"

#define LIST_MS      5000 /* for a list that has just been written to be announced */
#define PRIVATE_TOLD 10

/* A release that lacks files by accident would reach every machine, so that is an error here. */
static int check_contents(struct publication *p, const struct index_result *r)
{
	if (r->left_out > 0)
		return fault_set(p->fault, EXIT_FAILED, "leftOut",
			"use --exclude, or --follow for links into a shared folder; make a Python "
			"venv with --copies",
			"nothing is published, because the release would lack some files");
	if (r->is_withheld)
		return fault_set(p->fault, EXIT_FAILED, "withheld",
			"fix the problems above, or leave those files out with --exclude",
			"nothing is published, because dht share cannot offer all files");
	if (r->files == 0)
		return fault_set(p->fault, EXIT_FAILED, "empty", "check the folder's path",
			"nothing is published, because %s has no file", p->folder);
	for (const struct sums_entry *e = r->sums.entries; e < r->sums.entries + r->sums.count; e++)
		if (sums_is_file(e) && signing_key_is_file(&p->key, e->size, e->sha256))
			return fault_set(p->fault, EXIT_FAILED, "secret",
				"move it out of the shared folder",
				"nothing is published, because %s is the signing key", e->name);
	return 0;
}

/* The copies belong to the follower's user, so a program of another user cannot read these. */
static void tell_private(const struct publication *p, const struct sums *sums)
{
	const struct console *c = &p->session->console;
	size_t count = sums->top != SUMS_PUBLIC;

	if (count > 0)
		console_warn(c, "%s itself is private", p->folder);
	for (const struct sums_entry *e = sums->entries; e < sums->entries + sums->count; e++)
		if (e->access != SUMS_PUBLIC && count++ < PRIVATE_TOLD)
			console_warn(c, "%s/%s is private", p->folder, e->name);
	if (count > 0)
		console_warn(c,
			"other users cannot read %zu name%s of this release on the followers: if "
			"they should, use chmod -R a+rX, and publish again",
			count, count > 1 ? "s" : "");
}

/* A command that fails must not replace the last release's list, which followers may still need. */
static int approve_list(void *publication, const struct index_result *r)
{
	struct publication *p = publication;

	return check_contents(p, r) != 0 ? p->fault->status : publication_learn_newest(p);
}

int publication_index(struct publication *p)
{
	struct index_args given = p->given->index;
	char to[PATH_MAX + sizeof(SUMS_PUBLISHED)];
	struct index_result r;

	snprintf(to, sizeof(to), "%s/" SUMS_PUBLISHED, p->folder);
	given.to = given.to ? given.to : to;
	given.is_release = true;
	given.approve = approve_list;
	given.arg = p;
	/* dht share has to read the list, which is as private as its files in any case. */
	umask(0022);
	p->indexed_s = time(NULL);
	/* The second check is for a list that dht share cannot offer. */
	if (index_write(&p->session->console, &given, p->folder, &r) == 0 &&
		check_contents(p, &r) == 0)
		tell_private(p, &r.sums);
	p->list = r.hash;
	strcpy(p->made_list, r.made);
	p->sums = r.sums;
	return p->fault->status;
}

/* It reads only a file that has been touched since that time. */
static bool has_file(
	const char *folder, const char *name, const uint8_t sha256[static 32], time_t since_s)
{
	char path[2 * PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return false;
	bool is_same = fstat(fd, &st) == 0 &&
	               (st.st_ctime < since_s || hasher_confirms(fd, st.st_size, sha256));
	close(fd);
	return is_same;
}

bool publication_is_overwritten(const struct publication *p)
{
	for (const struct sums_entry *e = p->sums.entries; e < p->sums.entries + p->sums.count; e++)
		if (sums_is_file(e) && !has_file(p->folder, e->name, e->sha256, p->indexed_s))
			return true;
	return !p->given->index.to && !has_file(p->folder, SUMS_PUBLISHED, p->list.bytes, 0);
}

/* Gets the list, to refuse a file that is none. */
static int read_list(struct publication *p)
{
	const struct fetcher_conf conf = {.near = &p->near};
	struct list_file list;
	struct fetcher f;

	list_file_init(&list, p->list.bytes);
	if (fetcher_init(&f, p->session, &conf, list.sha256) == 0)
		list_file_get(&list, &f, NULL, NULL);
	fetcher_fini(&f);
	list_file_fini(&list);
	if (p->fault->status != 0)
		fault_hint(p->fault, "nothing is published");
	return p->fault->status;
}

/* A dht share that has the list may be busy with a large file, and announce it later. */
int publication_check_list(struct publication *p)
{
	char text[HASH_TEXT_MAX];

	if (p->folder && sharer_offers(p->given->index.to ? p->given->index.to : p->folder))
		return 0;
	int err = dht_want(p->session->dht, &p->list, 1, LIST_MS, NULL, NULL);
	dht_hash_format(&p->list, text);
	if (err == DHT_ERR_TIMEOUT && p->given->to)
		return fault_set(p->fault, EXIT_NOT_FOUND, "nobody",
			"publish a folder with its files again",
			"nothing is published, because nobody has release %u any more", p->to);
	if (err == DHT_ERR_TIMEOUT && p->given->rolls_back)
		console_warn(&p->session->console, "nobody shares that release any more: only "
						   "followers that have kept it can go back");
	else if (err == DHT_ERR_TIMEOUT)
		return fault_set(p->fault, EXIT_NOT_FOUND, "nobody",
			p->folder ? "its folder has to be in a shared one"
				  : "it has been deleted, or is in no shared folder",
			"nothing is published, because nobody has the file list %s", text);
	else if (err != 0)
		return connect_fault(p->session, err);
	return p->given->list ? read_list(p) : 0;
}
