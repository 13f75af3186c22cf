/* SPDX-License-Identifier: BSD-2-Clause */
/* Prepares the coded requests for small files. */
#include <limits.h>
#include <sys/param.h>

#include "share/download/small_files_impl.h"
#include "sys/clock.h"

#define OLD_FACTOR 4 /* of an old file, at most so many times the new size is scanned */

/* Small files are asked for without HEAD, but the holders of the list have been asked. */
static bool may_offer(const struct small_slot *s)
{
	const struct lookup_answer *holders = &s->batch->download->answer;

	for (size_t i = 0; i < holders->count; i++)
		if (addr_equal(&holders->providers[i], &s->source->at))
			return holders->has_coding[i];
	return s->follows;
}

/* Files that are tiny still shrink together. */
static uint64_t planned_size(const struct small_file *job)
{
	return MIN(MAX(job->size, CHOICE_FILE_MIN), SMALL_FILE_MAX);
}

struct choice_plan small_plan(struct small_slot *s, const struct wish *w)
{
	s->choice = download_choice(s->batch->download, &s->source->at, may_offer(s));
	s->file = (struct choice_file){planned_size(w->job), .has_old = w->job->old.open != NULL};
	if (w->start)
		return (struct choice_plan){CHOICE_PLAIN, UINT64_MAX, CHOICE_NO_REASON};
	return choice_next(s->choice, &s->file, 0);
}

bool small_start_coded(struct small_slot *s, const struct peer_ask *plain)
{
	const struct coded_conf conf = {&s->batch->pool, &s->request, s->choice, &s->file,
		.begun_us = clock_monotonic_us()};
	const struct wish *w;
	unsigned least = UINT_MAX;

	if (!(s->coded = coded_new(&conf, plain)))
		return false;
	for (w = wish_first(&s->wishes); w; w = wish_after(&s->wishes, &w->link))
		least = MIN(least, w->job->privacy);
	for (w = wish_first(&s->wishes); w; w = wish_after(&s->wishes, &w->link)) {
		const struct small_file *job = w->job;
		/* The provider can have any named chunk copied into any file of the request, which
		 * is passed on before it is verified. */
		bool may_name = job->old.open && job->privacy == least &&
		                s->choice->names_loss_us == 0;
		coded_add(s->coded, planned_size(job), job->privacy > 0,
			may_name ? &job->old : NULL,
			(struct choice_range){0, OLD_FACTOR * planned_size(job)});
	}
	return true;
}
