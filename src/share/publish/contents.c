/* SPDX-License-Identifier: BSD-2-Clause */
/* Makes the list of a release, and checks that the followers can get it. */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "folder/hasher.h"
#include "share/fetch/copies.h"
#include "share/fetch/list_file.h"
#include "share/publish/publication.h"
#include "share/peers/peer_error.h"
#include "share/peers/peer_tls.h"
#include "session/connect.h"
#include "session/sharer.h"

#define LIST_MS           5000 /* for a list that has just been written to be announced */
#define NAMES_TOLD        10
#define MAKES_ALL_PRIVATE "and so is all in it, as after mktemp -d or with a umask of 027"

/* Prints the first private files and folders of a list, and returns how many it has. */
static size_t name_private(const struct publication *p, const struct sums *sums)
{
	const struct console *c = &p->session->console;
	size_t count = sums->top != SUMS_PUBLIC;

	if (count > 0)
		console_warn(c, "%s itself is private, " MAKES_ALL_PRIVATE,
			p->folder ? p->folder : "the list's folder");
	for (const struct sums_entry *e = sums->entries; e < sums->entries + sums->count; e++)
		if (e->access != SUMS_PUBLIC && count++ < NAMES_TOLD)
			console_warn(c, "%s/%s is private", p->folder ? p->folder : ".", e->name);
	if (count > NAMES_TOLD)
		console_warn(c, "%zu more names are private", count - NAMES_TOLD);
	return count;
}

/* A list has no folders above its own, so the followers' copies of these files would be public.
 * Marking the release private instead would lock the followers' applications out. */
static int refuse_closed_parent(struct publication *p, const char *closed)
{
	fault_set(p->fault, EXIT_FAILED, "secret", NULL,
		"nothing is published, because only the closed folder %s keeps the files private, "
		"and the followers would open them to everybody",
		closed);
	fault_hint(p->fault,
		"if they are no secret, move them into an open folder; otherwise close the "
		"release's own folder: chmod o= %s",
		p->folder);
	return p->fault->status;
}

/* A channel's name is no secret, and leads to all hashes. So only a share key keeps a file private.
 * private_folder: as in struct index_result. */
static int check_privacy(struct publication *p, const struct sums *sums, const char *private_folder)
{
	enum pass_state pass = peer_tls_state();
	bool has_closed_parent = *private_folder && sums->top == SUMS_PUBLIC;

	if (pass == PASS_READY)
		return has_closed_parent ? refuse_closed_parent(p, private_folder) : 0;
	if (name_private(p, sums) == 0 && !has_closed_parent)
		return 0;
	if (has_closed_parent)
		console_warn(
			&p->session->console, "%s is private, " MAKES_ALL_PRIVATE, private_folder);
	if (pass != PASS_PLAIN)
		return fault_set(p->fault, EXIT_FAILED, "secret",
			peer_error_hint(
				&(struct peer_error){.kind = PEER_ERR_NO_PASS, .code = (int)pass}),
			"nothing is published, because private files need a share key, and this "
			"command cannot use one");
	fault_set(p->fault, EXIT_FAILED, "secret", NULL,
		"nothing is published, because the fleet uses no share key, so the whole network "
		"could read the private files");
	fault_hint(p->fault,
		"add a key (see SWITCHING TO A SHARE KEY in dht-security(7)), %sleave the files "
		"out with --exclude, or, if they are no secret, make them readable with chmod "
		"a+rX%s",
		p->folder ? "" : "or make a new list: ", p->folder ? "" : " first");
	return p->fault->status;
}

static bool leads_into_git(const struct sums_entry *e)
{
	char path[PATH_MAX + 2];

	if (e->kind != SUMS_LINK)
		return false;
	snprintf(path, sizeof(path), "/%s/", e->target);
	return strstr(path, "/.git/");
}

/* Git LFS and git-annex keep large files in .git, and leave stand-ins in the checkout. */
static int check_checkout(struct publication *p, const struct index_result *r)
{
	for (const struct sums_entry *e = r->sums.entries; e < r->sums.entries + r->sums.count; e++)
		if (leads_into_git(e))
			return fault_set(p->fault, EXIT_FAILED, "leftOut",
				"to publish the files behind such links, run 'git annex get' and "
				"use --follow; to publish only the links, use "
				"'dht index --exclude .git' and 'dht publish --list'",
				"nothing is published, because %s is a link into .git, which is "
				"left out",
				e->name);
	if (r->lfs_pointers > 0)
		return fault_set(p->fault, EXIT_FAILED, "leftOut",
			"to publish the pointers on purpose, use 'dht index --exclude .git' and "
			"'dht publish --list'",
			"nothing is published, because the followers would get pointers instead of "
			"files");
	return 0;
}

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
	return check_checkout(p, r);
}

/* The copies belong to the follower's user, so a program of another user cannot open these. */
static void tell_private(const struct publication *p, const struct index_result *r)
{
	const struct console *c = &p->session->console;
	size_t count = name_private(p, &r->sums);

	if (count > 0)
		console_warn(c,
			"programs of other users cannot open %s on the followers: see PRIVATE "
			"FILES in dht-share-channels(7)",
			r->sums.top != SUMS_PUBLIC ? "any file of this release"
						   : "the private parts of this release");
}

/* A command that fails must not replace the last release's list, which followers may still need. */
static int approve_list(void *publication, const struct index_result *r)
{
	struct publication *p = publication;

	if (check_privacy(p, &r->sums, r->private_folder) != 0 || check_contents(p, r) != 0)
		return p->fault->status;
	return publication_learn_newest(p);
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
	p->indexed_s = time(NULL);
	/* The second check is for a list that dht share cannot offer. */
	if (index_write(&p->session->console, &given, p->folder, &r) == 0 &&
		check_contents(p, &r) == 0)
		tell_private(p, &r);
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

/* The followers believe a list, so they would open each private file that it does not mark. */
static int check_sources(struct publication *p, struct fetch *fetch, const struct sums *sums)
{
	const struct sums_entry *e = copies_find_unmarked(fetch, sums, LIST_MS);

	if (fetch->unanswered)
		return connect_fault(p->session, fetch->unanswered);
	if (!e)
		return 0;
	return fault_set(p->fault, EXIT_FAILED, "secret",
		"if it is private, close its folder with chmod o=, and publish that folder; "
		"otherwise share a copy that all users can read, and try again",
		"nothing is published, because no machine has a public copy of %s, and the "
		"followers would open it to everybody",
		e->name);
}

/* Without a dht share that this process recognizes, as in a user namespace, the list was made
 * without a look at the folders above. If it lies in its folder, it is as private as they are. */
static int check_unseen_folder(struct publication *p)
{
	const struct fetcher_conf conf = {.near = &p->near};
	const struct index_args *given = &p->given->index;
	struct fetcher f;

	if (fetcher_init(&f, p->session, &conf, p->list.bytes) == 0 &&
		(given->to || given->follows || !copies_has_public(&f.fetch, &p->list)))
		check_sources(p, &f.fetch, &p->sums);
	fetcher_fini(&f);
	return p->fault->status;
}

/* A guest may publish a list that only the followers can read, if a provider has checked it. */
static void check_private_list(struct publication *p, struct fetch *fetch)
{
	if (copies_mark_all(fetch, &p->list))
		return;
	if (fetch->unanswered)
		connect_fault(p->session, fetch->unanswered);
	else
		fault_set(p->fault, EXIT_FAILED, "secret", PEER_PRIVATE_CURE,
			"nothing is published, because this user may not read the file list, and "
			"no machine confirms that it marks all of its private files");
}

/* Gets the list, to refuse a file that is none, and a list that would give private files away. */
static int read_list(struct publication *p)
{
	const struct fetcher_conf conf = {.near = &p->near};
	struct list_file list;
	struct fetcher f;

	list_file_init(&list, p->list.bytes);
	if (fetcher_init(&f, p->session, &conf, list.sha256) == 0)
		list_file_get(&list, &f, NULL, NULL);
	if (p->fault->status != 0 && f.fetch.download.refusal.kind == PEER_ERR_PRIVATE &&
		peer_tls_is_guest()) {
		*p->fault = (struct fault){};
		check_private_list(p, &f.fetch);
	} else if (p->fault->status != 0) {
		fault_hint(p->fault, "nothing is published");
	} else if (check_privacy(p, &list.sums, "") == 0 &&
		   !(list.sums.is_index && copies_has_public(&f.fetch, &p->list))) {
		check_sources(p, &f.fetch, &list.sums);
	}
	fetcher_fini(&f);
	list_file_fini(&list);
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
	if (p->folder)
		return check_unseen_folder(p);
	return p->given->list ? read_list(p) : 0;
}
