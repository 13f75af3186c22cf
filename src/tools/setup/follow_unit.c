/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/setup/follow_unit.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "tools/common/outfile.h"
#include "tools/common/own_path.h"
#include "tools/setup/machine.h"
#include "tools/setup/setup.h"

#define HEADER "# Written by dht follow --service, for "

#define FOLDER "# in "
/* What the unit hides, except for the sockets of systemd, through which a command is started. */
#define HIDDEN "-" SETUP_FOLDER "/cluster.key -/run/docker.sock -/run/containerd -/run/dht/control"

struct names {
	char unit[CHANNEL_NAME_MAX + 20], folder[CHANNEL_NAME_MAX + 50],
		file[CHANNEL_NAME_MAX + 70];
};

static struct names names_of(const struct channel *c)
{
	struct names n;

	snprintf(n.unit, sizeof(n.unit), "dht-follow@%s.service", c->name);
	snprintf(n.folder, sizeof(n.folder), FOLLOW_UNIT_FOLDERS "%s.service.d", c->name);
	snprintf(n.file, sizeof(n.file), FOLLOW_UNIT_FOLDERS "%s.service.d/channel.conf", c->name);
	return n;
}

/* Writes one word, as systemd.syntax(7) quotes it. Only a command line expands variables. */
static void write_word(const char *prefix, const char *word, bool is_command, FILE *out)
{
	fprintf(out, " \"%s", prefix);
	for (const unsigned char *c = (const unsigned char *)word; *c; c++)
		if (*c < ' ')
			fprintf(out, "\\x%02x", *c);
		else if (*c == '"' || *c == '\\')
			fprintf(out, "\\%c", *c);
		else if (*c == '%' || (*c == '$' && is_command))
			fprintf(out, "%c%c", *c, *c);
		else
			fputc(*c, out);
	fputc('"', out);
}

/* Returns the drop-in, which the caller frees, or NULL. */
static char *text_of(const struct follow_unit *u)
{
	char program[PATH_MAX], *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	if (!out)
		return NULL;
	machine_locate("dht-share", program);
	fprintf(out, HEADER "%s\n" FOLDER "%s\n[Service]\nExecStart=\nExecStart=%s follow %s",
		u->channel.text, u->folder, program, u->channel.text);
	write_word("", u->folder, true, out);
	for (size_t i = 0; u->options[i]; i++)
		write_word("", u->options[i], true, out);
	/* The folder may have gone, and inside the sandbox nothing can be made above it. */
	fputs("\nReadWritePaths=", out);
	write_word("-", u->folder, false, out);
	fputs("\nExecStartPre=+/bin/mkdir -p", out);
	write_word("", u->folder, true, out);
	fputs(u->has_command ? "\nInaccessiblePaths=\nInaccessiblePaths=" HIDDEN "\n" : "\n", out);
	fputs("[Unit]\nRequiresMountsFor=", out);
	write_word("", u->folder, false, out);
	fputc('\n', out);
	fclose(out);
	return text;
}

static int write_text(const struct names *n, const char *text, struct fault *f)
{
	struct outfile out;

	if (mkdir(n->folder, 0755) != 0 && errno != EEXIST)
		return fault_file(f, errno, "make", n->folder);
	if (outfile_open(&out, n->file, f) != 0)
		return f->status;
	fchmod(fileno(out.file), 0644);
	fputs(text, out.file);
	return outfile_finish(&out, f);
}

static int start_unit(const struct follow_unit *u, const char *unit, bool is_new, struct fault *f)
{
	if (!changes_systemctl("enable", unit, f) || !setup_has_systemd())
		return f->status;
	if ((is_new && !changes_systemctl("daemon-reload", NULL, f)) || u->starts_later)
		return f->status;
	changes_systemctl("reset-failed", unit, NULL);
	if (changes_systemctl(is_new ? "restart" : "start", unit, f))
		return 0;
	const char *hidden = plan_share_hidden_by(u->folder);
	if (hidden)
		fault_hint(f, "its sandbox hides %s: choose another folder, such as one in /srv",
			hidden);
	else
		fault_hint(f, "'journalctl -e -u %s' says why", unit);
	return f->status;
}

static int check_root(struct fault *f)
{
	return geteuid() == 0 ? 0
	                      : fault_set(f, EXIT_NOT_PERMITTED, "notPermitted", "run it with sudo",
					"only root may change a service");
}

int follow_unit_check_channel(const struct channel *c, struct fault *f)
{
	const struct names n = names_of(c);

	if (access(n.file, F_OK) != 0 || follow_unit_exists(c, NULL))
		return 0;
	return fault_set(f, EXIT_BAD_CONFIG, "conflict",
		"give the channel that it names to dht follow --remove first",
		"%s is for another channel of this name", n.file);
}

static int check_name(const char *folder, struct fault *f)
{
	return strpbrk(folder, "\t\n\r\\")
	               ? fault_set(f, EXIT_USAGE, "noFolder", NULL,
				 "a service cannot have a folder with such a name")
	               : 0;
}

/* Writes the drop-in, and starts the unit. */
static int install(const struct follow_unit *u, struct fault *f)
{
	const struct names n = names_of(&u->channel);
	struct fault ignored = {0};
	char *old = machine_read(n.file, f), *text = text_of(u);
	bool is_new = old && text && strcmp(old, text) != 0;
	if (!old || !text)
		fault_no_memory(f);
	else if ((!is_new || write_text(&n, text, f) == 0) &&
		 start_unit(u, n.unit, is_new, f) != 0) {
		if (!*old)
			follow_unit_remove(&u->channel, &ignored);
		else if (is_new && write_text(&n, old, &ignored) == 0)
			start_unit(u, n.unit, true, &ignored);
	}
	free(old);
	free(text);
	return f->status;
}

int follow_unit_add(const struct follow_unit *u, struct fault *f)
{
	struct follow_unit resolved = *u;
	char folder[PATH_MAX];

	if (check_root(f) != 0 || check_name(u->folder, f) != 0 ||
		follow_unit_check_channel(&u->channel, f) != 0)
		return f->status;
	bool is_made = access(u->folder, F_OK) != 0;
	mode_t mask = umask(0022);
	int fd = own_path_open(u->folder, u->has_command, folder, f);
	umask(mask);
	if (fd < 0)
		return f->status;
	close(fd);
	resolved.folder = folder;
	if ((check_name(folder, f) != 0 || install(&resolved, f) != 0) && is_made)
		rmdir(folder);
	return f->status;
}

/* Configuration tools add and remove comments, so the command line decides. */
bool follow_unit_exists(const struct channel *c, char *folder)
{
	char *text = machine_read(names_of(c).file, &(struct fault){0});
	const char *line = text ? strstr(text, "\nExecStart=") : NULL;
	const char *named = text ? strstr(text, "\n" FOLDER) : NULL;
	bool exists = line && strstr(line, c->text);

	if (exists && folder && named) {
		named += strlen("\n" FOLDER);
		snprintf(folder, PATH_MAX, "%.*s", (int)strcspn(named, "\r\n"), named);
	}
	free(text);
	return exists;
}

int follow_unit_remove(const struct channel *c, struct fault *f)
{
	const struct names n = names_of(c);

	if (check_root(f) != 0 || (setup_has_systemd() && !changes_systemctl("stop", n.unit, f)))
		return f->status;
	changes_systemctl("disable", n.unit, NULL);
	if (unlink(n.file) != 0)
		return fault_file(f, errno, "remove", n.file);
	rmdir(n.folder);
	if (setup_has_systemd()) {
		changes_systemctl("reset-failed", n.unit, NULL);
		changes_systemctl("daemon-reload", NULL, f);
	}
	return f->status;
}
