/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/clusterkey.h"
#include "base/err.h"
#include "base/hex.h"
#include "conf/secret.h"
#include "sys/replace.h"

#define DAY_MAX 32

/* ---- The text ---- */

/* The end of a line, after its '\n'. */
static const char *end_of(const char *line)
{
	const char *end = strchr(line, '\n');

	return end ? end + 1 : line + strlen(line);
}

enum line_kind { LINE_KEY, LINE_COMMENT, LINE_EMPTY, LINE_WRONG };

/* Classifies a line. For LINE_KEY it also stores the key. */
static enum line_kind kind_of(const char *line, uint8_t key[static CLUSTERKEY_LEN])
{
	char text[256];
	size_t len = strcspn(line, "\n"), blanks = strspn(line, " \t\r");
	bool found = false;

	if (blanks >= len)
		return LINE_EMPTY;
	if (line[blanks] == '#')
		return LINE_COMMENT;
	if (len >= sizeof(text))
		return LINE_WRONG;
	memcpy(text, line, len);
	text[len] = '\0';
	bool right = clusterkey_line(text, key, &found) == NULL;
	sodium_memzero(text, sizeof(text));
	return right && found ? LINE_KEY : LINE_WRONG;
}

/* Finds the key's line with the comments right above it. */
static bool find_block(
	const char *old, const uint8_t key[static CLUSTERKEY_LEN], struct span *block)
{
	const char *begin = old;
	uint8_t found[CLUSTERKEY_LEN];
	bool same = false;

	for (const char *line = old; *line && !same; line = end_of(line)) {
		enum line_kind kind = kind_of(line, found);
		same = kind == LINE_KEY && sodium_memcmp(found, key, sizeof(found)) == 0;
		if (same)
			*block = (struct span){
				(const uint8_t *)begin, (size_t)(end_of(line) - begin)};
		if (kind != LINE_COMMENT)
			begin = end_of(line);
	}
	sodium_memzero(found, sizeof(found));
	return same;
}

static void write_lines(FILE *to, const char *from, const char *end)
{
	fwrite(from, 1, (size_t)(end - from), to);
	if (end > from && end[-1] != '\n')
		fputc('\n', to);
}

static void write_key(FILE *to, const char *old, const struct seal_key *k, time_t now)
{
	char hex[2 * SEAL_KEY_LEN + 1], day[DAY_MAX] = "";
	struct span block;
	struct tm t;

	if (find_block(old, k->key, &block)) {
		write_lines(to, (const char *)block.p, (const char *)block.p + block.len);
		return;
	}
	hex_encode(k->key, sizeof(k->key), hex);
	if (gmtime_r(&now, &t))
		strftime(day, sizeof(day), "%Y-%m-%d", &t);
	fprintf(to, "# dht cluster key %02x, added %s\n%s\n", k->id, day, hex);
	sodium_memzero(hex, sizeof(hex));
}

/* Copies the old text, and writes all keys where its first key was. An invalid line is left out,
 * because it would make the next start fail. */
static void write_text(FILE *to, const char *old, const struct seal_keys *keys, time_t now)
{
	uint8_t key[CLUSTERKEY_LEN];
	const char *begin = old; /* start of the text that is not copied yet */
	size_t n = 0;

	for (const char *line = old; *line; line = end_of(line)) {
		enum line_kind kind = kind_of(line, key);
		if (kind == LINE_COMMENT)
			continue;
		if (kind != LINE_KEY)
			write_lines(to, begin, kind == LINE_EMPTY ? end_of(line) : line);
		while (kind == LINE_KEY && n < keys->count)
			write_key(to, old, &keys->key[n++], now);
		begin = end_of(line);
	}
	write_lines(to, begin, begin + strlen(begin));
	while (n < keys->count)
		write_key(to, old, &keys->key[n++], now);
	sodium_memzero(key, sizeof(key));
}

char *key_file_text(const char *old, const struct seal_keys *keys, time_t now)
{
	char *text = NULL;
	size_t size;
	FILE *to = open_memstream(&text, &size);

	if (!to)
		return NULL;
	write_text(to, old ? old : "", keys, now);
	bool whole = ferror(to) == 0;
	if (fclose(to) == 0 && whole)
		return text;
	secret_free(text);
	return NULL;
}

/* ---- The file ---- */

static int set_reason(char reason[static KEY_FILE_REASON], const char *what, const char *path)
{
	if (errno == EACCES || errno == EPERM || errno == EROFS)
		snprintf(reason, KEY_FILE_REASON, "dhtd may not %s %.200s", what, path);
	else
		snprintf(reason, KEY_FILE_REASON, "dhtd cannot %s %.200s: %s", what, path,
			strerror(errno));
	return -1;
}

/* Replaces the file, and keeps its owner, mode and ACL. Returns false with errno on failure. */
static bool replace_key_file(const char *path, const struct stat *like, const char *text)
{
	char temp[PATH_MAX];
	struct replace r = {.folder = AT_FDCWD, .name = path, .temp = temp, .sync = true};

	errno = ENAMETOOLONG;
	if (snprintf(temp, sizeof(temp), "%s.new", path) >= (int)sizeof(temp))
		return false;
	replace_open(&r, 0600);
	if (r.error == 0)
		r.error = replace_copy_access(r.fd, path, like);
	replace_write(&r, text, strlen(text));
	errno = replace_finish(&r);
	return errno == 0;
}

/* Reads the existing file. On failure it returns NULL, with a message in reason. */
static char *read_old(const char *path, char reason[static KEY_FILE_REASON])
{
	struct faults f = {};
	char *old = NULL;

	if (secret_read(path, (struct place){.file = path}, NULL, &old, &f) != 0)
		snprintf(reason, KEY_FILE_REASON, "%.290s",
			f.count ? faults_at(&f, 0)->text : "dhtd cannot read it");
	faults_fini(&f);
	return old;
}

char *key_file_wanted(const char *path, const struct seal_keys *keys)
{
	char reason[KEY_FILE_REASON];
	char *old = read_old(path, reason);
	char *text = key_file_text(old, keys, time(NULL));

	secret_free(old);
	return text;
}

int key_file_write(
	const char *path, const struct seal_keys *keys, char reason[static KEY_FILE_REASON])
{
	char real[PATH_MAX];
	struct stat like;

	/* If path is a link, the file that it points to is replaced, and not the link. */
	if (!realpath(path, real) || stat(real, &like) != 0)
		return set_reason(reason, "find", path);
	char *old = read_old(real, reason);
	if (!old)
		return -1;
	char *text = key_file_text(old, keys, time(NULL));
	errno = ENOMEM;
	int err = text && replace_key_file(real, &like, text) ? 0
	                                                      : set_reason(reason, "write", real);
	secret_free(text);
	secret_free(old);
	if (err == 0)
		replace_sync_folder(real);
	return err;
}

/* ---- Reading the keys ---- */

static bool has_id(const struct seal_keys *keys, uint8_t id)
{
	for (size_t i = 0; i < keys->count; i++)
		if (keys->key[i].id == id)
			return true;
	return false;
}

static const char *take_line(const char *line, void *user)
{
	struct seal_keys *keys = user;
	struct seal_key k = {};
	bool found;
	const char *wrong = clusterkey_line(line, k.key, &found);

	if (wrong || !found)
		return wrong;
	k.id = seal_key_id(k.key);
	if (keys->count == SEAL_KEYS_MAX)
		wrong = "too many keys: at most 8 can be in use";
	else if (has_id(keys, k.id))
		wrong = "the key is listed twice, or has the same id as another key";
	else
		keys->key[keys->count++] = k;
	sodium_memzero(&k, sizeof(k));
	return wrong;
}

int key_file_read(const char *file, struct place at, const char *setting, struct seal_keys *keys,
	struct faults *f)
{
	*keys = (struct seal_keys){};
	int err = secret_read_lines(file, at, setting, take_line, keys, f);

	if (err == 0 && keys->count == 0) {
		faults_add(f, (struct place){.file = file}, setting,
			"the file has no key (dhtctl keygen generates one)");
		err = DHT_EMALFORMED;
	}
	if (err)
		sodium_memzero(keys, sizeof(*keys));
	return err;
}
