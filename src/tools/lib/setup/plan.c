/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides which files to write, and detects conflicts with existing settings. */
#include "setup/setup.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "base/exitcode.h"
#include "base/secretfile.h"
#include "setup/machine.h"
#include "setup/effective_config.h"

static const char server_head[] =
	"# This server's cluster. dhtctl wrote this file, and you may edit it: see dht.conf(5).\n";
static const char share_head[] =
	"# What this machine shares. dhtctl or dht join wrote this file, and you may edit it:\n"
	"# see dht-share.conf(5).\n";
static const char tls_head[] = "# Only machines with this key get files from here. dhtctl or dht "
			       "join wrote this file, and\n"
			       "# you may edit it: see dht-security(7).\n";

const char *const setup_paths[SETUP_FILES] = {
	[SETUP_KEY] = SETUP_KEY_FILE,
	[SETUP_CLIENT] = SETUP_CLIENT_FILE,
	[SETUP_NETWORK] = SETUP_NETWORK_FILE,
	[SETUP_SHARE_KEY] = SETUP_SHARE_KEY_FILE,
	[SETUP_SHARE_TLS] = SETUP_SHARE_TLS_FILE,
	[SETUP_SHARE] = SETUP_SHARE_FILE,
	[SETUP_SERVER] = SETUP_SERVER_FILE,
};

json_t *plan_read_settings(enum setup_file file, int interrupt_fd, struct fault *f)
{
	static const char *const server[] = {"dhtd", "--print-config", NULL};
	static const char *const share[] = {"dht-share", "share", "--print-config", NULL};
	char *text = machine_run(file == SETUP_SERVER ? server : share, interrupt_fd, f);

	if (!text)
		return NULL;
	json_t *settings = effective_config_parse(text);
	free(text);
	if (!settings)
		fault_no_memory(f);
	return settings;
}

int plan_conflict(struct setup *s, const char *place, const char *what)
{
	if (s->args->force)
		return 0;
	return fault_set(s->fault, EXIT_BAD_CONFIG, "conflict", "remove it, or add --force",
		"%s has %s", place, what);
}

static bool is_empty(const char *value)
{
	return strcmp(value, "()") == 0 || strcmp(value, "\"\"") == 0;
}

int plan_setting(struct setup *s, enum setup_file file, const char *path, json_t *value, bool fits)
{
	const json_t *now = file == SETUP_SERVER ? s->server : s->share;
	const char *place = effective_config_origin(now, path),
		   *old = effective_config_value(now, path);
	bool is_elsewhere = *place && !effective_config_is_from(now, path, setup_paths[file]);
	json_t **settings = &s->files[file].settings;
	char what[sizeof(s->fault->message)];

	if (!value)
		return fault_no_memory(s->fault);
	fits |= strcmp(old, json_string_value(value)) == 0;
	if (fits && (is_elsewhere || !*place)) {
		json_decref(value);
		return 0;
	}
	if (!*settings)
		*settings = json_object();
	if (json_object_set_new(*settings, path, value) != 0)
		return fault_no_memory(s->fault);
	if (!is_elsewhere || is_empty(old))
		return 0;
	snprintf(what, sizeof(what), "%s = %s", path, old);
	return plan_conflict(s, place, what);
}

char *plan_text(enum setup_file file, json_t *settings)
{
	const char *path, *before = "";
	char *text = NULL;
	size_t size;
	json_t *value;
	FILE *out = open_memstream(&text, &size);

	if (!out)
		return NULL;
	fputs(file == SETUP_SERVER    ? server_head
		: file == SETUP_SHARE ? share_head
				      : tls_head,
		out);
	json_object_foreach(settings, path, value)
	{
		size_t group = strcspn(path, ".");
		if (strncmp(path, before, group + 1) != 0)
			fprintf(out, "%s%.*s: {\n", *before ? "};\n" : "", (int)group, path);
		fprintf(out, "  %s = %s;\n", path + group + 1, json_string_value(value));
		before = path;
	}
	fputs(*before ? "};\n" : "", out);
	if (fclose(out) == 0)
		return text;
	free(text);
	return NULL;
}

int plan_file(struct setup *s, enum setup_file file, char *text, bool ours)
{
	struct planned *p = &s->files[file];
	char *old = machine_read(setup_paths[file], s->fault);

	if (!text)
		fault_no_memory(s->fault);
	if (old && text && strcmp(old, text) != 0) {
		p->text = text;
		p->replaces = *old && !ours;
	} else {
		free(text);
	}
	if (p->replaces)
		plan_conflict(s, setup_paths[file], "other settings");
	free(old);
	return s->fault->status;
}

const struct group *plan_key_group(enum setup_file file)
{
	return getgrnam(file == SETUP_KEY ? SECRETFILE_SERVICE : SETUP_SHARE_USER);
}

int plan_key_access(struct setup *s, enum setup_file file)
{
	const struct group *group = plan_key_group(file);
	struct stat st;
	bool is_right = stat(setup_paths[file], &st) == 0 && secretfile_mode_ok(st.st_mode);

	if (group)
		is_right = is_right && st.st_gid == group->gr_gid && (st.st_mode & S_IRGRP);
	if (!is_right || (!group && file == SETUP_KEY))
		s->files[file].text = machine_read(setup_paths[file], s->fault);
	return s->fault->status;
}

int plan_own_address(struct setup *s, struct fault *f)
{
	char network[PREFIX_TEXT_MAX];
	struct prefix subnet;

	if (machine_address(&s->token.network, &s->own, &subnet))
		return 0;
	prefix_format(&s->token.network, network);
	return fault_set(f, EXIT_FAILED, "noAddress",
		s->joins ? "'dhtctl token NETWORK' on a server makes a token for a wider network"
			 : "'ip address' lists its networks",
		"this machine has no address in %s", network);
}
