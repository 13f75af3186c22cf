/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds this machine's share keys, and plans their file and the setting that names it. A setup
 * never takes a share key away, and replaces one only with --force. */
#include "setup/setup.h"

#include <sodium.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "setup/keytext.h"
#include "setup/machine.h"
#include "setup/effective_config.h"

#define KEY_FILE   "share.key_file"
#define ENCRYPTION "share.encryption"

int setup_read_share_keys(const json_t *share, struct token *t, struct fault *f)
{
	char named[PATH_MAX];

	effective_config_text(share, KEY_FILE, named, sizeof(named));
	char *text = machine_read(*named ? named : SETUP_SHARE_KEY_FILE, f);
	t->share_key_count = text ? keytext_all(text, t->share_keys, TOKEN_SHARE_KEYS_MAX) : 0;
	keytext_free(text);
	if (f->status == EXIT_NOT_PERMITTED)
		fault_hint(f, "the token holds the share key, which only root may read");
	if (*named && t->share_key_count == 0)
		fault_set(f, EXIT_BAD_CONFIG, "config", "see 'dht share --check'",
			"there is no key in %s, which " KEY_FILE " names", named);
	return f->status;
}

bool setup_allows_plain(const json_t *share)
{
	return effective_config_has(share, ENCRYPTION, "accept") ||
	       effective_config_has(share, ENCRYPTION, "use");
}

static bool token_has(const struct token *t, const uint8_t key[static CLUSTERKEY_LEN])
{
	for (size_t i = 0; i < t->share_key_count; i++)
		if (memcmp(t->share_keys[i], key, CLUSTERKEY_LEN) == 0)
			return true;
	return false;
}

/* Whether a file with this text suits the token. It may be at another step of a change of the key,
 * so it only needs the token's first key. With --force it needs the same keys in the same order. */
static bool suits_token(struct setup *s, const char *path, const char *text)
{
	uint8_t keys[TOKEN_SHARE_KEYS_MAX + 1][CLUSTERKEY_LEN];
	const struct token *t = &s->token;
	size_t count = keytext_all(text, keys, TOKEN_SHARE_KEYS_MAX + 1);
	bool suits = keytext_has(text, t->share_keys[0]), has_more = false;

	if (s->args->force)
		suits = count == t->share_key_count &&
		        memcmp(keys, t->share_keys, count * CLUSTERKEY_LEN) == 0;
	for (size_t i = 0; i < count; i++)
		has_more |= !token_has(t, keys[i]);
	if (suits && has_more)
		setup_warn(s,
			"%s also has a key that the token lacks: if the fleet has retired that "
			"key, --force removes it",
			path);
	explicit_bzero(keys, sizeof(keys));
	return suits;
}

/* Whether the file can stay as it is. Any key suits dhtctl init. */
static bool has_our_key(struct setup *s, const char *path, bool *has_other)
{
	char *text = machine_read(path, s->fault);
	uint8_t key[CLUSTERKEY_LEN];
	bool has_any = text && keytext_first(text, key);
	bool has_ours = has_any && (!s->joins || suits_token(s, path, text));

	*has_other = has_any && !has_ours;
	explicit_bzero(key, sizeof(key));
	keytext_free(text);
	return has_ours;
}

static int other_key(struct setup *s, const char *path)
{
	if (s->args->force)
		return 0;
	return fault_set(s->fault, EXIT_BAD_CONFIG, "otherShareKey",
		"if the key was changed since this token was made, get a new token; otherwise "
		"--force replaces the file's keys",
		"%s has another share key than the token", path);
}

static int plan_new_file(struct setup *s)
{
	char text[TOKEN_SHARE_KEYS_MAX * KEYTEXT_MAX] = "";
	struct token *t = &s->token;

	if (!s->joins) {
		randombytes_buf(t->share_keys[0], CLUSTERKEY_LEN);
		t->share_key_count = 1;
		if (effective_config_has(s->share, KEY_FILE, SETUP_SHARE_KEY_FILE))
			setup_warn(s,
				"the share key was lost, and machines with the old one exchange no "
				"files with this one: to get it back, run 'dhtctl join --force' "
				"with the token of another server");
	}
	for (size_t i = 0; i < t->share_key_count; i++)
		keytext_format(t->share_keys[i], "share", text + strlen(text));
	plan_file(s, SETUP_SHARE_KEY, strdup(text), false);
	explicit_bzero(text, sizeof(text));
	return s->fault->status;
}

static int plan_key_file(struct setup *s)
{
	bool has_other;

	if (has_our_key(s, SETUP_SHARE_KEY_FILE, &has_other))
		return plan_key_access(s, SETUP_SHARE_KEY);
	if (s->fault->status != 0 || (has_other && other_key(s, SETUP_SHARE_KEY_FILE) != 0))
		return s->fault->status;
	return plan_new_file(s);
}

/* Without the package dht-share the file is written too. So this machine cannot come to share in
 * the clear when that is installed later. */
static int plan_drop_in(struct setup *s)
{
	json_t **settings = &s->files[SETUP_SHARE_TLS].settings;

	if (plan_setting(s, SETUP_SHARE_TLS, KEY_FILE, effective_config_quote(SETUP_SHARE_KEY_FILE),
		    false))
		return s->fault->status;
	plan_file(s, SETUP_SHARE_TLS, plan_text(SETUP_SHARE_TLS, *settings), false);
	if (s->share)
		return s->fault->status;
	json_decref(*settings); /* no program can check them */
	*settings = NULL;
	setup_warn(s, "the share key is stored for root alone: run this command again if you "
		      "install the package dht-share");
	return s->fault->status;
}

/* Whether the settings name the share key that an earlier setup has written. */
static bool was_set_up_with_key(const struct setup *s)
{
	struct fault ignored = {};

	if (access(SETUP_SHARE_KEY_FILE, F_OK) != 0)
		return false;
	json_t *share = plan_read_settings(SETUP_SHARE, s->interrupt_fd, &ignored);
	bool is_named = effective_config_has(share, KEY_FILE, SETUP_SHARE_KEY_FILE);
	json_decref(share);
	return is_named;
}

/* A new key would cut off the machines of an existing cluster, so that takes --encrypt. A repeated
 * init still completes the setup of a key that is there. */
static bool wants_key(const struct setup *s)
{
	if (s->joins)
		return s->token.share_key_count > 0;
	return s->args->encrypt || (s->makes_cluster && !s->args->no_encrypt) ||
	       was_set_up_with_key(s);
}

int plan_share_key(struct setup *s)
{
	char named[PATH_MAX];
	bool has_other = false;

	s->encrypts = wants_key(s);
	if (!s->encrypts)
		return 0;
	if (!s->share && machine_has_program("dht-share") &&
		!(s->share = plan_read_settings(SETUP_SHARE, s->interrupt_fd, s->fault)))
		return s->fault->status;
	effective_config_text(s->share, KEY_FILE, named, sizeof(named));
	if (strcmp(named, SETUP_SHARE_KEY_FILE) == 0)
		return plan_key_file(s);
	if ((*named && has_our_key(s, named, &has_other)) || s->fault->status != 0 ||
		(has_other && other_key(s, named) != 0) || plan_key_file(s) != 0)
		return s->fault->status;
	return plan_drop_in(s);
}
