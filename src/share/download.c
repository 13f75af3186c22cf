/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download.h"

#include <errno.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stdarg.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "share/request.h"
#include "tools/common/clock.h"
#include "tools/common/text.h"
#include "tools/dht/connect.h"

#define CONNECT_MS  3000L
#define SLOW_BYTES  100000L /* a second: a provider that is slower is left */
#define SLOW_S      5L      /* after this time */
#define BUFFER      (512L * 1024)
#define IDLE_ROUNDS 3    /* rounds over all providers that brought nothing, and then no more */
#define IDLE_MS     5000 /* or one that took so long */
#define PAUSE_MS    500  /* after the first of them; the next pauses are longer */
#define STEP_MIN    4096 /* bytes that a round has to bring */

/* The answer of one provider. */
struct transfer {
	struct download *download;
	const struct addr *from;
	CURL *request;
	bool accepted;
	uint64_t skip;  /* bytes to come that are in the file already */
	uint64_t total; /* bytes of the whole file, as the provider says */
	int error;      /* errno, when the file could not be written */
};

/* Notes what is wrong with a provider. Returns false. */
__attribute__((format(printf, 2, 3))) static bool trouble(
	struct transfer *t, const char *format, ...)
{
	char *text = t->download->trouble;
	size_t size = sizeof(t->download->trouble), at;
	va_list args;

	addr_format(t->from, text);
	at = strlen(text);
	va_start(args, format);
	vsnprintf(text + at, size - at, format, args);
	va_end(args);
	return false;
}

static bool has_room(const struct assembly *a, uint64_t bytes)
{
	struct statvfs fs;

	/* File systems without a limit, such as ramfs, say that they have no blocks. */
	return fstatvfs(a->fd, &fs) != 0 || fs.f_blocks == 0 || bytes / fs.f_frsize < fs.f_bavail;
}

/* Whether the answer is the file, or what is missing of it. */
static bool accept_answer(struct transfer *t)
{
	struct assembly *a = &t->download->assembly;
	const char *range = request_header(t->request, "Content-Range", 0);
	long status = request_status(t->request);
	char start[32], size[TEXT_DURATION_MAX];
	curl_off_t length = -1;

	curl_easy_getinfo(t->request, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
	snprintf(start, sizeof(start), "bytes %" PRIu64 "-", a->size);
	if (status != 200 && (status != 206 || a->size == 0))
		return trouble(t, " answered %ld", status);
	if (status == 206 && (!range || strncmp(range, start, strlen(start)) != 0))
		return trouble(t, " sent another part than was asked for");
	if (request_header(t->request, "Content-Encoding", 0))
		return trouble(t, " sent it compressed");
	if (length < 0)
		return trouble(t, " did not say how long it is");
	t->skip = status == 200 ? a->size : 0;
	t->total = (uint64_t)length + (status == 206 ? a->size : 0);
	text_bytes(t->total, size);
	if (t->total > a->size && !has_room(a, t->total - a->size))
		return trouble(t, " says that it has %s, and there is no room for that", size);
	assembly_begin(a, t->from);
	return t->accepted = true;
}

static size_t on_body(char *data, size_t one, size_t len, void *arg)
{
	struct transfer *t = arg;
	struct download *d = t->download;

	(void)one;
	if (!t->accepted && !accept_answer(t))
		return 0;
	size_t known = t->skip < len ? (size_t)t->skip : len;
	t->skip -= known;
	if (assembly_add(&d->assembly, data + known, len - known) != 0) {
		t->error = errno;
		return 0;
	}
	progress_step(&d->progress, d->assembly.size >> 20, t->total >> 20);
	return len;
}

static bool prepare(struct transfer *t)
{
	CURL *r = t->request;
	char range[32];

	snprintf(range, sizeof(range), "%" PRIu64 "-", t->download->assembly.size);
	return r &&
	       curl_easy_setopt(r, CURLOPT_RANGE, t->download->assembly.size > 0 ? range : NULL) ==
	               CURLE_OK &&
	       curl_easy_setopt(r, CURLOPT_WRITEFUNCTION, on_body) == CURLE_OK &&
	       curl_easy_setopt(r, CURLOPT_WRITEDATA, t) == CURLE_OK &&
	       curl_easy_setopt(r, CURLOPT_BUFFERSIZE, BUFFER) == CURLE_OK &&
	       curl_easy_setopt(r, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS) == CURLE_OK &&
	       curl_easy_setopt(r, CURLOPT_LOW_SPEED_LIMIT, SLOW_BYTES) == CURLE_OK &&
	       curl_easy_setopt(r, CURLOPT_LOW_SPEED_TIME, SLOW_S) == CURLE_OK;
}

/* Whether the provider has sent all that it has. */
static bool is_complete(struct transfer *t, CURLcode result)
{
	struct assembly *a = &t->download->assembly;

	/* Its file is not longer than what is here. on_body() refuses the text that may follow. */
	if (request_status(t->request) == 416 && a->size > 0) {
		assembly_begin(a, t->from);
		return true;
	}
	if (result == CURLE_OK)
		return t->accepted || accept_answer(t);
	if (result != CURLE_WRITE_ERROR)
		trouble(t, " stopped: %s", curl_easy_strerror(result));
	return false;
}

/* Asks one provider for what is missing. 1: the file is right. 0: go on elsewhere. -1 with errno:
 * the file cannot be written. */
static int take_from(struct download *d, const struct addr *from)
{
	struct transfer t = {.download = d, .from = from};
	int result = -1;

	t.request = request_new(from, d->assembly.sha256);
	errno = ENOMEM;
	if (!prepare(&t))
		goto out;
	bool complete = is_complete(&t, curl_easy_perform(t.request));
	result = t.error ? -1 : 0;
	errno = t.error;
	if (!complete)
		goto out;
	if (assembly_is_right(&d->assembly)) {
		result = 1;
		goto out;
	}
	if (assembly_begins_unknown(&d->assembly)) {
		trouble(&t, " sent what does not fit the part that was here");
	} else {
		trouble(&t, " sent wrong bytes%s",
			d->assembly.part_count > 1 ? ", or a provider before it did" : "");
		d->liars[d->liar_count++ % DOWNLOAD_LIARS] = *from;
	}
	progress_end(&d->progress);
	console_note(&d->session->console, "%s", d->trouble);
	result = assembly_blame(&d->assembly);
out:
	curl_easy_cleanup(t.request);
	return result;
}

static bool has_lied(const struct download *d, const struct addr *provider)
{
	for (unsigned i = 0; i < d->liar_count && i < DOWNLOAD_LIARS; i++)
		if (addr_equal(&d->liars[i], provider))
			return true;
	return false;
}

/* Takes the provider out of the answer that is to be asked first. */
static struct addr take_best(const struct download *d, struct finder_answer *a)
{
	size_t best = 0;

	for (size_t i = 1; i < a->count; i++) {
		bool lied = has_lied(d, &a->providers[i]);
		if (lied != has_lied(d, &a->providers[best]) ? !lied : a->sizes[i] < a->sizes[best])
			best = i;
	}
	struct addr provider = a->providers[best];
	a->count--;
	for (size_t i = best; i < a->count; i++) {
		a->providers[i] = a->providers[i + 1];
		a->sizes[i] = a->sizes[i + 1];
	}
	return provider;
}

/* Asks all providers that are trusted, one after the other, until the file is right. *asked counts
 * them. */
static int take_from_all(struct download *d, struct finder_answer *a, size_t *asked)
{
	int result = 0;

	*asked = 0;
	while (a->count > 0 && result == 0) {
		struct addr from = take_best(d, a);
		if (!assembly_trusts(&d->assembly, &from))
			continue;
		++*asked;
		result = take_from(d, &from);
	}
	return result;
}

/* ---- Whom to ask ---- */

struct reply {
	sem_t there;
	int error;
	struct finder_answer answer;
};

static void on_answer(void *arg, int error, const struct finder_answer *answer)
{
	struct reply *r = arg;

	r->error = error;
	r->answer = *answer;
	sem_post(&r->there);
}

static int find(struct download *d, struct finder_answer *answer)
{
	struct reply r;

	sem_init(&r.there, 0, 0);
	finder_ask(d->finder, d->assembly.sha256, on_answer, &r);
	while (sem_wait(&r.there) != 0)
		;
	sem_destroy(&r.there);
	*answer = r.answer;
	return r.error;
}

static int nobody_fault(struct download *d, const struct finder_answer *a)
{
	struct fault *f = &d->session->console.fault;
	char hash[65];

	hex_encode(d->assembly.sha256, 32, hash);
	if (a->named == 0)
		return fault_set(f, EXIT_NOT_FOUND, "nobody", NULL, "nobody has %s", hash);
	if (a->outside == a->named)
		return fault_set(f, EXIT_NOT_FOUND, "notNear",
			"--neighbours NETWORK allows others; dht get lists them",
			"%s is only outside of the networks that files may come from", hash);
	return fault_set(f, EXIT_NO_ANSWER, "noProvider", "is dht share running there?",
		"no machine that has announced %s answers as it should", hash);
}

static void pause_ms(unsigned ms)
{
	struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};

	while (nanosleep(&t, &t) != 0 && errno == EINTR)
		;
}

int download_run(struct download *d)
{
	struct assembly *a = &d->assembly;
	struct finder_answer answer;
	unsigned idle = 0;

	for (bool first = true; idle < IDLE_ROUNDS; first = false) {
		uint64_t size = a->size, begun_ms = clock_ms();
		unsigned taken_back = a->taken_back;
		size_t asked, found;
		int err = first && d->unanswered ? d->unanswered : find(d, &answer), result;

		if (err && first)
			return connect_fault(d->session, d->unanswered = err);
		if (answer.count == 0 && first)
			return nobody_fault(d, &answer);
		found = answer.count;
		result = take_from_all(d, &answer, &asked);
		if (result > 0)
			return 0;
		if (result < 0)
			return fault_set(&d->session->console.fault, EXIT_FAILED, "file", NULL,
				"cannot write %s: %s", d->name, strerror(errno));
		finder_forget(d->finder);
		if (found > 0 && asked == 0 && assembly_step_back(a))
			continue;
		if (a->size >= size + STEP_MIN || a->taken_back > taken_back)
			idle = 0;
		else if (clock_ms() - begun_ms >= IDLE_MS)
			idle = IDLE_ROUNDS;
		else if (++idle < IDLE_ROUNDS)
			pause_ms(PAUSE_MS * idle);
		/* The trusted ones deliver nothing, and one that was left out may be innocent. */
		if (idle == IDLE_ROUNDS && asked < found && assembly_doubts_blame(a) &&
			assembly_step_back(a))
			idle = 0;
	}
	return fault_set(&d->session->console.fault, EXIT_FAILED, "undelivered", NULL,
		"nobody could deliver it: %s", d->trouble);
}
