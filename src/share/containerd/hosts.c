/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/hosts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "client/resolve.h"
#include "conf/named_address.h"
#include "share/containerd/hosts_text.h"
#include "share/containerd/toml.h"
#include "sys/fd.h"
#include "cli/outfile.h"

#define FILE_NAME  "hosts.toml"
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_:[]"
#define UNSEEN     "is a link to a folder that is not visible here"
#define DIR_MAX    (PATH_MAX - 2 * NAME_MAX) /* leaves room for a folder and a file in it */
#define LOCK_MS    10000
#define RETRY_MS   20
#define UNPIN_MS   1000

/* One registry's hosts.toml. */
struct hosts_file {
	char folder[PATH_MAX - NAME_MAX], path[PATH_MAX];
	char *text;  /* as it is; "" if there is no file */
	char *plain; /* without our lines */
	struct hosts_past past;
	struct fault fault;
};

bool hosts_is_registry(const char *text)
{
	const char *port = strrchr(text, ':');
	size_t len = strlen(text);

	if (port && !strchr(port, ']') && (!port[1] || port[1 + strspn(port + 1, "0123456789")]))
		return false;
	return len > 0 && len < NAME_MAX && strspn(text, NAME_CHARS) == len && text[0] != '.';
}

static int cannot(struct fault *f, const char *what, const char *path)
{
	return fault_set(f, fault_file_status(errno), "file", NULL, "cannot %s %s: %s", what, path,
		errno == EINVAL ? "it is no text file" : strerror(errno));
}

static bool is_folder(const char *dir, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static bool is_link(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISLNK(st.st_mode);
}

static void free_names(struct dirent **names, int count)
{
	for (int i = 0; i < count; i++)
		free(names[i]);
	free((void *)names);
}

/* ---- Certificates, in the layout that containerd has from Docker ---- */

static void write_string(FILE *f, const char *text)
{
	fputc('"', f);
	for (; *text; text++)
		if (*text == '"' || *text == '\\' || (unsigned char)*text < ' ' || *text == 0x7f)
			fprintf(f, "\\u%04x", (unsigned)*text);
		else
			fputc(*text, f);
	fputc('"', f);
}

/* NAME.cert goes with NAME.key, or else has the key in it. A link may lead to a file that only
 * containerd can see. */
static void write_pair(FILE *f, const char *folder, const char *cert)
{
	char key[PATH_MAX];
	struct stat st;
	int len = snprintf(
		key, sizeof(key), "%s/%.*s.key", folder, (int)(strrchr(cert, '.') - cert), cert);

	fputc('[', f);
	write_string(f, cert);
	fputs(", ", f);
	write_string(f, len < PATH_MAX && lstat(key, &st) == 0 ? strrchr(key, '/') + 1 : cert);
	fputc(']', f);
}

/* Sets *out to a TOML array of the folder's certificates that match the pattern, or to NULL if it
 * has none. Returns false with errno. */
static bool list_certificates(const char *folder, const char *pattern, char **out)
{
	struct dirent **names = NULL;
	int count = scandir(folder, &names, NULL, alphasort), listed = 0;
	size_t size;
	FILE *f = count >= 0 ? open_memstream(out, &size) : NULL;

	for (int i = 0; f && i < count; i++) {
		const char *name = names[i]->d_name;
		if (fnmatch(pattern, name, 0) != 0 || is_folder(folder, name))
			continue;
		fputs(listed++ ? ", " : "[", f);
		if (strcmp(pattern, "*.cert") == 0)
			write_pair(f, folder, name);
		else
			write_string(f, name);
	}
	free_names(names, count);
	if (!f || ((fputc(']', f) == EOF) | fclose(f)) != 0)
		return false;
	if (listed == 0) {
		free(*out);
		*out = NULL;
	}
	return true;
}

/* ---- One file ---- */

/* Deletes what a process has left that was killed while it wrote (outfile.h). If that was all in
 * the folder, the process had made the folder too. */
static void clear_leftovers(const char *folder)
{
	DIR *dir = opendir(folder);
	bool has_cleared = false;

	for (const struct dirent *e; dir && (e = readdir(dir));)
		if (fnmatch(FILE_NAME ".new-??????", e->d_name, 0) == 0)
			has_cleared |= unlinkat(dirfd(dir), e->d_name, 0) == 0;
	if (dir)
		closedir(dir);
	if (has_cleared)
		rmdir(folder);
}

static bool load(struct hosts_file *h, const char *dir, const char *name, bool for_good)
{
	snprintf(h->folder, sizeof(h->folder), "%s/%s", dir, name);
	snprintf(h->path, sizeof(h->path), "%s/" FILE_NAME, h->folder);
	clear_leftovers(h->folder);
	h->text = toml_read(h->path);
	bool is_missing = !h->text && errno == ENOENT && (for_good || !is_link(h->path));
	if (is_missing)
		h->text = strdup("");
	if (h->text)
		h->plain = hosts_text_remove(h->text, for_good, &h->past);
	if (!h->plain)
		cannot(&h->fault, "read", h->path);
	h->past.no_file |= is_missing;
	return h->plain != NULL;
}

/* A rename would take the file away from its other names. */
static void overwrite(struct hosts_file *h, const char *text)
{
	FILE *f = fopen(h->path, "r+e");
	bool is_written = f && fputs(text, f) != EOF && fflush(f) == 0 &&
	                  ftruncate(fileno(f), (off_t)strlen(text)) == 0;

	if ((f && fclose(f) != 0) || !is_written)
		cannot(&h->fault, "write", h->path);
}

static void store(struct hosts_file *h, const char *text)
{
	struct outfile o;
	struct stat st;

	if (stat(h->path, &st) == 0 && st.st_nlink > 1) {
		overwrite(h, text);
		return;
	}
	if (outfile_open(&o, h->path, &h->fault) != 0)
		return;
	(void)fchmod(fileno(o.file), 0644);
	fputs(text, o.file);
	if (outfile_dress(&o, &h->fault) == 0)
		outfile_finish(&o, &h->fault);
	else
		outfile_drop(&o);
}

/* A pull reads hosts.toml, and then reads it again as the mirror's "ca". It fails if the
 * certificate has gone meanwhile. So that key has to go UNPIN_MS earlier. Returns whether it went.
 */
static bool unpin(struct hosts_file *h)
{
	char *key = h->plain && !strstr(h->plain, HOSTS_TEXT_PIN) ? strstr(h->text, HOSTS_TEXT_PIN)
	                                                          : NULL;

	if (!key)
		return false;
	const char *next = key + strlen(HOSTS_TEXT_PIN);
	next += strspn(next, "\r\n");
	memmove(key, next, strlen(next) + 1);
	store(h, h->text);
	return h->fault.status == 0;
}

static void finish(const struct hosts_job *job, struct hosts_file *h, enum hosts_change change,
	const char *remark)
{
	bool failed = h->fault.status != 0;

	job->report(job->arg, h->path, failed ? HOSTS_FILE_FAILED : change,
		failed ? h->fault.message : remark);
	free(h->text);
	free(h->plain);
}

static void refuse(struct hosts_file *h, const char *why)
{
	fault_set(&h->fault, EXIT_FAILED, "file", NULL, "%s is left as it is: %s", h->path, why);
}

static enum hosts_change add_text(struct hosts_file *h, const struct hosts_wish *wish)
{
	char *text = NULL, why[60];
	unsigned line;

	switch (hosts_text_add(h->plain, wish, &text, &line)) {
	case HOSTS_ADDED: break;
	case HOSTS_PRESENT: return HOSTS_FILE_FOREIGN;
	case HOSTS_BROKEN:
		snprintf(why, sizeof(why), "containerd cannot parse line %u", line);
		refuse(h, why);
		return HOSTS_FILE_FAILED;
	case HOSTS_INLINE:
		refuse(h, "write its hosts as tables, [host.\"URL\"]");
		return HOSTS_FILE_FAILED;
	case HOSTS_NO_MEMORY: refuse(h, "out of memory"); return HOSTS_FILE_FAILED;
	}
	bool is_same = strcmp(text, h->text) == 0;
	if (!wish->certificate && unpin(h))
		poll(NULL, 0, UNPIN_MS);
	if (!is_same)
		store(h, text);
	free(text);
	return is_same ? HOSTS_FILE_UNCHANGED : HOSTS_FILE_ADDED;
}

/* The folders that share a file by links may each have other certificates. */
static enum hosts_change add_with_certificates(struct hosts_file *h, const struct hosts_job *job)
{
	enum hosts_change change = HOSTS_FILE_FAILED;
	char *ca = NULL, *client = NULL;
	bool is_shared = is_link(h->path) && !hosts_text_has_hosts(h->plain);
	bool is_current = hosts_text_has_ours(h->text, job->url) &&
	                  (!job->certificate || (strstr(h->text, job->certificate) &&
							strstr(h->text, HOSTS_TEXT_PIN)));

	if (!list_certificates(h->folder, "*.crt", &ca) ||
		!list_certificates(h->folder, "*.cert", &client))
		cannot(&h->fault, "read", h->folder);
	else if (is_shared && is_current)
		change = HOSTS_FILE_UNCHANGED;
	else if (is_shared && (ca || client))
		refuse(h, "it is a link, and would have to name this folder's certificates");
	else
		change = add_text(
			h, &(struct hosts_wish){job->url, ca, client, h->past, job->certificate});
	free(ca);
	free(client);
	return change;
}

/* Returns how many folders above the file were made for it. */
static unsigned remove_from(const struct hosts_job *job, const char *name)
{
	struct hosts_file h = {};
	char real[PATH_MAX];

	if (load(&h, job->dir, name, true) && strcmp(h.text, h.plain) == 0) {
		free(h.text);
		free(h.plain);
		return 0;
	}
	if (unpin(&h))
		poll(NULL, 0, UNPIN_MS);
	if (h.plain && (!h.past.no_file || *h.plain))
		store(&h, h.plain);
	else if (h.plain && (!realpath(h.path, real) || unlink(real) != 0))
		cannot(&h.fault, "remove", h.path);
	else if (h.plain && h.past.no_folders > 0)
		rmdir(dirname(real));
	finish(job, &h, HOSTS_FILE_REMOVED, NULL);
	return h.past.no_folders;
}

/* made: how many folders have just been made, from job->dir upwards. */
static enum hosts_change add_in_folder(
	const struct hosts_job *job, struct hosts_file *h, unsigned made)
{
	bool is_new = mkdir(h->folder, 0755) == 0;

	if (!is_new && errno != EEXIST) {
		cannot(&h->fault, "make", h->folder);
		return HOSTS_FILE_FAILED;
	}
	if (is_new)
		h->past.no_folders = made + 1;
	enum hosts_change change = add_with_certificates(h, job);
	/* An empty folder would hide _default. */
	if (is_new && h->fault.status != 0)
		rmdir(h->folder);
	return change;
}

static void add_to(const struct hosts_job *job, const char *name, unsigned made, const char *remark)
{
	enum hosts_change change = HOSTS_FILE_FAILED;
	struct hosts_file h = {};
	char hidden[PATH_MAX];

	if (!load(&h, job->dir, name, false)) {
		finish(job, &h, change, NULL);
		return;
	}
	bool is_missing = !is_folder(job->dir, name), is_ours = h.past.no_folders > 0 && !*h.plain;
	if (is_missing && is_link(h.folder))
		fault_set(&h.fault, EXIT_FAILED, "file", NULL, "%s " UNSEEN, h.folder);
	else if ((is_missing || is_ours) && config_check_hides(job->config, name, hidden))
		fault_set(&h.fault, EXIT_FAILED, "file", NULL,
			"%s would hide the settings and certificates in %s: copy that folder to "
			"%s, "
			"or name other registries",
			h.folder, hidden, job->dir);
	else
		change = add_in_folder(job, &h, made);
	if (is_ours && h.fault.status != 0 && change == HOSTS_FILE_FAILED)
		(void)remove_from(job, name);
	finish(job, &h, change, remark);
}

/* ---- The folder ---- */

/* Makes a folder with its parents, and returns how many were missing. */
static unsigned make_folders(const char *dir)
{
	char path[PATH_MAX];
	unsigned made = 0;

	for (size_t len = 1; len <= strlen(dir); len++) {
		snprintf(path, sizeof(path), "%.*s", (int)len, dir);
		if (dir[len] != '/' && dir[len] != '\0')
			continue;
		if (mkdir(path, 0755) == 0)
			made++;
		else if (errno != EEXIST)
			break;
	}
	return made;
}

/* Returns a descriptor that holds the folder's lock, or -1 with errno. Any user can take that lock,
 * and dht holds it only for a moment. So after LOCK_MS the work goes on without it. */
static int lock_folder(const char *dir)
{
	errno = ENAMETOOLONG;
	int fd = strlen(dir) < DIR_MAX ? open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

	for (int waited_ms = 0; fd >= 0 && waited_ms < LOCK_MS; waited_ms += RETRY_MS) {
		if (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
			break;
		poll(NULL, 0, RETRY_MS);
	}
	return fd;
}

/* A link that leads nowhere may lead to a folder for containerd. */
static bool is_registry_folder(const char *dir, const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	return name[0] != '.' &&
	       (is_folder(dir, name) || (is_link(path) && access(path, F_OK) != 0));
}

/* Whether _default has settings other than ours. */
static bool default_is_in_use(const char *dir)
{
	struct hosts_file h = {};
	char *ca = NULL, *client = NULL;
	bool in_use = !load(&h, dir, HOSTS_DEFAULT, false) || *h.plain ||
	              (list_certificates(h.folder, "*.crt", &ca) && ca) ||
	              (list_certificates(h.folder, "*.cert", &client) && client);

	free(ca);
	free(client);
	free(h.text);
	free(h.plain);
	return in_use;
}

/* Adds the mirror to the folder that containerd reads for this registry. */
static void add_registry(const struct hosts_job *job, const char *registry, unsigned made)
{
	const char *colon = strrchr(registry, ':');
	char other[NAME_MAX + 2], remark[NAME_MAX + 100];

	snprintf(other, sizeof(other), "%.*s_%s_", colon ? (int)(colon - registry) : 0, registry,
		colon ? colon + 1 : "");
	snprintf(remark, sizeof(remark),
		"for all registries: a folder for %s would hide the settings here", registry);
	if (colon && is_registry_folder(job->dir, other))
		add_to(job, other, made, NULL);
	else if (is_registry_folder(job->dir, registry) || !default_is_in_use(job->dir))
		add_to(job, registry, made, NULL);
	else
		add_to(job, HOSTS_DEFAULT, made, remark);
}

int hosts_add(const struct hosts_job *job, struct fault *f)
{
	struct dirent **names = NULL;
	unsigned made = make_folders(job->dir);
	int error = errno, lock = lock_folder(job->dir);
	int count = lock >= 0 ? scandir(job->dir, &names, NULL, alphasort) : -1;

	if (count < 0 && errno == ENOENT && is_link(job->dir)) {
		fault_set(f, EXIT_FAILED, "file", NULL, "%s " UNSEEN, job->dir);
	} else if (count < 0) {
		errno = errno == ENOENT ? error : errno;
		cannot(f, "use", job->dir);
	} else if (job->count == 0) {
		add_to(job, HOSTS_DEFAULT, made, NULL);
	}
	for (int i = 0; job->count == 0 && i < count; i++)
		if (is_registry_folder(job->dir, names[i]->d_name) &&
			strcmp(names[i]->d_name, HOSTS_DEFAULT) != 0)
			add_to(job, names[i]->d_name, made, NULL);
	for (size_t i = 0; count >= 0 && i < job->count; i++)
		add_registry(job, job->registries[i], made);
	free_names(names, count);
	fd_close(lock);
	return f->status;
}

/* Unpins all files at once, so that there is one pause, and not one for each file. */
static void unpin_all(const char *dir, struct dirent **names, int count)
{
	bool has_unpinned = false;

	for (int i = 0; i < count; i++) {
		struct hosts_file h = {};
		if (is_registry_folder(dir, names[i]->d_name) &&
			load(&h, dir, names[i]->d_name, true))
			has_unpinned |= unpin(&h);
		free(h.text);
		free(h.plain);
	}
	if (has_unpinned)
		poll(NULL, 0, UNPIN_MS);
}

int hosts_remove(const struct hosts_job *job, struct fault *f)
{
	struct dirent **names = NULL;
	char path[PATH_MAX];
	unsigned made = 0;
	int lock = lock_folder(job->dir);
	int count = lock >= 0 ? scandir(job->dir, &names, NULL, alphasort) : -1;

	if (count < 0 && errno != ENOENT)
		cannot(f, "use", job->dir);
	unpin_all(job->dir, names, count);
	for (int i = 0; i < count; i++) {
		const char *name = names[i]->d_name;
		unsigned folders = is_registry_folder(job->dir, name) ? remove_from(job, name) : 0;
		made = folders > made ? folders : made;
	}
	if (made > 1 && realpath(job->dir, path))
		for (char *at = path; made > 1 && rmdir(at) == 0; made--)
			at = dirname(at);
	free_names(names, count);
	fd_close(lock);
	return f->status;
}

bool hosts_is_this_machine(const char *host)
{
	struct resolved found[8];
	int count = resolve_servers(host, found, countof(found));
	bool is_own = false;

	for (int i = 0; i < count && !is_own; i++) {
		struct ip ip = found[i].addr.ip;
		struct ip own = named_address_in(&(struct prefix){ip, 8 * sizeof(ip.b)}, 0);
		is_own = ip_is_loopback(&ip) || !ip_is_dummy(&own);
	}
	return is_own;
}

bool hosts_visit(
	const char *dir, void (*visit)(void *arg, const char *path, const char *text), void *arg)
{
	struct dirent **names = NULL;
	char path[PATH_MAX];
	int count = scandir(dir, &names, NULL, alphasort);
	bool may_read = count >= 0 || errno != EACCES;

	for (int i = 0; i < count; i++) {
		if (!is_registry_folder(dir, names[i]->d_name))
			continue;
		snprintf(path, sizeof(path), "%s/%s/" FILE_NAME, dir, names[i]->d_name);
		char *text = toml_read(path);
		may_read &= text || errno != EACCES;
		if (text)
			visit(arg, path, text);
		free(text);
	}
	free_names(names, count);
	return may_read;
}
