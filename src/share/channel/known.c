/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/known.h"

#include <dirent.h>
#include <poll.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/channel/history_fetch.h"
#include "share/channel/message.h"
#include "tools/session/connect.h"
#include "tools/session/sharer.h"

#define ANSWER_MS   2000
#define LIST_DIGITS 12
#define LIST_HINT   "give all 64 digits, which 'dht -o plain releases CHANNEL' prints"

/* ---- Channels ---- */

/* Reads what a dht share has saved that this user has started by hand (serve/channels.c). */
static void load_saved(struct known *k)
{
	const char *cache = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
	char path[PATH_MAX] = "";
	struct message m;

	if (cache && *cache == '/')
		snprintf(path, sizeof(path), "%s/dht/channels", cache);
	else if (home)
		snprintf(path, sizeof(path), "%s/.cache/dht/channels", home);
	DIR *files = opendir(path);
	if (!files)
		return;
	for (struct dirent *e; k->count < KNOWN_MAX && (e = readdir(files));) {
		json_t *fields = NULL;
		if (message_load(&m, &fields, dirfd(files), e->d_name) == 0 &&
			strcmp(m.channel.text, e->d_name) == 0) {
			const json_t *user = json_object_get(fields, "usedBy");
			unsigned use = json_object_get(fields, "followerUser") ? KNOWN_FOLLOWED : 0;
			if (user && json_integer_value(user) == geteuid())
				use |= KNOWN_OWN;
			k->items[k->count++] = (struct known_channel){m.channel, use};
		}
		json_decref(fields);
	}
	closedir(files);
}

void known_load(struct known *k, const char *folder)
{
	char text[KNOWN_TEXT_MAX] = "", *rest = text;
	int fd = sharer_find_service(folder);

	k->count = 0;
	if (fd < 0 && (fd = sharer_connect(&(struct folders_top){0})) < 0) {
		load_saved(k);
		return;
	}
	if (send(fd, KNOWN_REQUEST, sizeof(KNOWN_REQUEST), MSG_NOSIGNAL) > 0 &&
		poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ANSWER_MS) == 1)
		(void)recv(fd, text, sizeof(text) - 1, 0);
	close(fd);
	for (char *line; k->count < KNOWN_MAX && (line = strsep(&rest, "\n")) && *line;)
		if (channel_parse(&k->items[k->count].channel, line + 1, &(struct fault){0}) == 0)
			k->items[k->count++].use = (unsigned)(*line - '0');
}

/* Counts the channels that have this name and these flags. *out is the last of them. */
static size_t count_named(
	const struct known *k, const char *name, unsigned use, struct channel *out)
{
	size_t count = 0;

	for (const struct known_channel *one = k->items; one < k->items + k->count; one++)
		if (strcmp(one->channel.name, name) == 0 && (one->use & use) == use) {
			*out = one->channel;
			count++;
		}
	return count;
}

bool known_has_name(const struct known *k, const char *name)
{
	return count_named(k, name, 0, &(struct channel){0}) > 0;
}

bool known_is_followed(const struct known *k, const struct channel *c)
{
	for (const struct known_channel *one = k->items; one < k->items + k->count; one++)
		if (strcmp(one->channel.text, c->text) == 0)
			return one->use & KNOWN_FOLLOWED;
	return false;
}

void known_tell(const struct known *k, const struct console *c)
{
	for (const struct known_channel *one = k->items; one < k->items + k->count; one++)
		console_warn(c, "this machine %s %s",
			one->use & KNOWN_FOLLOWED ? "follows" : "knows", one->channel.text);
}

int known_find(const struct known *k, const char *name, enum known_use preferred,
	struct channel *out, struct console *c)
{
	size_t count = count_named(k, name, 0, out);

	if (count == 1)
		return 0;
	if (count_named(k, name, preferred, out) == 1) {
		console_note(c, "%s stands for %s, which is in use here", name, out->text);
		return 0;
	}
	known_tell(k, c);
	if (count > 1)
		return fault_set(&c->fault, EXIT_USAGE, "badChannel", CHANNEL_HINT,
			"this machine knows %zu channels with the name %s", count, name);
	return fault_set(&c->fault, EXIT_USAGE, "badChannel", CHANNEL_HINT,
		"'%s' is no channel that this machine knows", name);
}

/* ---- Lists ---- */

bool known_is_short_list(const char *text)
{
	return strspn(text, "0123456789abcdefABCDEF") == LIST_DIGITS && !text[LIST_DIGITS];
}

/* found: has the length 0 until a list has matched. */
static void search_history(struct session *s, const struct neighbours *near,
	const struct channel *c, const char *digits, struct dht_hash *found)
{
	struct history_fetch fetch = {c, .near = near};
	char start[LIST_DIGITS + 1];
	int err = history_fetch(&fetch, s->dht, HISTORY_FETCH_MACHINES);

	if (err != 0)
		connect_fault(s, err);
	for (size_t i = 0; i < fetch.history.count; i++) {
		const struct record *r = &fetch.history.records[i];
		hex_encode(r->list, LIST_DIGITS / 2, start);
		if (strcasecmp(start, digits) != 0)
			continue;
		if (found->len != 0 && !record_has_list(r, found->bytes))
			fault_set(&s->console.fault, EXIT_USAGE, "notSha256", LIST_HINT,
				"several lists begin with %s", digits);
		found->len = sizeof(r->list);
		memcpy(found->bytes, r->list, sizeof(r->list));
	}
}

static bool is_searched(const struct known_channel *one, const struct channel *publishing)
{
	if (!publishing)
		return one->use & KNOWN_OWN;
	return memcmp(one->channel.key, publishing->key, sizeof(publishing->key)) == 0 &&
	       strcmp(one->channel.name, publishing->name) != 0;
}

int known_find_list(struct session *s, const struct neighbours *near,
	const struct channel *publishing, const char *digits, struct dht_hash *out)
{
	struct fault *f = &s->console.fault;
	struct known k;

	*out = (struct dht_hash){0};
	known_load(&k, ".");
	if (publishing)
		search_history(s, near, publishing, digits, out);
	for (size_t i = 0; i < k.count && f->status == 0; i++)
		if (is_searched(&k.items[i], publishing))
			search_history(s, near, &k.items[i].channel, digits, out);
	if (out->len != 0)
		return f->status;
	return fault_set(f, EXIT_USAGE, "notSha256", LIST_HINT,
		"no list that begins with %s is found in the channels %s", digits,
		publishing ? "of this signing key" : "that you or root use on this machine");
}
