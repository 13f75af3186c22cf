/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/secret.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/err.h"
#include "base/secretfile.h"
#include "conf/textfile.h"

bool secret_is_hash(const char *password)
{
	return strncmp(password, "$argon2", 7) == 0;
}

bool secret_is_kept(const char *file, mode_t mode, bool read_only_mount, struct faults *f)
{
	enum secretfile_care care = secretfile_care(mode, read_only_mount);

	if (care == SECRETFILE_SHOWN)
		faults_note(f,
			"%s has mode %04o: everybody who can read this mount can read the secret",
			file, (unsigned)(mode & 07777));
	return care != SECRETFILE_OPEN;
}

void secret_free(char *text)
{
	if (text)
		sodium_memzero(text, strlen(text));
	free(text);
}

int secret_read(
	const char *file, struct place at, const char *setting, char **text, struct faults *f)
{
	char why[READABLE_TEXT_MAX];
	struct textfile read;

	*text = NULL;
	if (!textfile_read(&read, file, TEXTFILE_MAX, why)) {
		faults_add(f, at, setting, "cannot open %s: %s", file, why);
		return DHT_ESYSTEM;
	}
	if (!S_ISREG(read.mode)) {
		faults_add(f, at, setting, "%s is not a regular file", file);
	} else if (!secret_is_kept(file, read.mode, read.read_only_mount, f)) {
		readable_protect(why, SECRET_FIX_MAX, file);
		faults_add(f, at, setting,
			"%s has mode %04o: others must not be able to read or change it: %s", file,
			(unsigned)(read.mode & 07777), why);
	} else {
		*text = read.text;
		return 0;
	}
	secret_free(read.text);
	return DHT_ESYSTEM;
}

int secret_read_lines(const char *file, struct place at, const char *setting,
	const char *(*take)(const char *line, void *user), void *user, struct faults *f)
{
	struct place here = {.file = file};
	char *text, *line;
	int err = secret_read(file, at, setting, &text, f);

	if (err)
		return err;
	size_t size = strlen(text);
	for (char *rest = text; (line = strsep(&rest, "\n"));) {
		here.line++;
		const char *wrong = take(line, user);
		if (!wrong)
			continue;
		faults_add(f, here, setting, "%s", wrong);
		err = DHT_EMALFORMED;
	}
	/* Wipe by size, because strsep() has put a NUL after each line. */
	sodium_memzero(text, size);
	free(text);
	return err;
}
