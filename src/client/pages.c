/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The pages of a lookup. A cursor is a bit for the address family and a hash of the provider's
 * address, so the providers of a family are spread evenly over its cursors. After the first page,
 * the lookup cuts the remaining cursors into ranges, and reads these side by side. Each further
 * page is a request of its own, whose parent is the lookup.
 *
 * A sample reads only a window, which begins at a random cursor and may wrap around. It is the same
 * in both families, so each provider has the same chance. If it has too few, it is doubled.
 *
 *     IPv4  ├───────▓▓▓▓──────────────┤   IPv6  ├───────▓▓▓▓──────────────┤
 */
#include <sys/param.h>

#include "client/requester_impl.h"
#include "wire/list.h"

#define PAGES_MAX   65536 /* in the lookup of one hash */
#define RANGES_MAX  16    /* a range is not cut while its lookup has so many */
#define RANGE_PAGES 2     /* the least for a range, as about half of its last page is wasted */

/* How many providers a sample's window is to have: enough that it seldom has too few. */
static uint32_t window_providers(const struct request *lookup)
{
	return lookup->sample + lookup->sample / 8u + 8;
}

void pages_init(struct requester *r, struct request *q)
{
	link_init(&q->ranges);
	q->last = UINT32_MAX;
	if (!q->sample)
		return;
	q->most = (uint16_t)MIN(2 * window_providers(q), UINT16_MAX);
	/* Samples that are started together get the same machines. */
	if (!queue_first(r, REQUEST_GET))
		r->window_start = rng_below(&r->rng, FAMILY_CURSORS);
	q->window_start = r->window_start;
}

/* Asks for the first page of a range of cursors. */
static void ask(struct requester *r, struct request *lookup, uint32_t first, uint32_t last)
{
	struct request *page = request_child(r, lookup);

	if (!page) {
		lookup->error = DHT_ERR_MEMORY;
		return;
	}
	page->cursor = first;
	page->last = last;
	link_append(&lookup->ranges, &page->ranges);
	lookup->range_count++;
	request_enqueue(r, page, true);
}

/* Asks for what follows q's page in its range. The page shows how close together the providers of
 * its family are. The last piece may go on into the next family, and is cut when it gets there. */
static void ask_rest(
	struct requester *r, struct request *lookup, struct request *q, const struct section *page)
{
	uint32_t left = MIN(q->last, page->next | (FAMILY_CURSORS - 1)) - page->next;
	uint64_t pages = MIN(left / (page->next - q->cursor + UINT64_C(1)),
		page->total / (page->providers.len / MSG_PROVIDER_LEN + 1));
	uint32_t room = RANGES_MAX - MIN(lookup->range_count - (q != lookup), RANGES_MAX);
	uint32_t pieces = (uint32_t)MAX(1, MIN(pages / RANGE_PAGES, room)), step = left / pieces;

	for (uint32_t i = 0, at = page->next; i < pieces; i++, at += step)
		ask(r, lookup, at, i + 1 < pieces ? at + step - 1 : q->last);
}

/* Widens a sample's window to so many cursors of each family, and asks for the new ones. */
static void widen(struct requester *r, struct request *lookup, uint64_t window)
{
	window = MIN(window, FAMILY_CURSORS);
	while (lookup->window < window) {
		uint32_t first = (lookup->window_start + lookup->window) % FAMILY_CURSORS;
		uint32_t width = (uint32_t)MIN(window - lookup->window, FAMILY_CURSORS - first);
		lookup->window += width;
		ask(r, lookup, first, first + width - 1);
		ask(r, lookup, FAMILY_CURSORS + first, FAMILY_CURSORS + first + width - 1);
	}
}

/* A page may reach beyond the end of its range. A sample leaves that part out, to stay fair. */
static int add_page(struct request *lookup, const struct request *q, struct span rest)
{
	struct provider p;
	int err = 0;

	while (err == 0 && provider_next(&rest, &p)) {
		if (lookup->window && provider_cursor(&p.ip, p.port) > q->last)
			break;
		struct dht_provider one = provider_of(&p.ip, p.port, p.ttl_s);
		err = providers_add(&lookup->found, &one);
	}
	return err;
}

/* Ends the lookup, unless it waits for pages or its sample is too small. */
static void settle(struct requester *r, struct request *lookup)
{
	lookup->place = PLACE_HELD;
	lookup->batch = NULL;
	if (lookup->range_count == 0 && !lookup->error)
		lookup->error = providers_unique(&lookup->found, &r->rng);
	if (lookup->range_count == 0 && !lookup->error && lookup->found.count < lookup->sample)
		widen(r, lookup, 2 * (uint64_t)lookup->window);
	if (lookup->range_count == 0)
		request_end(r, lookup, lookup->error);
}

static int take_page(
	struct requester *r, struct request *lookup, struct request *q, const struct section *page)
{
	bool goes_on = page->next != 0 && page->next <= q->last;

	lookup->total = page->total;
	if (goes_on && lookup->most != 0 && !lookup->sample)
		return DHT_ERR_PARTIAL;
	if (goes_on && ++lookup->pages >= PAGES_MAX)
		return DHT_ERR_PROTOCOL;
	if (goes_on && q == lookup && lookup->sample && page->total > window_providers(lookup)) {
		widen(r, lookup, (uint64_t)FAMILY_CURSORS * window_providers(lookup) / page->total);
		return 0;
	}
	if (goes_on)
		ask_rest(r, lookup, q, page);
	return add_page(lookup, q, page->providers);
}

void pages_take(struct requester *r, struct request *q, const struct section *page)
{
	struct request *lookup = q->parent && q->parent->kind == REQUEST_GET ? q->parent : q;
	int err = q->cancelled || lookup->error ? 0 : take_page(r, lookup, q, page);

	if (err)
		lookup->error = err;
	if (q == lookup)
		settle(r, lookup);
	else
		request_end(r, q, 0);
}

void pages_ended(struct requester *r, struct request *lookup, struct request *page)
{
	link_remove(&page->ranges);
	lookup->range_count--;
	if (page->error)
		lookup->error = page->error;
	settle(r, lookup);
}
