/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/keysave.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clusterkey.h"
#include "base/exitcode.h"
#include "base/secretfile.h"
#include "cli/secret.h"
#include "cli/outfile.h"

/* Whether this path names the same inode for us as for the daemon, which may be in a container. */
static bool is_the_same(const char *file, const char *id)
{
	char own[64];
	struct stat st;

	if (stat(file, &st) != 0)
		return false;
	snprintf(own, sizeof(own), "%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	return strcmp(own, id) == 0;
}

static int write_it(const char *file, const char *text, struct fault *f)
{
	struct outfile out = {};

	if (outfile_open(&out, file, f) != 0)
		return f->status;
	if (outfile_dress(&out, f) != 0) {
		outfile_drop(&out);
		return f->status;
	}
	fputs(text, out.file);
	return outfile_finish(&out, f);
}

/* Refuses a file that others can read or write, because the new file inherits its mode. */
static int check_mode(const char *file, struct fault *f)
{
	struct stat st;

	if (stat(file, &st) != 0 || !S_ISREG(st.st_mode) || secretfile_mode_ok(st.st_mode))
		return 0;
	fault_set(
		f, EXIT_NOT_PERMITTED, "exposedSecret", NULL, "others can read or write %s", file);
	secret_hint_protect(f, file, geteuid() == 0 ? SECRETFILE_SERVICE : NULL);
	return f->status;
}

/* Refuses to overwrite a file with anything but keys in it, such as dht.conf named by mistake. */
static int check_content(const char *file, struct fault *f)
{
	uint8_t key[CLUSTERKEY_LEN];
	bool found, fits = true;
	char *line = NULL;
	size_t room = 0;
	ssize_t len;
	struct stat st;
	FILE *in = stat(file, &st) == 0 && S_ISREG(st.st_mode) ? fopen(file, "re") : NULL;

	if (!in)
		return 0;
	while (fits && (len = getline(&line, &room, in)) >= 0)
		fits = strlen(line) == (size_t)len && !clusterkey_line(line, key, &found);
	free(line);
	fclose(in);
	return fits ? 0
	            : fault_set(f, EXIT_FAILED, "otherContent", "name another file, or remove it",
			      "%s contains something other than keys", file);
}

/* Chooses the key file to write, and checks it. Returns 0, or an exit status with f set. */
static int find_file(
	const json_t *reply, const char *given, char file[static KEYSAVE_FILE_MAX], struct fault *f)
{
	const char *own = reply_text(reply, "file");

	if (!*reply_text(reply, "text"))
		return fault_set(f, EXIT_FAILED, "memory", NULL, "dhtd returned no keys");
	if (given && !*given)
		return fault_set(f, EXIT_USAGE, "usage", "dhtctl keys save FILE",
			"the name of the file is empty");
	snprintf(file, KEYSAVE_FILE_MAX, "%s", given ? given : own);
	if (!*file)
		return fault_set(f, EXIT_FAILED, "noFile",
			"name the file that LoadCredential= reads: dhtctl keys save FILE",
			"the keys came from systemd's credential dht.cluster_key");
	if (!given && !is_the_same(file, reply_text(reply, "fileId")))
		return fault_set(f, EXIT_FAILED, "otherFile",
			"is dhtd in a container? Run dhtctl there, or name the file: dhtctl keys "
			"save FILE",
			"%s is a different file for dhtctl than for dhtd", file);
	if (check_mode(file, f) != 0)
		return f->status;
	return given ? check_content(file, f) : 0;
}

int keysave(struct admin *a, const char *given, char file[static KEYSAVE_FILE_MAX])
{
	json_t *reply = admin_ask(a, CONTROL "GetKeyFile", NULL);
	struct fault *f = &a->console.fault;
	int status;

	if (!reply && f->status == EXIT_NOT_PERMITTED && strcmp(f->code, "notPermitted") == 0)
		fault_hint(f, "only root may read the keys: sudo dhtctl keys save");
	if (!reply)
		return f->status;
	status = find_file(reply, given, file, f);
	if (status == 0)
		status = write_it(file, reply_text(reply, "text"), f);
	json_decref(reply);
	return status;
}
