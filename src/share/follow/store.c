/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "folder/beneath.h"
#include "list/file_hash.h"
#include "share/channel/message.h"
#include "share/follow/inherited.h"
#include "share/follow/walk.h"
#include "share/steps/linked.h"
#include "sys/fd.h"
#include "cli/own_path.h"

#define CURRENT     "current"
#define NEW_CURRENT ".current"
#define STATE       ".channel"
#define REMOVED     ".removed"
#define LOCK        ".dht-lock"

static const char *const marks[] = {
	[STORE_WHOLE] = "list", [STORE_ARRIVING] = "next", [STORE_LEAVING] = "old"};

static const char *const phases[PROBATION_PHASES] = {[PROBATION_RUNNING] = "running",
	[PROBATION_PAUSED] = "paused",
	[PROBATION_FAILED] = "failed"};

/* ---- Names ---- */

struct store_name store_name_for(uint32_t sequence, uint64_t list)
{
	struct store_name name = {.sequence = sequence, .list = list};

	snprintf(name.text, sizeof(name.text), "%u-%0*" PRIx64, sequence, KEEP_ID_DIGITS, list);
	return name;
}

struct store_name store_name_of(const struct record *r)
{
	return store_name_for(r->sequence, keep_list_id(r->list));
}

struct store_name store_mark(const struct store_name *name, enum store_state state)
{
	struct store_name mark = *name;

	snprintf(mark.text, sizeof(mark.text), ".%.24s.%.4s", name->text, marks[state]);
	return mark;
}

/* Reads the name at the start of the text. The caller compares the result with all of it. */
static struct store_name parse_start(const char *text)
{
	char *end;
	unsigned long sequence = strtoul(text, &end, 10);
	bool is_name = sequence > 0 && sequence <= RECORD_SEQUENCE_MAX && *end == '-' &&
	               strspn(end + 1, "0123456789abcdef") == KEEP_ID_DIGITS;

	return is_name ? store_name_for((uint32_t)sequence, strtoull(end + 1, NULL, 16))
	               : (struct store_name){};
}

bool store_is_in_release(const char *path)
{
	while ((path = strstr(path, "/" STORE_RELEASES "/"))) {
		path += strlen("/" STORE_RELEASES);
		const struct store_name name = parse_start(path + 1);
		if (name.sequence != 0 && path[1 + strlen(name.text)] == '/')
			return true;
	}
	return false;
}

/* Returns the release that a link names after this prefix, or zeros. */
static struct store_name read_link(int folder, const char *link, const char *prefix)
{
	char target[64] = "";
	size_t len = strlen(prefix);

	if (readlinkat(folder, link, target, sizeof(target) - 1) < 0 ||
		strncmp(target, prefix, len) != 0)
		return (struct store_name){};
	const struct store_name name = parse_start(target + len);
	return strcmp(name.text, target + len) == 0 ? name : (struct store_name){};
}

static struct store_name read_current(int top)
{
	return read_link(top, CURRENT, STORE_RELEASES "/");
}

/* ---- What is there ---- */

/* Unlike stat(), this does not ask the server of a volume that is mounted there. */
static bool has_entry(int folder, const char *name)
{
	return readlinkat(folder, name, &(char){}, 1) >= 0 || errno != ENOENT;
}

static bool is_alias(const struct store *s, const struct store_name *name)
{
	return read_link(s->releases, name->text, "").sequence != 0;
}

static bool is_current(const struct store *s, const struct store_name *folder)
{
	struct store_name current;

	(void)store_current(s, &current);
	return strcmp(folder->text, current.text) == 0;
}

static bool has_mark_before(
	const struct store *s, const struct store_name *name, enum store_state end)
{
	for (enum store_state state = STORE_WHOLE; state < end; state++)
		if (has_entry(s->releases, store_mark(name, state).text))
			return true;
	return false;
}

/* Whether this entry of `releases` shows that the release is in this state. */
static bool shows_state(const struct store *s, const char *entry, const struct store_name *name,
	enum store_state state)
{
	if (state < STORE_ALIAS)
		return strcmp(entry, store_mark(name, state).text) == 0;
	if (strcmp(entry, name->text) != 0)
		return false;
	if (state == STORE_ALIAS)
		return is_alias(s, name);
	return !is_alias(s, name) && !has_mark_before(s, name, STORE_ALIAS) && !is_current(s, name);
}

static int by_falling_number(const void *a, const void *b)
{
	const struct store_name *x = a, *y = b;

	return (x->sequence < y->sequence) - (x->sequence > y->sequence);
}

size_t store_list(const struct store *s, enum store_state state, struct store_name **out)
{
	struct dirent **entries = NULL;
	int total = scandirat(s->releases, ".", &entries, NULL, NULL);
	size_t count = 0;

	*out = total > 0 ? calloc((size_t)total, sizeof(**out)) : NULL;
	for (int i = 0; i < total; i++) {
		const char *entry = entries[i]->d_name;
		const struct store_name name = parse_start(entry + (*entry == '.'));
		if (*out && name.sequence != 0 && shows_state(s, entry, &name, state))
			(*out)[count++] = name;
		free(entries[i]);
	}
	free(entries);
	if (count > 0)
		qsort(*out, count, sizeof(**out), by_falling_number);
	return count;
}

size_t store_count(const struct store *s, enum store_state state)
{
	struct store_name *names;
	size_t count = store_list(s, state, &names);

	free(names);
	return count;
}

struct store_name store_find(const struct store *s, const struct store_name *name)
{
	struct store_name *whole, found = {};

	for (size_t i = store_list(s, STORE_WHOLE, &whole); i-- > 0;)
		if (whole[i].list == name->list && has_entry(s->releases, whole[i].text) &&
			found.sequence != name->sequence)
			found = whole[i];
	free(whole);
	return found;
}

struct store_name store_current(const struct store *s, struct store_name *folder)
{
	const struct store_name name = read_current(s->top);

	*folder = read_link(s->releases, name.text, "");
	if (folder->sequence == 0)
		*folder = name;
	if (name.sequence == 0 || has_entry(s->releases, folder->text))
		return name;
	unlinkat(s->top, CURRENT, 0);
	return *folder = (struct store_name){};
}

void store_hash_list(const struct store *s, const struct store_name *folder,
	char out[static 2 * DHT_HASH_MAX + 1])
{
	int fd = openat(s->releases, store_mark(folder, STORE_WHOLE).text, O_RDONLY | O_CLOEXEC);
	struct dht_hash list;

	*out = '\0';
	if (fd < 0)
		return;
	if (dht_hash_fd(fd, &list) == 0)
		dht_hash_format(&list, out);
	close(fd);
}

bool store_has_list(const struct store *s, const struct store_name *folder)
{
	char hash[2 * DHT_HASH_MAX + 1];

	store_hash_list(s, folder, hash);
	hash[KEEP_ID_DIGITS] = '\0';
	return *hash && strtoull(hash, NULL, 16) == folder->list;
}

/* ---- Changes ---- */

void store_settle_marks(const struct store *s)
{
	for (enum store_state state = STORE_WHOLE; state < STORE_ALIAS; state++) {
		struct store_name *names;
		for (size_t i = store_list(s, state, &names); i-- > 0;) {
			const struct store_name mark = store_mark(&names[i], state);
			if (is_alias(s, &names[i]) || has_mark_before(s, &names[i], state))
				unlinkat(s->releases, mark.text, 0);
			else if (state != STORE_WHOLE && is_current(s, &names[i]))
				(void)renameat(s->releases, mark.text, s->releases,
					store_mark(&names[i], STORE_WHOLE).text);
		}
		free(names);
	}
}

static int write_fault(const char *path, int error, struct fault *f)
{
	return fault_set(fault_because(f, error), fault_file_status(error), "file", NULL,
		"cannot write to %s: %s", path, strerror(error));
}

static void note_file(void *has_file, const struct walk_entry *e)
{
	if (!S_ISDIR(e->st.st_mode))
		*(bool *)has_file = true;
}

/* The kubelet makes a pod's missing subPath as folders. Those of "current/NAME" belong to root, so
 * they can only be moved aside. Returns whether the name is free now. */
static bool clear_empty_current(int top)
{
	char aside[64];
	bool has_file = false;
	const struct walk walk = {note_file, .arg = &has_file, .meets_mount = note_file};

	if (unlinkat(top, CURRENT, AT_REMOVEDIR) == 0)
		return true;
	if (walk_folder(&walk, top, CURRENT) != 0 || has_file)
		return false;
	snprintf(aside, sizeof(aside), ".empty-%08" PRIx32, randombytes_random());
	return renameat(top, CURRENT, top, aside) == 0;
}

static int check_link(const struct store *s, struct fault *f)
{
	if (!has_entry(s->top, CURRENT) || read_current(s->top).sequence != 0)
		return 0;
	if (s->takes_over && clear_empty_current(s->top))
		return 0;
	return fault_set(f, EXIT_FAILED, "file", "move it away, or choose another folder",
		"%s/" CURRENT " was not made by dht follow", s->path);
}

static json_t *probation_json(const struct probation *p)
{
	if (p->phase == PROBATION_NONE)
		return NULL;
	return json_pack("{s:s, s:s, s:s}", "phase", phases[p->phase], "release",
		store_name_for(p->release.sequence, p->release.list).text, "former",
		store_name_for(p->former.sequence, p->former.list).text);
}

static int write_state(const struct store *s, const struct channel_state *n)
{
	json_t *worked = json_array();
	json_t *left = s->worked.left ? json_integer((json_int_t)s->worked.left) : NULL;

	for (size_t i = 0; i < s->worked.count; i++)
		json_array_append_new(worked, json_integer((json_int_t)s->worked.lists[i]));
	int error = message_save(&(struct message){s->channel, .state = *n},
		json_pack("{s:o, s:o*, s:I, s:I, s:I, s:b, s:b, s:o*}", "worked", worked, "left",
			left, "workedOrdinary", (json_int_t)s->worked.ordinary, "refusedRecord",
			(json_int_t)s->refusals.record, "refusedTrial",
			(json_int_t)s->refusals.staged, "hasCommand", s->has_command, "hasLinks",
			s->has_links, "probation", probation_json(&s->probation)),
		s->releases, STATE, true);
	if (error == 0)
		unlinkat(s->releases, REMOVED, 0);
	(void)fsync(s->releases); /* not every file system can sync a folder */
	return error;
}

int store_save(struct store *s, const struct channel_state *n, struct fault *f)
{
	keep_note_ordinary(&s->worked, keep_list_id(n->record.list));
	int error = channel_state_equal(&s->saved, n) ? 0 : write_state(s, n);
	if (error != 0)
		return write_fault(s->path, error, f);
	s->saved = *n;
	return 0;
}

/* Each change of a note changes its phase or its release. */
int store_note(struct store *s, struct probation p, struct fault *f)
{
	const struct probation *old = &s->probation;

	if (p.phase != old->phase || p.release.sequence != old->release.sequence ||
		p.release.list != old->release.list)
		s->is_unsaved = true;
	s->probation = p;
	int error = s->is_unsaved ? write_state(s, &s->saved) : 0;
	s->is_unsaved = error != 0;
	return error != 0 ? write_fault(s->path, error, f) : 0;
}

void store_note_refusals(struct store *s, struct refusals r)
{
	if (r.record == s->refusals.record && r.staged == s->refusals.staged)
		return;
	s->refusals = r;
	(void)write_state(s, &s->saved);
}

void store_save_name(const struct store *s)
{
	char text[ADDR_TEXT_MAX] = "";

	addr_format(&s->name, text);
	if (pwrite(s->lock, text, sizeof(text), 0) > 0)
		(void)fsync(s->lock);
}

int store_switch(struct store *s, const struct store_name *name, const struct store_name *folder,
	struct fault *f)
{
	char target[64];

	if (check_link(s, f) != 0)
		return f->status;
	bool has_alias = strcmp(read_link(s->releases, name->text, "").text, folder->text) == 0;
	if (strcmp(name->text, folder->text) != 0 && !has_alias) {
		unlinkat(s->releases, name->text, 0);
		if (symlinkat(folder->text, s->releases, name->text) != 0)
			return write_fault(s->path, errno, f);
	}
	snprintf(target, sizeof(target), STORE_RELEASES "/%s", name->text);
	unlinkat(s->releases, NEW_CURRENT, 0);
	if (symlinkat(target, s->releases, NEW_CURRENT) != 0)
		return write_fault(s->path, errno, f);
	int due = openat(s->releases, STORE_DUE,
		O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0666);
	if (due < 0)
		return write_fault(s->path, errno, f);
	(void)fsync(due);
	close(due);
	(void)fsync(s->releases);
	if (renameat(s->releases, NEW_CURRENT, s->top, CURRENT) != 0)
		return write_fault(s->path, errno, f);
	(void)fsync(s->top);
	return 0;
}

bool store_is_command_due(const struct store *s)
{
	return !s->leaves_command && faccessat(s->releases, STORE_DUE, F_OK, 0) == 0;
}

void store_command_done(struct store *s)
{
	if (s->leaves_command)
		return;
	keep_note_ordinary(&s->worked, keep_list_id(s->saved.record.list));
	keep_note_success(&s->worked, store_current(s, &(struct store_name){}).list);
	(void)write_state(s, &s->saved);
	unlinkat(s->releases, STORE_DUE, 0);
}

/* ---- Opening ---- */

/* A shared lock on the top folder shows every user that a follower runs, and none can withhold it.
 * The jobs do not inherit this kind of lock. */
static struct flock sign_of_life(short type)
{
	return (struct flock){.l_type = type, .l_whence = SEEK_SET};
}

static int open_folders(struct store *s, const char *path, struct store_use use, struct fault *f)
{
	mode_t mask = umask(0077), mode = 0755 & ~mask;
	struct stat st;

	umask(mask);
	if ((s->top = own_path_open(path, use.has_command, s->path, f)) < 0 ||
		check_link(s, f) != 0)
		return f->status;
	s->is_new = mkdirat(s->top, STORE_RELEASES, 0755) == 0;
	if ((!s->is_new && errno != EEXIST) ||
		(s->releases = beneath_open_folder(s->top, STORE_RELEASES)) < 0 ||
		fstat(s->releases, &st) != 0)
		return write_fault(path, errno, f);
	if (st.st_uid != geteuid())
		return fault_set(f, EXIT_NOT_PERMITTED, "file",
			s->is_new ? OWN_PATH_SQUASHED : "run dht follow as that user",
			"%s/" STORE_RELEASES " belongs to another user", s->path);
	s->lock = openat(s->releases, LOCK, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (s->lock < 0 || flock(s->lock, LOCK_EX | (use.takes_over ? 0 : LOCK_NB)) != 0)
		return errno == EWOULDBLOCK
		               ? fault_set(f, EXIT_FAILED, "busy",
					 "stop that follower, or choose another folder",
					 "%s is in use by another dht follow", s->path)
		               : write_fault(path, errno, f);
	/* An earlier run may have had another umask. A sandbox may refuse the set-group-ID bit. */
	if ((st.st_mode & ACCESSPERMS) != mode &&
		fchmod(s->releases, mode | (st.st_mode & S_ISGID)))
		(void)fchmod(s->releases, mode);
	return use.has_command ? inherited_revoke(s, f) : 0;
}

/* dht 0.5.0 has not noted what has worked. All that it has kept before the current one may have. */
static void guess_worked(struct store *s)
{
	struct store_name *whole, current = store_current(s, &(struct store_name){});

	for (size_t i = store_list(s, STORE_WHOLE, &whole); i-- > 0;)
		if (whole[i].sequence < current.sequence)
			keep_note_success(&s->worked, whole[i].list);
	if (current.sequence != 0 && !store_is_command_due(s))
		keep_note_success(&s->worked, current.list);
	free(whole);
}

static struct course_release read_release(const char *text)
{
	const struct store_name name = parse_start(text);

	return (struct course_release){name.sequence, name.list};
}

static struct probation read_probation(json_t *value)
{
	const char *phase, *release, *former;

	if (json_unpack(value, "{s:s, s:s, s:s}", "phase", &phase, "release", &release, "former",
		    &former) != 0)
		return (struct probation){};
	for (enum probation_phase known = PROBATION_RUNNING; known < PROBATION_PHASES; known++)
		if (strcmp(phase, phases[known]) == 0)
			return (struct probation){
				known, read_release(release), read_release(former)};
	return (struct probation){};
}

static int read_state(struct store *s, struct fault *f)
{
	struct message m;
	json_t *all = NULL;
	int error = message_load(&m, &all, s->releases, STATE);
	const json_t *worked = json_object_get(all, "worked");

	for (size_t i = json_array_size(worked); i-- > 0;)
		keep_note_success(
			&s->worked, (uint64_t)json_integer_value(json_array_get(worked, i)));
	if (!worked)
		guess_worked(s);
	s->worked.left = (uint64_t)json_integer_value(json_object_get(all, "left"));
	s->worked.ordinary = (uint64_t)json_integer_value(json_object_get(all, "workedOrdinary"));
	s->has_command = json_is_true(json_object_get(all, "hasCommand"));
	s->has_links = json_is_true(json_object_get(all, "hasLinks"));
	const struct probation probation = read_probation(json_object_get(all, "probation"));
	const struct refusals refusals = message_read_refusals(all);
	json_decref(all);
	if (error == ENOENT)
		return 0;
	if (error == 0 && strcmp(m.channel.text, s->channel.text) == 0) {
		s->saved = m.state;
		s->probation = probation;
		s->refusals = refusals;
		return 0;
	}
	if (error == 0 && s->takes_over) {
		s->former = m.channel;
		return 0;
	}
	if (error == 0 && has_entry(s->releases, REMOVED))
		return 0;
	if (error == 0) {
		fault_set(f, EXIT_BAD_CONFIG, "otherChannel", NULL, "%s follows %s", s->path,
			m.channel.text);
		fault_hint(f, "to switch channels, first run 'dht follow CHANNEL FOLDER --remove' "
			      "with that channel");
		return f->status;
	}
	fault_set(f, EXIT_BAD_CONFIG, "file", NULL, "cannot read the state file of %s: %s", s->path,
		error == EBADMSG ? "it is damaged" : strerror(error));
	fault_hint(f, "to start from scratch, remove " STORE_RELEASES "/" STATE " in it");
	return f->status;
}

static struct addr read_name(int lock)
{
	char text[ADDR_TEXT_MAX + 1] = "";
	struct addr name;

	if (pread(lock, text, ADDR_TEXT_MAX, 0) <= 0 || addr_parse(text, 0, &name) != 0)
		return (struct addr){};
	return name;
}

struct addr store_noted_name(const char *path)
{
	int top = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int lock = beneath_open_file(top, STORE_RELEASES "/" LOCK, &(struct stat){});
	const struct addr name = read_name(lock);

	close(lock);
	close(top);
	return name;
}

/* Notes the options that a later follower with --once has to know of. */
static void note_use(struct store *s, struct store_use use)
{
	bool has_command = use.is_once ? s->has_command : use.has_command;
	bool has_changed = s->has_command != has_command || s->has_links != use.has_links;
	/* Saving would take back --remove, which alone has let this follower start. */
	bool keeps_removed = use.is_once && !use.has_links;

	s->has_command = has_command;
	s->has_links = use.has_links;
	if (has_changed && !keeps_removed && channel_state_goal(&s->saved)->sequence != 0)
		(void)write_state(s, &s->saved);
}

int store_open(struct store *s, const char *path, const struct channel *c, struct store_use use,
	struct fault *f)
{
	struct flock sign = sign_of_life(F_RDLCK);

	*s = (struct store){.top = -1, .releases = -1, .lock = -1, .channel = *c};
	s->takes_over = use.takes_over;
	s->deletes_whole = use.deletes_whole;
	if (open_folders(s, path, use, f) != 0)
		return own_path_explain(s->path, f);
	if (read_state(s, f) != 0)
		return f->status;
	const struct linked_start start = {
		use.is_once, use.has_links, s->has_links, has_entry(s->releases, REMOVED)};
	if (linked_check_start(start, s->path, f) != 0)
		return f->status;
	note_use(s, use);
	store_settle_marks(s);
	if (use.is_once) {
		s->leaves_command = s->has_command && !use.has_command;
		return 0;
	}
	if (channel_state_goal(&s->saved)->sequence != 0) /* the same channel is followed again */
		unlinkat(s->releases, REMOVED, 0);
	s->name = read_name(s->lock);
	(void)fcntl(s->top, F_SETLK, &sign);
	return 0;
}

/* Any user can give that sign, but only the follower's user can open its lock. Other users have to
 * believe the sign; they could not follow there themselves. */
static bool is_sign_false(int top)
{
	int lock = beneath_open_file(top, STORE_RELEASES "/" LOCK, &(struct stat){});

	if (lock < 0)
		return errno != EACCES;
	bool is_free = flock(lock, LOCK_SH | LOCK_NB) == 0;
	close(lock);
	return is_free;
}

bool store_is_followed(const char *path, const char *channel, bool *has_release)
{
	struct flock sign = sign_of_life(F_WRLCK);
	struct message m;
	int top = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (top < 0)
		return false;
	bool runs = fcntl(top, F_GETLK, &sign) == 0 && sign.l_type != F_UNLCK &&
	            !is_sign_false(top);
	bool is_other = message_load(&m, NULL, top, STORE_RELEASES "/" STATE) == 0 &&
	                !channel_has_name(&m.channel, channel);
	*has_release = read_current(top).sequence != 0 && faccessat(top, CURRENT, F_OK, 0) == 0;
	close(top);
	return runs && !is_other;
}

bool store_exists(const char *path)
{
	int top = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	bool exists = beneath_stat(top, STORE_RELEASES "/" LOCK, &(struct stat){}) == 0 &&
	              (!has_entry(top, CURRENT) || read_current(top).sequence != 0);

	fd_close(top);
	return exists;
}

bool store_has_moved(const struct store *s)
{
	char path[PATH_MAX + sizeof(STORE_RELEASES)];
	struct stat own, named;

	snprintf(path, sizeof(path), "%s/" STORE_RELEASES, s->path);
	int error = fstat(s->releases, &own) == 0 ? 0 : errno;
	/* If the path itself is stale, the whole export is away, and nothing can be opened yet. */
	if (lstat(path, &named) != 0)
		return errno == ENOENT;
	if (error != 0)
		return error == ENOENT || error == ESTALE;
	return own.st_dev != named.st_dev || own.st_ino != named.st_ino;
}

int store_give_up(const char *path, const struct channel *c)
{
	int top = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int releases = beneath_open_folder(top, STORE_RELEASES), error = ENOENT;
	struct message m;

	if (message_load(&m, NULL, releases, STATE) == 0 && strcmp(m.channel.text, c->text) == 0) {
		int mark = openat(releases, REMOVED, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
		error = mark >= 0 && close(mark) == 0 ? 0 : errno;
	}
	close(releases);
	close(top);
	return error;
}

void store_discard(struct store *s)
{
	bool is_busy = s->lock >= 0 && flock(s->lock, LOCK_EX | LOCK_NB) != 0;

	if (!s->is_new || is_busy || has_entry(s->releases, STATE))
		return;
	unlinkat(s->releases, LOCK, 0);
	fd_clear(&s->lock); /* NFS keeps an open file in its folder */
	unlinkat(s->top, STORE_RELEASES, AT_REMOVEDIR);
}

void store_close(struct store *s)
{
	const int fds[] = {s->lock, s->releases, s->top};

	for (size_t i = 0; i < countof(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
}
