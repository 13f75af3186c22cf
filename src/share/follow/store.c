/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "folder/beneath.h"
#include "share/follow/message.h"
#include "sys/replace.h"

#define CURRENT     "current"
#define NEW_CURRENT ".current"
#define STATE       ".channel"
#define DUE         ".command-due"
#define LOCK        ".dht-lock"
#define HASH_DIGITS 12

/* ---- Names ---- */

struct store_name store_name_of(const struct record *r)
{
	char hex[HASH_DIGITS + 1];
	struct store_name name;

	hex_encode(r->list, HASH_DIGITS / 2, hex);
	snprintf(name.text, sizeof(name.text), "%u-%s", r->sequence, hex);
	return name;
}

struct store_name store_mark(const struct store_name *name, const char *kind)
{
	struct store_name mark;

	snprintf(mark.text, sizeof(mark.text), ".%.24s.%.4s", name->text, kind);
	return mark;
}

uint32_t store_parse_name(const char *text, size_t len, struct store_name *out)
{
	size_t digits = strspn(text, "0123456789");

	*out = (struct store_name){0};
	if (digits == 0 || digits > 8 || len != digits + 1 + HASH_DIGITS || text[digits] != '-' ||
		strspn(text + digits + 1, "0123456789abcdef") != HASH_DIGITS)
		return 0;
	memcpy(out->text, text, len);
	return (uint32_t)strtoul(text, NULL, 10);
}

/* ---- The link ---- */

static uint32_t read_link(const struct store *s, struct store_name *out)
{
	const size_t prefix = strlen(STORE_RELEASES "/");
	char target[64] = "";

	*out = (struct store_name){0};
	if (readlinkat(s->top, CURRENT, target, sizeof(target) - 1) < 0 ||
		strncmp(target, STORE_RELEASES "/", prefix) != 0)
		return 0;
	return store_parse_name(target + prefix, strlen(target + prefix), out);
}

static bool has_entry(int folder, const char *name)
{
	struct stat st;

	return fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT;
}

static int check_link(const struct store *s, struct fault *f)
{
	if (!has_entry(s->top, CURRENT) || read_link(s, &(struct store_name){0}) != 0)
		return 0;
	return fault_set(f, EXIT_FAILED, "file", "move it away, or choose another folder",
		"%s/" CURRENT " is not from dht follow", s->path);
}

uint32_t store_current(const struct store *s, struct store_name *out)
{
	uint32_t sequence = read_link(s, out);

	if (sequence == 0 || has_entry(s->releases, out->text))
		return sequence;
	unlinkat(s->top, CURRENT, 0);
	*out = (struct store_name){0};
	return 0;
}

bool store_is_whole(const struct store *s, const struct store_name *name)
{
	return faccessat(s->releases, store_mark(name, STORE_WHOLE).text, F_OK, 0) == 0 &&
	       faccessat(s->releases, name->text, F_OK, 0) == 0;
}

static int write_fault(const char *path, int error, struct fault *f)
{
	return fault_set(f, fault_file_status(error), "file", NULL, "cannot write to %s: %s", path,
		strerror(error));
}

int store_save(struct store *s, const struct record *r, struct fault *f)
{
	if (record_equal(&s->saved, r))
		return 0;
	int error = message_save(
		&(struct message){s->channel, .record = *r}, s->releases, STATE, true);
	if (error != 0)
		return write_fault(s->path, error, f);
	(void)fsync(s->releases); /* not every file system can sync a folder */
	s->saved = *r;
	return 0;
}

int store_switch(struct store *s, const struct record *r, struct fault *f)
{
	char target[64];

	if (check_link(s, f) != 0 || store_save(s, r, f) != 0)
		return f->status;
	snprintf(target, sizeof(target), STORE_RELEASES "/%s", store_name_of(r).text);
	unlinkat(s->releases, NEW_CURRENT, 0);
	if (symlinkat(target, s->releases, NEW_CURRENT) != 0)
		return write_fault(s->path, errno, f);
	int due = openat(s->releases, DUE, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);
	if (due < 0)
		return write_fault(s->path, errno, f);
	close(due);
	(void)fsync(s->releases);
	if (renameat(s->releases, NEW_CURRENT, s->top, CURRENT) != 0)
		return write_fault(s->path, errno, f);
	(void)fsync(s->top);
	return 0;
}

bool store_is_command_due(const struct store *s)
{
	return faccessat(s->releases, DUE, F_OK, 0) == 0;
}

void store_command_done(const struct store *s)
{
	unlinkat(s->releases, DUE, 0);
}

/* ---- Opening ---- */

static int open_folders(struct store *s, const char *path, struct fault *f)
{
	int error = replace_make_folders(path, 0777);
	struct stat st;

	if (error != 0 || !realpath(path, s->path) || (s->top = beneath_open_top(s->path)) < 0)
		return write_fault(path, error ? error : errno, f);
	if (check_link(s, f) != 0)
		return f->status;
	if ((mkdirat(s->top, STORE_RELEASES, 0755) != 0 && errno != EEXIST) ||
		(s->releases = beneath_open_folder(s->top, STORE_RELEASES)) < 0 ||
		fstat(s->releases, &st) != 0)
		return write_fault(path, errno, f);
	if (st.st_uid != geteuid())
		return fault_set(f, EXIT_NOT_PERMITTED, "file", "run dht follow as that user",
			"%s/" STORE_RELEASES " belongs to another user", s->path);
	s->lock = openat(s->releases, LOCK, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (s->lock >= 0 && flock(s->lock, LOCK_EX | LOCK_NB) == 0)
		return 0;
	return errno == EWOULDBLOCK ? fault_set(f, EXIT_FAILED, "busy", NULL,
					      "%s is in use by another dht follow", s->path)
	                            : write_fault(path, errno, f);
}

int store_open(struct store *s, const char *path, const struct channel *c, struct fault *f)
{
	struct message m;

	*s = (struct store){.top = -1, .releases = -1, .lock = -1, .channel = *c};
	if (open_folders(s, path, f) != 0)
		return f->status;
	int error = message_load(&m, s->releases, STATE);
	if (error == ENOENT)
		return 0;
	if (error == 0 && strcmp(m.channel.text, c->text) == 0) {
		s->saved = m.record;
		return 0;
	}
	if (error == 0)
		fault_set(f, EXIT_BAD_CONFIG, "otherChannel", NULL, "%s follows %s", s->path,
			m.channel.text);
	else
		fault_set(f, EXIT_BAD_CONFIG, "file", NULL, "cannot read the record of %s: %s",
			s->path, error == EBADMSG ? "it is damaged" : strerror(error));
	fault_hint(f, "to start anew there, remove " STORE_RELEASES "/" STATE " in it");
	return f->status;
}

bool store_has_moved(const struct store *s)
{
	char path[PATH_MAX + sizeof(STORE_RELEASES)];
	struct stat own, named;

	snprintf(path, sizeof(path), "%s/" STORE_RELEASES, s->path);
	if (fstat(s->releases, &own) != 0 || stat(path, &named) != 0)
		return errno == ENOENT;
	return own.st_dev != named.st_dev || own.st_ino != named.st_ino;
}

void store_close(struct store *s)
{
	const int fds[] = {s->lock, s->releases, s->top};

	for (size_t i = 0; i < sizeof(fds) / sizeof(fds[0]); i++)
		if (fds[i] >= 0)
			close(fds[i]);
}
