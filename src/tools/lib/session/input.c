/* SPDX-License-Identifier: BSD-2-Clause */
#include "session/input.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/bom.h"
#include "base/exitcode.h"
#include "cli/bad_hash.h"
#include "cli/terminal.h"
#include "cli/text.h"
#include "cli/waiting.h"
#include "list/hashline.h"

#define HASH_HINT  "hexadecimal of 1 to 64 bytes, sha256:..., or a magnet link"
#define LINK_MAX   4         /* a hybrid torrent's link has two hashes */
#define PIPE_BYTES (1 << 20) /* the pipe is enlarged to hold a whole batch of lines */

const struct opt input_options[] = {
	{"file", 'f', OPT_TEXTS, "F", "use the SHA-256 of this file",
		offsetof(struct input_args, files), 0, 0, NULL},
	{"dir", 'd', OPT_TEXTS, "D", "use the SHA-256 of each file below this folder",
		offsetof(struct input_args, dirs), 0, 0, NULL},
	{"stdin", 0, OPT_FLAG, NULL, "read a hash from each line of standard input",
		offsetof(struct input_args, from_stdin), 0, 0, NULL},
	{},
};

static bool grow_batch(struct input *in)
{
	size_t capacity = in->capacity > 0 ? in->capacity * 2 : 64;
	struct dht_hash *hashes = reallocarray(in->hashes, capacity, sizeof(*hashes));
	bool *minus = reallocarray(in->minus, capacity, sizeof(*minus));
	char **names = reallocarray(in->names, capacity, sizeof(*names));

	in->hashes = hashes ? hashes : in->hashes;
	in->minus = minus ? minus : in->minus;
	in->names = names ? names : in->names;
	if (hashes && minus && names)
		in->capacity = capacity;
	return in->capacity == capacity;
}

int input_add(struct input *in, const struct dht_hash *hash, const char *name, struct fault *f)
{
	char *copy = NULL;

	if (in->count == INPUT_HASHES_MAX)
		return fault_set(f, EXIT_FAILED, "tooMany", "split them over several commands",
			"more than %d hashes", INPUT_HASHES_MAX);
	if ((in->count == in->capacity && !grow_batch(in)) || (name && !(copy = strdup(name))))
		return fault_set(
			f, EXIT_FAILED, "memory", NULL, "out of memory for %zu hashes", in->count);
	in->hashes[in->count] = *hash;
	in->minus[in->count] = false;
	in->names[in->count++] = copy;
	in->named += copy != NULL;
	return 0;
}

const char *input_name(const struct input *in, size_t i)
{
	return in->listed || in->count > 1 ? in->names[i] : NULL;
}

static int append_all(struct input *in, const struct dht_hash *hashes, int n, struct fault *f)
{
	for (int i = 0; i < n && i < LINK_MAX; i++)
		if (input_add(in, &hashes[i], NULL, f) != 0)
			return f->status;
	return 0;
}

/* Sets the error for an operand that is not a hash, with a guess at what the user meant. */
static int operand_fault(const char *operand, struct fault *f)
{
	struct stat st;
	struct addr a;

	bad_hash_fault(operand, HASH_HINT, f);
	if (stat(operand, &st) == 0)
		fault_hint(f, "%s",
			S_ISDIR(st.st_mode) ? "it is a folder: --dir takes the hashes of its files"
					    : "it is a file: --file takes its hash");
	else if (addr_parse(operand, DHT_PORT, &a) == 0)
		fault_hint(f,
			"it is an address: put and drop take a provider's address with --ip and "
			"--port, and -S names a server");
	else if (strcmp(operand, "-") == 0)
		fault_hint(f, "--stdin reads hashes from standard input");
	return f->status;
}

static int add_operands(struct input *in, int argc, char **argv, struct fault *f)
{
	struct dht_hash hashes[LINK_MAX];

	for (int i = 0; i < argc; i++) {
		int n = dht_hash_parse_all(argv[i], hashes, LINK_MAX);
		if (n < 1)
			return operand_fault(argv[i], f);
		if (append_all(in, hashes, n, f) != 0)
			return f->status;
	}
	return 0;
}

/* ---- Files ---- */

static size_t tell_unreadable(struct files *files)
{
	size_t bad = 0;

	for (size_t i = 0; i < files->count; i++) {
		if (files->items[i].error == 0)
			continue;
		bad++;
		text_clean(files->items[i].path, true);
		fprintf(stderr, "dht: %s cannot be read: %s\n", files->items[i].path,
			strerror(files->items[i].error));
	}
	return bad;
}

static void hash_files(struct files *files)
{
	struct progress progress;

	progress_start(&progress, "hashing");
	for (size_t i = 0; i < files->count && !progress.waiting; i++) {
		progress.waiting = strcmp(files->items[i].path, "-") == 0;
		if (progress.waiting)
			waiting_for_input(STDIN_FILENO, "what is to be hashed");
	}
	files_hash(files, progress.file ? progress_bytes : NULL, &progress);
	progress_end(&progress);
}

size_t input_hash_files(struct files *files, struct fault *f)
{
	size_t bad;

	hash_files(files);
	if (files->count == 1 && files->items[0].error != 0) {
		fault_set(f, EXIT_FAILED, "unreadable", NULL, "%s cannot be read: %s",
			files->items[0].path, strerror(files->items[0].error));
		return 1;
	}
	bad = tell_unreadable(files);
	if (bad > 0 && bad == files->count)
		fault_set(f, EXIT_FAILED, "unreadable", NULL, "no file could be read");
	return bad;
}

/* Hashes the files, and adds them to the batch. more: hashes come from other sources too, so the
 * command does not fail if none of these files can be read. */
static int add_hashed(struct input *in, struct files *files, bool more, struct fault *f)
{
	if (more)
		hash_files(files);
	in->unreadable = more ? tell_unreadable(files) : input_hash_files(files, f);
	for (size_t i = 0; i < files->count && f->status == 0; i++)
		if (files->items[i].error == 0 &&
			input_add(in, &files->items[i].hash, files->items[i].path, f) != 0)
			return f->status;
	return 0;
}

static int add_files(struct input *in, const struct input_args *args, struct fault *f)
{
	struct files files = {};

	for (size_t i = 0; i < args->files.count; i++)
		if (files_add(&files, args->files.items[i], f) != 0)
			goto out;
	for (size_t i = 0; i < args->dirs.count && !args->dirs_apart; i++)
		if (files_walk(&files, args->dirs.items[i], f) != 0)
			goto out;
	add_hashed(in, &files, args->dirs_apart || args->from_stdin || in->count > 0, f);
out:
	files_free(&files);
	return f->status;
}

/* ---- Lines ---- */

/* The hashes of one line. */
struct line {
	struct dht_hash hashes[LINK_MAX];
	int count;
	bool minus;
};

static void parse_line(
	const struct input *in, char *text, size_t len, struct line *out, struct fault *f)
{
	size_t number = in->lines->number;
	int mark = number == 1 ? bom_len(text, len) : 0;

	if (mark < 0) {
		fault_set(f, EXIT_USAGE, "notAHash", "save it as UTF-8",
			"standard input is UTF-16 text");
		return;
	}
	text += mark;
	bool minus = text[0] == '-' && isalnum((unsigned char)text[1]);
	out->minus = minus && in->signs;
	out->count = hashline_read(text + out->minus, out->hashes, LINK_MAX);
	if (out->count >= 0)
		return;
	fault_set(f, EXIT_USAGE, "notAHash", HASH_HINT,
		"standard input, line %zu: '%.200s' is not a hash", number, text);
	if (minus && !in->signs)
		fault_hint(f, "-HASH withdraws only in put --keep, without --base");
	else
		bad_hash_explain(text + out->minus, f);
}

/* Reads and parses one line. For a bad line it sets the error f, and returns LINES_LINE with
 * out->count below 0. */
static enum lines_result read_line(const struct input *in, struct line *out, struct fault *f)
{
	char *text;
	size_t len;
	enum lines_result result = lines_next(in->lines, &text, &len);

	out->count = -1;
	out->minus = false;
	if (result == LINES_LINE)
		parse_line(in, text, len, out, f);
	else if (result == LINES_TOO_LONG)
		fault_set(f, EXIT_USAGE, "notAHash", HASH_HINT,
			"standard input, line %zu is too long", in->lines->number);
	else if (result == LINES_ERROR)
		fault_set(f, EXIT_FAILED, "system", NULL, "standard input: %s", strerror(errno));
	return result == LINES_TOO_LONG ? LINES_LINE : result;
}

/* Validates all lines of a regular file, and then seeks back. Returns 0, or the exit status for the
 * first bad line. */
static int check_file(struct input *in, int fd, struct fault *f)
{
	off_t start = lseek(fd, 0, SEEK_CUR);
	enum lines_result result = LINES_LINE;
	struct line line;

	while (f->status == 0 && result != LINES_END)
		result = read_line(in, &line, f);
	if (f->status == 0 && lseek(fd, start, SEEK_SET) < 0)
		fault_set(f, EXIT_FAILED, "system", NULL, "standard input: %s", strerror(errno));
	lines_init(in->lines, fd);
	return f->status;
}

/* Adds the lines that can be read without blocking, until the batch has `most` hashes. */
static void add_lines(struct input *in, size_t most, struct fault *f)
{
	enum lines_result result = LINES_LINE;
	struct line line;

	while (f->status == 0 && in->count < most &&
		(result = read_line(in, &line, f)) == LINES_LINE) {
		size_t first = in->count;
		/* With --keep, skip a bad line with a warning: exiting would stop the renewal of
		 * all earlier hashes. */
		if (line.count < 0 && in->signs && in->before + in->count > 0) {
			fprintf(in->warnings, "dht: %s: the line is left out\n", f->message);
			*f = (struct fault){};
			in->unreadable++;
			/* Standard error may block, so leave the rest until the caller has given
			 * us a stream that does not. */
			if (in->warnings == stderr)
				break;
		}
		append_all(in, line.hashes, line.count, f);
		for (size_t i = first; i < in->count; i++)
			in->minus[i] = line.minus;
	}
	if (f->status != 0 || result == LINES_END) {
		free(in->lines);
		in->lines = NULL;
	}
}

static int open_lines(struct input *in, int fd, struct fault *f)
{
	struct stat st;

	in->lines = malloc(sizeof(*in->lines));
	if (!in->lines)
		return fault_no_memory(f);
	lines_init(in->lines, fd);
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && check_file(in, fd, f) != 0)
		return f->status;
	(void)fcntl(fd, F_SETPIPE_SZ, PIPE_BYTES);
	add_lines(in, in->batch, f);
	return in->count > 0 ? 0 : f->status;
}

int input_open(struct input *in, const struct input_args *args, int argc, char **argv, int fd,
	struct fault *f)
{
	*in = (struct input){
		.batch = INPUT_BATCH,
		.listed = args->from_stdin || args->dirs.count > 0,
		.signs = args->signs,
		.warnings = stderr,
	};
	if (argc == 0 && args->files.count == 0 && args->dirs.count == 0 && !args->from_stdin)
		return fault_set(f, EXIT_USAGE, "usage", "give a hash, --file, --dir or --stdin",
			"no hash is given");
	if (add_operands(in, argc, argv, f) != 0 || add_files(in, args, f) != 0)
		return f->status;
	return args->from_stdin ? open_lines(in, fd, f) : 0;
}

static void clear_batch(struct input *in)
{
	for (size_t i = 0; i < in->count && in->named > 0; i++)
		free(in->names[i]);
	in->before += in->count;
	in->count = in->named = 0;
}

void input_next(struct input *in, struct fault *f)
{
	clear_batch(in);
	if (in->lines)
		add_lines(in, in->batch, f);
}

void input_widen(struct input *in)
{
	in->batch = INPUT_BATCH_MAX;
}

static void wait_for_lines(struct input *in, size_t most, struct fault *f)
{
	struct pollfd p = {.fd = in->lines->fd, .events = POLLIN};

	waiting_for_input(p.fd, "hashes");
	(void)poll(&p, 1, -1);
	waiting_end();
	add_lines(in, most, f);
}

bool input_wait(struct input *in, struct fault *f)
{
	while (in->count == 0 && in->lines)
		wait_for_lines(in, in->batch, f);
	return in->count > 0;
}

int input_collect(struct input *in, const struct input_args *args, int argc, char **argv, int fd,
	struct fault *f)
{
	input_open(in, args, argc, argv, fd, f);
	while (f->status == 0 && in->lines)
		wait_for_lines(in, SIZE_MAX, f);
	return f->status;
}

int input_some(const struct input *in, const struct input_args *args, struct fault *f)
{
	if (in->before + in->count > 0)
		return 0;
	if (args->from_stdin)
		return fault_set(
			f, EXIT_NOT_FOUND, "noHash", NULL, "there is no hash on standard input");
	if (args->dirs.count > 1)
		return fault_set(f, EXIT_NOT_FOUND, "noHash", NULL,
			"there is no file in any of the %zu folders", args->dirs.count);
	assert(args->dirs.count == 1);
	return fault_set(
		f, EXIT_NOT_FOUND, "noHash", NULL, "there is no file in %s", args->dirs.items[0]);
}

void input_free(struct input *in)
{
	clear_batch(in);
	free(in->hashes);
	free(in->minus);
	free(in->names);
	free(in->lines);
	*in = (struct input){};
}

int input_status(const struct input *in, int status)
{
	return status == EXIT_DONE && in->unreadable > 0 ? EXIT_PARTIAL : status;
}
