/* SPDX-License-Identifier: BSD-2-Clause */
/* dht_open_configured(): opens a handle with the settings of client.ini and the environment. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/bom.h"
#include "base/secretfile.h"
#include "client/handle.h"
#include "client/profile.h"

#define KEY_LINE_MAX 512

/* Reads the signing key. Returns NULL, or a text that says what is wrong with the file. */
static const char *read_key(int fd, struct named_key *key)
{
	char text[KEY_LINE_MAX];
	struct statvfs fs;
	struct stat st;

	if (fstat(fd, &st) != 0 || fstatvfs(fd, &fs) != 0)
		return strerror(errno);
	if (secretfile_care(st.st_mode, fs.f_flag & ST_RDONLY) == SECRETFILE_OPEN)
		return "others can read or write it: chmod o-rw,g-w";
	ssize_t n = read(fd, text, sizeof(text) - 1);
	if (n < 0)
		return strerror(errno);
	text[n] = '\0';
	int mark = bom_len(text, (size_t)n);
	text[strcspn(text, "\r\n")] = '\0';
	const char *wrong = mark < 0 ? BOM_UTF16 : secretfile_key(text + mark, key);
	explicit_bzero(text, sizeof(text));
	return wrong || key->name_len > 0 ? wrong : "there is no key on its first line";
}

/* Leaves the key empty, without an error, if this process may not open the file. */
static int load_key(const char *path, struct named_key *key, struct profile_error *e)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);

	if (fd < 0 && errno == EACCES)
		return 0;
	const char *wrong = fd < 0 ? strerror(errno) : read_key(fd, key);
	if (fd >= 0)
		close(fd);
	if (wrong)
		snprintf(e->message, sizeof(e->message), "%s: %s", path, wrong);
	return wrong ? DHT_ERR_CONFIG : 0;
}

static int open_with(
	struct dht **out, struct dht_options o, const struct settings *s, struct profile_error *e)
{
	bool learns = settings_learn(o.servers ? &(struct settings){.server = o.servers} : s);
	struct named_key key = {};
	int err = 0;

	o.servers = o.servers ? o.servers : s->server;
	o.timeout_ms = o.timeout_ms ? o.timeout_ms : s->timeout_ms;
	o.tries = o.tries ? o.tries : s->tries;
	bool wants_key = s->key_file && !o.key && !o.key_name;
	if (wants_key)
		err = load_key(s->key_file, &key, e);
	if (key.name_len > 0) {
		o.key_name = key.name;
		o.key = key.key;
	}
	if (err == 0)
		err = dht_open(out, &o);
	if (err == 0) {
		dht_set_learning(*out, learns);
		(*out)->lacks_key = wants_key && key.name_len == 0;
	}
	if (o.servers && (err == DHT_ERR_RESOLVE || err == DHT_ERR_ARGUMENT))
		snprintf(e->message, sizeof(e->message), "%s (servers: %s)", dht_strerror(err),
			o.servers);
	explicit_bzero(&key, sizeof(key));
	return err;
}

int dht_open_configured(struct dht **out, const struct dht_options *options, const char *profile,
	char *why, size_t why_size)
{
	struct dht_options o = options ? *options : (struct dht_options){};
	struct profile_error e = {};
	struct profile files = {};
	struct settings settings;
	int err = DHT_ERR_ARGUMENT;

	if (out) {
		*out = NULL;
		err = profile_find(&files, profile, &settings, &e);
	}
	if (err == 0)
		err = open_with(out, o, &settings, &e);
	int saved = errno;
	if (why && err)
		snprintf(why, why_size, "%s%s%s", e.message[0] ? e.message : dht_strerror(err),
			e.hint[0] ? ": " : "", e.hint);
	profile_free(&files);
	errno = saved;
	return err;
}
