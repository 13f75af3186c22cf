/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/fetcher.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/line/door.h"
#include "sys/file_limit.h"
#include "tools/common/cells.h"
#include "tools/dht/connect.h"

static bool on_step(void *arg, const struct transfer *t)
{
	struct fetcher *fe = arg;
	struct fetcher_progress p = {.name = fe->place.name, .bytes = fe->download.assembly.size};

	if (t && t->accepted) {
		p.total = t->total;
		p.from = t->name;
	}
	fe->progress(fe->arg, &p);
	return true;
}

static void on_note(void *arg, const char *line)
{
	struct fetcher *fe = arg;

	fe->progress(fe->arg, NULL);
	console_note(&fe->session->console, "%s", line);
}

static int nobody_fault(const struct download *d, struct fault *f)
{
	const struct finder_answer *a = &d->answer;
	char hash[65], text[TROUBLE_TEXT_MAX];

	hex_encode(d->assembly.sha256, 32, hash);
	if (a->named == 0)
		return fault_set(f, EXIT_NOT_FOUND, "nobody", NULL, "nobody has %s", hash);
	if (a->outside == a->named)
		return fault_set(f, EXIT_NOT_FOUND, "notNear",
			"list them with dht get, and allow their network with --neighbours",
			"all machines that have %s are outside the allowed networks", hash);
	return fault_set(f, EXIT_NO_ANSWER, "noProvider", trouble_hint(&a->trouble),
		"none of the machines that announced %s serves it: %s", hash,
		a->trouble.kind == TROUBLE_NONE ? "none has announced a port"
						: trouble_format(&a->trouble, text));
}

/* Downloads the bytes that the assembly lacks. Returns 0, or the exit status of the error. */
static int complete(struct fetcher *fe, const char *name)
{
	struct fault *f = &fe->session->console.fault;
	struct download *d = &fe->download;

	if (fe->unanswered && !d->url && !assembly_is_right(&d->assembly))
		return connect_fault(fe->session, fe->unanswered);
	switch (download_run(d)) {
	case DOWNLOAD_DONE: return 0;
	case DOWNLOAD_NO_DIRECTORY: return connect_fault(fe->session, fe->unanswered = d->error);
	case DOWNLOAD_NO_PROVIDER: return nobody_fault(d, f);
	case DOWNLOAD_NO_ROOM:
		return fault_set(f, EXIT_FAILED, "file", NULL, "cannot write %s: %s: %s", name,
			strerror(ENOSPC), d->trouble);
	case DOWNLOAD_BROKEN:
		return fault_set(f, EXIT_FAILED, "file", NULL, "cannot write %s: %s", name,
			strerror(d->error));
	default:
		return fault_set(f, EXIT_FAILED, "undelivered", NULL,
			"no machine could deliver the file: %s", d->trouble);
	}
}

/* Whether the file already exists with the right hash. */
static bool is_there(const char *path, const struct dht_hash *hash)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct dht_hash found;
	bool same;

	if (fd < 0)
		return false;
	same = dht_hash_fd(fd, &found) == 0 && memcmp(found.bytes, hash->bytes, hash->len) == 0;
	close(fd);
	return same;
}

static int fetch_into(struct fetcher *fe, struct place *p, const struct dht_hash *hash)
{
	struct fault *f = &fe->session->console.fault;
	struct door_guest guest = {.part = p->part, .sha256 = hash->bytes, .fd = -1};

	if (assembly_open(&fe->download.assembly, p->fd, hash->bytes) != 0)
		return fault_set(f, EXIT_FAILED, "file", NULL, "cannot read %s: %s", p->part,
			strerror(errno));
	fe->download.outlet = door_outlet(&guest);
	on_step(fe, NULL);
	int status = complete(fe, p->name);
	fe->progress(fe->arg, NULL);
	door_leave(&guest);
	return status ? status : place_finish(p, f);
}

/* Fetches the file unless it is already there. Waits while another process is fetching it. Returns
 * 0, or the exit status of the error. */
static int provide(struct fetcher *fe, struct place *p, const char *to, const struct dht_hash *hash)
{
	struct console *c = &fe->session->console;
	char text[HASH_TEXT_MAX];

	dht_hash_format(hash, text);
	for (bool told = false; place_find(p, to, text, &c->fault) == 0; told = true) {
		if (is_there(p->path, hash) || place_open(p, &c->fault) != 0)
			break;
		if (!p->is_busy)
			return fetch_into(fe, p, hash);
		if (!told)
			console_note(c, "%s is in use by another dht fetch: waiting", p->part);
		place_wait(p);
	}
	return c->fault.status;
}

int fetcher_get(struct fetcher *f, const struct dht_hash *hash, const char *to, const char *url)
{
	f->download.assembly = (struct assembly){0};
	f->download.url = url;
	int status = provide(f, &f->place, to, hash);
	if (status != 0)
		place_leave(&f->place);
	return status;
}

int fetcher_init(struct fetcher *f, const struct neighbours *near)
{
	struct dht_options servers;
	struct named_key key = {0};
	const struct finder_conf conf = {.servers = &servers,
		.neighbours = near->networks,
		.neighbour_count = near->count,
		.patience_ms = FINDER_PROOF_MS};
	int status = connect_options(f->session, &key, &servers), err = 0;

	f->download = (struct download){
		.joins_lines = true, .step = on_step, .note = on_note, .arg = f};
	file_limit_raise(); /* many providers may be asked at once, each over its own socket */
	if (status == 0)
		err = finder_new(&f->download.finder, &conf);
	explicit_bzero(&key, sizeof(key));
	return err ? connect_fault(f->session, err) : status;
}

void fetcher_fini(struct fetcher *f)
{
	download_fini(&f->download);
	finder_free(f->download.finder);
}
