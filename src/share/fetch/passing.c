/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/passing.h"

#include <jansson.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "share/fetch/local_service.h"

#define ASK_MS (2 * LINE_REACH_MS)

/* Reads the umask without changing it, which would affect other threads. 0: not known. */
static unsigned own_umask(void)
{
	FILE *file = fopen("/proc/self/status", "re");
	unsigned mask = 0;
	char line[200];

	while (file && fgets(line, sizeof(line), file))
		if (strncmp(line, "Umask:", 6) == 0)
			mask = (unsigned)strtoul(line + 6, NULL, 8);
	if (file)
		fclose(file);
	return mask;
}

/* Cuts the path down to its last folder or file that is closed to other users, below the shared
 * folder. Returns its mode, or 0 if there is none. */
static mode_t find_closed(const struct local_service *s, char *path)
{
	struct stat st;

	for (char *slash; s->uid != 0 && (slash = strrchr(path, '/')); *slash = '\0') {
		if (stat(path, &st) != 0 ||
			(st.st_dev == s->top.device && st.st_ino == s->top.inode))
			break;
		if (st.st_uid != s->uid &&
			!(st.st_mode & (S_ISDIR(st.st_mode) ? S_IXOTH : S_IROTH)))
			return st.st_mode;
	}
	return 0;
}

/* Explains why dht share has not taken the file. */
static void explain_refusal(struct passing *p, const char *file)
{
	const struct local_service s = local_service_find(file);
	char path[PATH_MAX];

	if (!realpath(file, path))
		snprintf(path, sizeof(path), "%s", file);
	mode_t mode = s.top.inode != 0 ? find_closed(&s, path) : 0;
	unsigned mask = own_umask();
	if (s.top.inode == 0)
		snprintf(p->why, sizeof(p->why),
			"%.300s is not shared: no dht share here offers it to other machines",
			dirname(path));
	else if (mode == 0)
		snprintf(p->why, sizeof(p->why), "%s",
			"dht share has not taken the file: another fetch may be downloading it "
			"too");
	else if (mask & (S_ISDIR(mode) ? S_IXOTH : S_IROTH))
		snprintf(p->why, sizeof(p->why),
			"the umask is %03o, so dht share may not read the file: use umask 022, or "
			"give "
			"the folder to a group of dht share",
			mask);
	else if (S_ISDIR(mode))
		snprintf(p->why, sizeof(p->why),
			"dht share may not enter %.300s, which has mode %03o", path,
			mode & ACCESSPERMS);
	else
		snprintf(p->why, sizeof(p->why),
			"dht share may not read the file: its mode is %03o, from the list, the "
			"file that it replaces, or an earlier fetch",
			mode & ACCESSPERMS);
}

static void ask_head(struct passing *p, const struct download *d)
{
	const struct membership *m = &d->line;

	p->has_asked = true;
	p->head = m->head;
	p->self = download_own_address(d, &m->head.ip);
	p->call = (struct line_client){.route = "reach", .timeout_ms = ASK_MS};
	char *text = line_write_join(&(struct line_join){.member = p->self});
	if (text)
		line_client_start(&p->call, &p->head, d->verify.sha256, text, NULL);
	free(text);
}

static void read_answer(struct passing *p)
{
	json_t *answer = p->call.status == 200 ? json_loadb(p->call.text, p->call.len, 0, NULL)
	                                       : NULL;
	char head[IP_TEXT_MAX], self[ADDR_TEXT_MAX];

	ip_format(&p->head.ip, head);
	addr_format(&p->self, self);
	if (json_is_false(json_object_get(answer, "reached")))
		snprintf(p->why, sizeof(p->why),
			"%s cannot connect to %s: open this port in the firewall, and check "
			"share.to",
			head, self);
	json_decref(answer);
	line_client_fini(&p->call);
}

bool passing_step(struct passing *p, const struct download *d, const char *file)
{
	const struct membership *m = &d->line;
	/* Machines that fetch a small file from a URL form a line too, but little depends on it. */
	bool matters = m->status.total >= LINE_FILE_MIN
	                       ? m->is_placed || m->status.role == LINE_HEAD
	                       : m->is_placed && !m->head_loads;

	if (p->why[0])
		return false;
	if (matters && (m->addresses.count == 0 || m->is_withheld))
		explain_refusal(p, file);
	else if (m->addresses.count > 0 && m->is_placed && !p->has_asked)
		ask_head(p, d);
	else if (line_client_advance(&p->call, 0))
		read_answer(p);
	return p->why[0] != '\0';
}

void passing_fini(struct passing *p)
{
	line_client_fini(&p->call);
}
