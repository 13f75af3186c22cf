/* SPDX-License-Identifier: BSD-2-Clause */
/* dht index: writes a checksum list of a folder. The hash of that list then identifies the whole
 * folder. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/sha256.h"
#include "tools/dht/commands.h"
#include "tools/dht/input.h"
#include "tools/dht/session.h"
#include "tools/dht/sums.h"
#include "sys/replace.h"

struct index {
	struct console *console;
	const char *folder;
	size_t folder_len; /* length of `folder` without trailing slashes */
	struct sums sums;
	struct files files; /* the regular files in `sums`, in the same order */
	size_t left_out;
	uint64_t bytes;
};

static int unreadable(const struct index *x, const char *path, int error)
{
	return fault_set(&x->console->fault, EXIT_FAILED, "unreadable", NULL,
		"%s cannot be read: %s", path, strerror(error));
}

/* ---- Collecting ---- */

static int leave_out(struct index *x, const FTSENT *e, const char *why)
{
	console_warn(x->console, "%s is left out: %s", e->fts_path, why);
	x->left_out++;
	return 0;
}

static int take_link(struct index *x, const FTSENT *e, struct sums_entry *entry)
{
	char target[PATH_MAX];
	ssize_t len = readlink(e->fts_path, target, sizeof(target) - 1);

	if (len < 0)
		return unreadable(x, e->fts_path, errno);
	target[len] = '\0';
	if (!sums_stays_inside(entry->name, target))
		return leave_out(x, e, "the link is absolute, or may lead out of the folder");
	struct sums_entry link = {.name = entry->name, .target = target, .kind = SUMS_LINK};
	return sums_add(&x->sums, &link, &x->console->fault);
}

static int take_file(struct index *x, const FTSENT *e, struct sums_entry *entry)
{
	struct fault *f = &x->console->fault;

	entry->kind = e->fts_statp->st_mode & S_IXUSR ? SUMS_EXECUTABLE : SUMS_FILE;
	entry->size = (uint64_t)e->fts_statp->st_size;
	x->bytes += entry->size;
	if (files_add(&x->files, e->fts_path, f) != 0)
		return f->status;
	x->files.items[x->files.count - 1].walked = true;
	return sums_add(&x->sums, entry, f);
}

/* Adds one entry to the list. name is relative to the indexed folder. A folder is listed only if
 * nothing in it is. Returns 0, or the exit status of the error. */
static int take_found(struct index *x, FTSENT *e, char *name)
{
	struct sums_entry entry = {.name = name, .kind = SUMS_FOLDER};

	if (e->fts_info != FTS_D && e->fts_info != FTS_DP &&
		(sums_is_part(name) || strcmp(name, SUMS_NAME) == 0))
		return 0;
	switch (e->fts_info) {
	case FTS_D: e->fts_number = (long)x->sums.count; return 0;
	case FTS_DP:
		return (size_t)e->fts_number == x->sums.count
		               ? sums_add(&x->sums, &entry, &x->console->fault)
		               : 0;
	case FTS_F: return take_file(x, e, &entry);
	case FTS_SL:
	case FTS_SLNONE: return take_link(x, e, &entry);
	case FTS_DNR:
	case FTS_ERR:
	case FTS_NS: return unreadable(x, e->fts_path, e->fts_errno);
	default: return leave_out(x, e, "it is not a file, folder or link");
	}
}

static int visit_entry(void *index, FTSENT *e)
{
	struct index *x = index;
	char *name = e->fts_path + x->folder_len;

	if (e->fts_level > FTS_ROOTLEVEL)
		return take_found(x, e, name + (*name == '/'));
	if (e->fts_info == FTS_D || e->fts_info == FTS_DP)
		return 0;
	return unreadable(x, x->folder, e->fts_errno ? e->fts_errno : ENOTDIR);
}

static int collect(struct index *x)
{
	char root[PATH_MAX];
	size_t len = strlen(x->folder);

	while (len > 1 && x->folder[len - 1] == '/')
		len--;
	snprintf(root, sizeof(root), "%.*s", (int)len, x->folder);
	x->folder_len = len;
	int error = len < sizeof(root) ? files_visit(root, visit_entry, x) : ENAMETOOLONG;
	return error != 0 ? unreadable(x, x->folder, error) : x->console->fault.status;
}

/* Hashes the files. One unreadable file fails the command, because a list without it would be taken
 * for the whole folder. */
static int hash_all(struct index *x)
{
	const struct file *file = x->files.items;

	if (x->files.count > 0 && input_hash_files(&x->files, &x->console->fault) > 0)
		return fault_set(&x->console->fault, EXIT_FAILED, "unreadable", NULL,
			"no list is written, because files cannot be read");
	for (size_t i = 0; i < x->sums.count; i++)
		if (sums_is_file(&x->sums.entries[i]))
			memcpy(x->sums.entries[i].sha256, (file++)->hash.bytes, 32);
	return 0;
}

/* ---- Writing ---- */

/* Replaces the folder's SHA256SUMS atomically. Returns 0, or an errno. */
static int replace_list(int folder, const char *text, size_t len, const struct dht_hash *hash)
{
	char part[HASH_TEXT_MAX + sizeof(".index.part")];
	struct replace r = {.folder = folder, .name = SUMS_NAME, .temp = part, .sync = true};

	dht_hash_format(hash, part);
	strcat(part, ".index.part");
	replace_open(&r, 0666);
	if (replace_stream(&r))
		(void)fwrite(text, 1, len, r.file);
	return replace_finish(&r);
}

static int save(const struct index *x, struct dht_hash *hash)
{
	struct fault *f = &x->console->fault;
	struct sha256_ctx state;
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	int folder = open(x->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int error = folder < 0 ? errno : 0;

	if (out)
		sums_write(&x->sums, out);
	if (!out || (ferror(out) | fclose(out)))
		error = ENOMEM;
	if (error == 0 && len > SUMS_BYTES_MAX)
		error = EFBIG;
	if (error == 0) {
		sha256_init(&state);
		sha256_update(&state, len, (const uint8_t *)text);
		sha256_result(&state, hash->bytes);
		error = replace_list(folder, text, len, hash);
	}
	if (error != 0)
		fault_set(f, fault_file_status(error), "file", NULL,
			"cannot write %s/" SUMS_NAME ": %s", x->folder, strerror(error));
	if (folder >= 0)
		close(folder);
	free(text);
	return f->status;
}

static int show_hash(const struct index *x, const struct dht_hash *hash)
{
	int status = x->left_out > 0 ? EXIT_PARTIAL : EXIT_DONE;
	char text[HASH_TEXT_MAX];

	dht_hash_format(hash, text);
	if (!console_json(x->console))
		console_line(x->console, "%s", text);
	return render_document(x->console,
		json_pack("{s:s, s:I, s:I, s:I}", "hash", text, "files", (json_int_t)x->files.count,
			"bytes", (json_int_t)x->bytes, "leftOut", (json_int_t)x->left_out),
		status);
}

static int index_run(const struct invocation *v)
{
	struct session *s = v->context;
	struct index x = {.console = &s->console};
	struct dht_hash hash = {.len = 32};

	if (v->argc == 0)
		return fault_set(
			&s->console.fault, EXIT_USAGE, "usage", NULL, "no folder is given");
	x.folder = v->argv[0];
	int status = collect(&x);
	if (status == 0)
		status = hash_all(&x);
	if (status == 0) {
		sums_sort(&x.sums);
		status = save(&x, &hash);
	}
	if (status == 0)
		status = show_hash(&x, &hash);
	files_free(&x.files);
	sums_free(&x.sums);
	return status;
}

const struct subcommand cmd_index = {
	.name = "index",
	.operands = "FOLDER",
	.operands_max = 1,
	.summary = "write a folder's checksum list, print its hash",
	.notes = "It writes FOLDER/" SUMS_NAME
		 ", and prints the hash that dht fetch --list takes.\n"
		 "Exit status: 7 if a link to the outside or a special file is left out.",
	.example = "dht index /srv/models/llama",
	.run = index_run,
};
