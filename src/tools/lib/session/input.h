/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * input: collects the hashes that a command works on.
 *
 * They come from the command line, from hashing files (--file, and --dir for all files below a
 * folder), and from standard input. That has a hash on each line, in the formats of checksum tools
 * (list/hashline.h). The sources may be combined.
 *
 * Standard input is streamed: a command reads the lines that are available, at most INPUT_BATCH,
 * processes them, and reads the next batch. So its memory does not grow, and another program can
 * keep the pipe open. A bad line ends the stream, after the lines before it are processed. A
 * regular file is read twice, so that a bad line is found before any hash is used.
 *
 * A file that cannot be read does not stop the others. It is reported on standard error, and the
 * exit status is EXIT_PARTIAL.
 */
#ifndef DHT_SESSION_INPUT_H
#define DHT_SESSION_INPUT_H

#include "client/dht.h"
#include "cli/opts.h"
#include "session/files.h"
#include "list/lines.h"

#define INPUT_HASHES_MAX (1 << 24)
#define INPUT_BATCH      ((size_t)16384)
#define INPUT_BATCH_MAX  (16 * INPUT_BATCH)

struct input_args {
	struct opt_texts files;
	struct opt_texts dirs;
	bool from_stdin;
	bool dirs_apart; /* set by the command: it scans the --dir folders itself */
	bool signs;      /* set by the command: accept -HASH (withdraw it), and skip bad lines */
};

/* The options for a command whose args struct starts with a struct input_args. */
extern const struct opt input_options[];

struct input {
	struct dht_hash *hashes; /* the batch */
	bool *minus;             /* for each hash: whether its line was -HASH */
	char **names;            /* for each hash: its file, or NULL */
	size_t count, capacity;
	size_t batch;        /* the number of hashes at which a batch is full */
	size_t before;       /* hashes in earlier batches */
	size_t named;        /* hashes in the batch that have a file name */
	size_t unreadable;   /* files that could not be read, and lines that were left out */
	bool listed;         /* --stdin or --dir was given, so each output row shows its hash */
	bool signs;          /* accept -HASH lines, and skip bad lines */
	FILE *warnings;      /* where skipped lines are reported: standard error at first */
	struct lines *lines; /* NULL: no more hashes will come */
};

/*
 * Reads the first batch: the operands in argv, the files, and for --stdin the lines that are
 * available on fd. Having no source at all is a usage error. Returns 0, or the exit status of the
 * error in f. The caller has to call input_free() in both cases.
 *
 * In all of these functions a bad line sets f, but the good lines before it stay in the batch.
 */
int input_open(struct input *in, const struct input_args *args, int argc, char **argv, int fd,
	struct fault *f);

/* Replaces the batch by the lines that are available now. Does not block, so the batch may be
 * empty. */
void input_next(struct input *in, struct fault *f);

/* Raises the batch size to INPUT_BATCH_MAX, for a lossy network. Every batch that loses a datagram
 * waits for a timeout, so fewer batches are faster there. */
void input_widen(struct input *in);

/* Blocks until the batch has a hash. Returns false if the input ends first. */
bool input_wait(struct input *in, struct fault *f);

/* Like input_open(), but waits for the end of the input, and puts all hashes in one batch. */
int input_collect(struct input *in, const struct input_args *args, int argc, char **argv, int fd,
	struct fault *f);

/* Adds one hash to the batch. name is its file, which is copied, or NULL. Returns 0, or the exit
 * status of the error in f. */
int input_add(struct input *in, const struct dht_hash *hash, const char *name, struct fault *f);

/* Returns the file name of hash i, or NULL if it has none or the command has only this one file. */
const char *input_name(const struct input *in, size_t i);

/* Hashes the files, with a progress bar. Reports each file that cannot be read on standard error,
 * and returns their number. If no file can be read, it also sets the error f. A single unreadable
 * file is reported only in f. */
size_t input_hash_files(struct files *files, struct fault *f);

/* If there was no hash at all, sets the error f to say which source was empty. Returns 0, or that
 * error's exit status. */
int input_some(const struct input *in, const struct input_args *args, struct fault *f);

void input_free(struct input *in);

/* Returns `status`, except that EXIT_DONE becomes EXIT_PARTIAL if files were left out. */
int input_status(const struct input *in, int status);

#endif
