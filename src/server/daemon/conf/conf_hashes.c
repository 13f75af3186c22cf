/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf.h"

#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/hex.h"
#include "conf/textfile.h"
#include "wire/hash.h"
#include "wire/tracker.h"

#define HASH_FILE_MAX (1u << 30) /* bytes */
#define V2_HASH_LEN   32

/* Adds the hash at the start of the line. Returns 0, DHT_EMALFORMED if there is none, or
 * DHT_ENOMEM. */
static int add_line(struct hashset *set, const char *line)
{
	size_t digits = strspn(line, "0123456789abcdefABCDEF");
	uint8_t hash[HASH_MAX];
	int len = hex_decode(line, digits, hash, sizeof(hash));

	/* A short hash must end at whitespace, or "2024-05-01" and "deadline" would count as
	 * hashes. strchr() also matches the NUL. */
	if (len <= 0 || (len < TRACKER_HASH_LEN && !strchr(" \t\r\n", line[digits])))
		return DHT_EMALFORMED;
	int err = hashset_add(set, (struct span){hash, (size_t)len});
	if (!err && len == V2_HASH_LEN)
		err = hashset_add(set, (struct span){hash, TRACKER_HASH_LEN});
	return err;
}

static int add_lines(struct hashset *set, const char *text, const char *file, const char *setting,
	struct faults *f)
{
	size_t number = 0, skipped = 0, first_skipped = 0;

	for (const char *line = text; *line; line += *line == '\n') {
		line += strspn(line, " \t\r");
		number++;
		int err = strchr("#\n", *line) ? 0 : add_line(set, line);
		if (err == DHT_ENOMEM)
			return err;
		if (err && skipped++ == 0)
			first_skipped = number;
		line = strchrnul(line, '\n');
	}
	if (skipped)
		faults_note(f,
			"%s: %s:%zu does not begin with a hash and is skipped (%zu such line%s in "
			"all)",
			setting, file, first_skipped, skipped, skipped == 1 ? "" : "s");
	return 0;
}

struct hashset *conf_read_hashes(
	const char *file, struct place at, const char *setting, struct faults *f)
{
	char why[READABLE_TEXT_MAX];
	struct textfile t;

	if (!textfile_read(&t, file, HASH_FILE_MAX, why)) {
		faults_add(f, at, setting, "cannot read %s: %s", file, why);
		return NULL;
	}
	struct hashset *set = hashset_new();
	if (!set || add_lines(set, t.text, file, setting, f) != 0) {
		faults_add(f, at, setting, "%s", err_text(DHT_ENOMEM));
		hashset_free(set);
		set = NULL;
	}
	free(t.text);
	return set;
}
