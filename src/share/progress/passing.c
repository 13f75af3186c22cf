/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress/passing.h"

#include <jansson.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder/hidden.h"
#include "share/local/local_service.h"
#include "share/progress/report.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "session/sharer.h"

#define ASK_MS (2 * LINE_REACH_MS)

/* Reads the umask without changing it, which would affect other threads. 0: not known. */
static unsigned own_umask(void)
{
	char status[256];

	fd_read_text(AT_FDCWD, "/proc/self/status", status, sizeof(status));
	const char *line = strstr(status, "\nUmask:");
	return line ? (unsigned)strtoul(line + strlen("\nUmask:"), NULL, 8) : 0;
}

/* Explains why dht share has not taken the file. */
static void explain_refusal(struct passing *p, const char *file)
{
	struct folders_top top;
	char path[PATH_MAX];
	int fd = sharer_find(file, &top);
	const struct sharer_user user = sharer_user_of(fd);
	mode_t mode = fd >= 0 ? sharer_find_closed(&user, &top, file, path) : 0;
	unsigned mask = own_umask();

	if (fd >= 0)
		close(fd);
	else if (!realpath(file, path))
		snprintf(path, sizeof(path), "%s", file);
	if (fd < 0)
		snprintf(p->why, sizeof(p->why),
			"%.300s is not shared: no dht share here offers it to other machines",
			dirname(hidden_is_own(path) ? dirname(path) : path));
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

static void ask_head(struct passing *p, const struct snapshot *now)
{
	const struct member_view *m = now->line;

	p->has_asked = true;
	p->head = m->head;
	p->self = m->self;
	p->call = (struct line_client){.route = "reach", .timeout_ms = ASK_MS};
	char *text = line_write_join(&(struct line_join){.member = p->self});
	if (text)
		line_client_start(&p->call, &p->head, now->sha256, text, NULL);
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

void passing_step(struct passing *p, const struct snapshot *now)
{
	const struct member_view *m = now->line;
	/* Machines that fetch a small file from a URL form a line too, but little depends on it. */
	bool matters = m->status.total >= LINE_FILE_MIN
	                       ? m->is_placed || m->status.role == LINE_HEAD
	                       : m->is_placed && !m->head_loads;

	if (p->why[0])
		return;
	if (matters && (!m->passes_on || now->is_withheld))
		explain_refusal(p, now->file);
	else if (m->passes_on && m->is_placed && !p->has_asked)
		ask_head(p, now);
	else if (line_client_advance(&p->call, 0))
		read_answer(p);
}

/* ---- Whether another machine is there ---- */

/* A fetch with a dht share announces that, for an hour. So only a new record counts. */
static void on_served(void *arg, int error, const struct dht_answer *answer)
{
	struct passing *p = arg;
	uint64_t age_max_s = (clock_ms() - p->begun_ms) / 1000 + 1;

	for (size_t i = 0; error == 0 && i < answer->provider_count; i++) {
		const struct dht_provider *one = &answer->providers[i];
		if (one->ttl_s + age_max_s >= REPORT_TTL_S &&
			(one->port != p->service.port || memcmp(one->ip, p->service.ip.b, 16) != 0))
			p->has_company = true;
	}
}

/* Any other fetch announces its state. Without a dht share, one of these records is our own. */
static void on_unserved(void *arg, int error, const struct dht_answer *answer)
{
	struct passing *p = arg;
	const uint8_t *first = NULL;
	struct report report;

	for (size_t i = 0; error == 0 && i < answer->provider_count; i++) {
		const struct dht_provider *one = &answer->providers[i];
		if (!report_from_port(one->port, &report) || !report_is_running(&report))
			continue;
		first = first ? first : one->ip;
		if (p->service.port != 0 || memcmp(first, one->ip, 16) != 0)
			p->has_company = true;
	}
}

bool passing_is_news(struct passing *p, const struct snapshot *now)
{
	if (!p->why[0] || p->was_told)
		return false;
	if (p->begun_ms == 0) {
		p->begun_ms = clock_ms();
		p->service = local_service_find(now->file).at;
	}
	if (now->lookup && clock_ms() >= p->looked_ms + REPORT_MS) {
		const uint8_t *subject = p->list ? p->list : now->sha256;
		const struct dht_hash served = report_key(subject, REPORT_SERVED),
				      unserved = report_key(subject, REPORT_UNSERVED);
		p->looked_ms = clock_ms();
		lookup_list(now->lookup, &served, on_served, p);
		lookup_list(now->lookup, &unserved, on_unserved, p);
	}
	bool is_behind_another = now->is_loading && now->line->status.role == LINE_MEMBER &&
	                         now->line->is_placed;
	return p->was_told = p->has_company || is_behind_another;
}

void passing_fini(struct passing *p)
{
	line_client_fini(&p->call);
}
