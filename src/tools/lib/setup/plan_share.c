/* SPDX-License-Identifier: BSD-2-Clause */
/* Plans the settings of dht-share.service for the folders of --share, and the note of the cluster's
 * network. */
#include "setup/setup.h"

#include <errno.h>
#include <libgen.h>
#include <pwd.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "sys/path.h"
#include "setup/machine.h"
#include "setup/effective_config.h"

#define USER    SETUP_SHARE_USER
#define FOLDERS "share.folders"
#define TO      "share.to"
#define HINT    "choose another folder, or see THE SERVICE in dht-share(1)"

#define NETWORK_HEAD                                                                               \
	"# The cluster's network: this machine may fetch from there. dhtctl or dht join\n"         \
	"# wrote this file; see --neighbours in dht-share(1).\n"

/* Folders that the sandbox of dht-share.service hides (ProtectHome=, PrivateTmp=). */
static const char *const hidden[] = {"/home", "/root", "/run/user", "/tmp", "/var/tmp"};

const char *plan_share_hidden_by(const char *path)
{
	for (size_t i = 0; i < countof(hidden); i++)
		if (path_is_within(path, hidden[i]))
			return hidden[i];
	return NULL;
}

/* Resolves the absolute path of a folder that does not exist yet, and that of its parent. Returns
 * false with errno set. */
static bool resolve_new(const char *given, char path[static PATH_MAX], char above[static PATH_MAX])
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", given);
	if (!*given || !realpath(dirname(copy), above))
		return false;
	snprintf(copy, sizeof(copy), "%s", given);
	errno = ENAMETOOLONG;
	return snprintf(path, PATH_MAX, "%s/%s", above[1] ? above : "", basename(copy)) < PATH_MAX;
}

static int add_folder(struct setup *s, const char *given)
{
	char path[PATH_MAX], above[PATH_MAX];
	bool is_there = realpath(given, path);
	struct stat st;

	if (!is_there && (errno != ENOENT || !resolve_new(given, path, above)))
		return fault_set(
			s->fault, EXIT_FAILED, "noFolder", NULL, "%s: %s", given, strerror(errno));
	if (is_there && (stat(path, &st) != 0 || !S_ISDIR(st.st_mode)))
		return fault_set(
			s->fault, EXIT_FAILED, "noFolder", NULL, "%s is not a folder", given);
	if (!s->args->force && !getpwnam(USER))
		return fault_set(s->fault, EXIT_FAILED, "noUser", "run systemd-sysusers",
			"there is no user " USER " for dht-share.service");
	/* --force skips these checks, as an administrator may have changed the unit. */
	if (!s->args->force && plan_share_hidden_by(path))
		return fault_set(s->fault, EXIT_FAILED, "hiddenFolder", HINT,
			"the sandbox of dht-share.service hides %s", plan_share_hidden_by(path));
	if (!s->args->force && !machine_may_read(USER, is_there ? path : above))
		return fault_set(s->fault, EXIT_FAILED, "hiddenFolder", HINT,
			"the user " USER " may not read %s", is_there ? path : above);
	if (strpbrk(path, "\t\n\r") || json_array_append_new(s->folders, json_string(path)) != 0)
		return fault_set(s->fault, EXIT_FAILED, "noFolder", NULL,
			"the name of %s is not plain text in UTF-8", given);
	return 0;
}

/* Whether dht-share's drop-in is exactly as an earlier run wrote it. */
static bool is_untouched(struct setup *s)
{
	static const char *const paths[] = {FOLDERS, TO};
	json_t *settings = json_object();

	for (size_t i = 0; i < countof(paths); i++)
		if (effective_config_is_from(s->share, paths[i], SETUP_SHARE_FILE))
			json_object_set_new(settings, paths[i],
				json_string(effective_config_value(s->share, paths[i])));
	char *then = plan_text(SETUP_SHARE, settings);
	char *now = machine_read(SETUP_SHARE_FILE, s->fault);
	/* The rest of the comment differs between versions. */
	bool same = then && now && strncmp(then, now, strcspn(then, ".")) == 0 &&
	            strcmp(machine_skip_comments(then), machine_skip_comments(now)) == 0;

	json_decref(settings);
	free(then);
	free(now);
	return same;
}

/* Whether share.to lets all of a network in. */
static bool is_open_to(const json_t *share, const struct prefix *network)
{
	const char *at = effective_config_value(share, TO);
	char text[PREFIX_TEXT_MAX];
	struct prefix one;

	while (effective_config_next(&at, text, sizeof(text)))
		if (prefix_parse(text, &one) == 0 && one.len <= network->len &&
			prefix_contains(&one, &network->ip))
			return true;
	return false;
}

/* Returns the list `start`, in configuration syntax, extended by the missing folders of --share. */
static json_t *with_folders(const struct setup *s, const char *start)
{
	json_t *list = json_string(start);

	for (size_t i = 0; list && i < json_array_size(s->folders); i++) {
		json_t *quoted = effective_config_quote(
			json_string_value(json_array_get(s->folders, i)));
		const char *old = json_string_value(list), *item = json_string_value(quoted);
		json_t *longer = NULL;

		if (item && strstr(old, item))
			longer = json_incref(list);
		else if (item && strchr(old, '"'))
			longer = json_sprintf(
				"%.*s, %s )", (int)(strlen(old) - strlen(" )")), old, item);
		else if (item)
			longer = json_sprintf("( %s )", item);
		json_decref(quoted);
		json_decref(list);
		list = longer;
	}
	return list;
}

static bool has_all_folders(const struct setup *s)
{
	for (size_t i = 0; i < json_array_size(s->folders); i++)
		if (!effective_config_has(
			    s->share, FOLDERS, json_string_value(json_array_get(s->folders, i))))
			return false;
	return true;
}

/* Plans share.folders and share.to. Folders that were listed by hand are carried over only if the
 * network may read them already. */
static int plan_settings(struct setup *s)
{
	const char *folders = effective_config_value(s->share, FOLDERS),
		   *to = effective_config_value(s->share, TO);
	bool is_open = is_open_to(s->share, &s->token.network);
	char network[PREFIX_TEXT_MAX];

	prefix_format(&s->token.network, network);
	if (is_open && has_all_folders(s))
		return 0;
	bool ours = is_untouched(s);
	if (ours && !is_open && !s->args->force) {
		fault_set(s->fault, EXIT_BAD_CONFIG, "conflict", NULL,
			SETUP_SHARE_FILE " shares %s with %s", folders, to);
		fault_hint(s->fault, "add --force to share all of it with %s instead", network);
		return s->fault->status;
	}
	bool carries = is_open ||
	               (ours && effective_config_is_from(s->share, FOLDERS, SETUP_SHARE_FILE));
	plan_setting(s, SETUP_SHARE, FOLDERS, with_folders(s, carries ? folders : "()"), false);
	plan_setting(s, SETUP_SHARE, TO,
		is_open ? json_string(to) : json_sprintf("( \"%s\" )", network), is_open);
	return plan_file(
		s, SETUP_SHARE, plan_text(SETUP_SHARE, s->files[SETUP_SHARE].settings), ours);
}

const char *plan_share_ports(const struct setup *s)
{
	return *effective_config_origin(s->share, "share.listen") ? "the TCP ports of share.listen"
	                                                          : "8480/tcp";
}

bool plan_share_excludes(const struct prefix *network, int interrupt_fd, char *out, size_t size)
{
	struct fault ignored = {};
	json_t *share = plan_read_settings(SETUP_SHARE, interrupt_fd, &ignored);
	bool excludes = strchr(effective_config_value(share, FOLDERS), '"') &&
	                strchr(effective_config_value(share, TO), '"') &&
	                !is_open_to(share, network);
	char text[PREFIX_TEXT_MAX];

	prefix_format(network, text);
	snprintf(out, size,
		"not all of %s can fetch from this machine: %s has share.to = %s; widen it on each "
		"machine that shares",
		text, effective_config_origin(share, TO), effective_config_value(share, TO));
	json_decref(share);
	return excludes;
}

/* A fetch uses this machine's own subnet anyway, so only a wider network is written down. */
static int plan_network(struct setup *s)
{
	const struct prefix *network = &s->token.network;
	char name[PREFIX_TEXT_MAX], *text;
	struct prefix subnet;
	struct ip own;
	bool is_own_subnet = machine_address(network, &own, &subnet) && subnet.len <= network->len;

	if (is_own_subnet && access(SETUP_NETWORK_FILE, F_OK) != 0)
		return 0;
	prefix_format(network, name);
	if (asprintf(&text, NETWORK_HEAD "%s\n", name) < 0)
		text = NULL;
	return plan_file(s, SETUP_NETWORK, text, true);
}

int plan_share(struct setup *s)
{
	if (plan_network(s) != 0 || s->args->share.count == 0)
		return s->fault->status;
	s->share = plan_read_settings(SETUP_SHARE, s->interrupt_fd, s->fault);
	if (!s->share && strcmp(s->fault->code, "missing") == 0)
		fault_hint(s->fault, "--share needs the package dht-share");
	s->folders = json_array();
	for (size_t i = 0; s->fault->status == 0 && i < s->args->share.count; i++)
		add_folder(s, s->args->share.items[i]);
	return s->fault->status ? s->fault->status : plan_settings(s);
}
