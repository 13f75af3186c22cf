/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fuzz target: any bytes as dht.conf.
 *
 * The file is accepted, or refused with faults that each have a text. An accepted file is printed,
 * and reads back as the same settings.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "daemon/conf/conf.h"
#include "daemon/log/log.h"

#include "fuzz.h"

/* libconfig leaks strings when a syntax error follows them. */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
	return "leak:libconfig.so";
}

/* Whether the input names other files. Their contents are not part of the input. */
static bool names_files(const uint8_t *data, size_t size)
{
	return memmem(data, size, "@include", 8) || memmem(data, size, "_file", 5);
}

/* Loads data as a file of its own. Returns its settings as text, or NULL when it was refused. */
static char *load_and_print(const void *data, size_t size, bool *secret)
{
	int fd = memfd_create("dht.conf", MFD_CLOEXEC);
	struct faults faults = {};
	struct conf conf;
	char name[64], *text = NULL;
	size_t len;

	assert(fd >= 0 && write(fd, data, size) == (ssize_t)size);
	snprintf(name, sizeof(name), "/proc/self/fd/%d", fd);
	int err = conf_load(&conf, name, NULL, NULL, &faults);
	close(fd);
	assert((err != 0) == (faults_count(&faults) != 0));
	for (size_t i = 0; i < faults.count; i++)
		assert(faults.v[i].text && faults.v[i].text[0]);
	*secret = conf.password != NULL;
	if (err == 0) {
		FILE *out = open_memstream(&text, &len);
		assert(out && conf_print(&conf, out) == 0);
		fclose(out);
	}
	conf_fini(&conf);
	faults_fini(&faults);
	return text;
}

/* Removes the comments, which say where each setting came from. */
static void cut_comments(char *text)
{
	char *to = text;

	for (const char *p = text; *p;) {
		size_t len = strcspn(p, "\n"), keep = 0;
		for (bool quoted = false; keep < len && (quoted || p[keep] != '#'); keep++)
			quoted ^= p[keep] == '"' && (keep == 0 || p[keep - 1] != '\\');
		memmove(to, p, keep);
		to += keep;
		*to++ = '\n';
		p += len + (p[len] == '\n');
	}
	*to = '\0';
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	bool secret, again;

	log_set_level(LOG_LEVEL_ERROR);
	if (size == 0 || names_files(data, size))
		return 0;
	char *first = load_and_print(data, size, &secret);
	if (first && !secret) {
		char *second = load_and_print(first, strlen(first), &again);
		assert(second);
		cut_comments(first);
		cut_comments(second);
		assert(strcmp(first, second) == 0);
		free(second);
	}
	free(first);
	return 0;
}
