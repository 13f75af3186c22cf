/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/growing.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "list/file_hash.h"
#include "sys/clock.h"
#include "sys/fd.h"

#define REST_FACTOR 10 /* the pause after a failed offer, in multiples of the time that it took */

/* The file has no line of its own, and so serves no position. */
static void tell_service(struct growing *g, enum line_role role)
{
	const struct line_status status = {
		.role = role, .place.number = UINT32_MAX, .size = g->len, .total = g->total};

	agent_client_outlet(&g->agent).tell(&g->agent, &status);
}

static void close_part(struct growing *g)
{
	agent_client_close(&g->agent);
	fd_clear(&g->dest.fd);
	dest_close(&g->dest);
}

void growing_cancel(struct growing *g)
{
	if (!g->dest.is_found)
		return;
	unlinkat(g->dest.folder, dest_last_name(g->dest.part), 0);
	close_part(g);
}

/* A dht share that hangs must not cost each file a timeout. */
static bool offer_part(struct growing *g)
{
	uint64_t begun_ms = clock_ms();

	if (agent_client_outlet(&g->agent).open(&g->agent, g->total, &(struct line_addresses){}))
		return true;
	g->again_ms = begun_ms + REST_FACTOR * (clock_ms() - begun_ms);
	return false;
}

void growing_begin(struct growing *g, struct dest_folder *folder, const char *staged,
	const struct dest_access *access, size_t total, bool is_public)
{
	struct dest *dest = &g->dest;

	if (clock_ms() < g->again_ms)
		return;
	g->access = *access;
	g->agent = (struct agent_client){
		.part = dest->part, .sha256 = dest->sha256, .fd = -1, .is_public = is_public};
	g->len = 0;
	g->total = total;
	dest->access = &g->access;
	if (dest_find_staged(dest, folder, staged) != 0 ||
		dest_open(dest, &(struct fault){}) != 0 || dest->is_busy)
		close_part(g);
	else if (!offer_part(g))
		growing_cancel(g);
	else
		tell_service(g, LINE_MEMBER);
}

void growing_extend(struct growing *g, const uint8_t *data, size_t len)
{
	len = len < g->total ? len : g->total - 1;
	if (!g->dest.is_found || len <= g->len)
		return;
	if (file_write(g->dest.fd, data + g->len, len - g->len) != 0) {
		growing_cancel(g);
		return;
	}
	g->len = len;
	tell_service(g, LINE_MEMBER);
}

/* Writes all bytes again, because only those in memory are verified: another program may have
 * written to the file meanwhile. NFS reports a full disk only when a descriptor is closed. */
static bool rewrite(int fd, const uint8_t *data, size_t len)
{
	if (lseek(fd, 0, SEEK_SET) != 0 || file_write(fd, data, len) != 0 ||
		ftruncate(fd, (off_t)len) != 0)
		return false;
	int copy = dup(fd);
	return copy >= 0 && close(copy) == 0;
}

bool growing_finish(struct growing *g, const uint8_t *data, size_t len, struct stamp *stamp)
{
	struct dest *dest = &g->dest;
	const char *part = dest_last_name(dest->part);
	struct stat st;

	if (!dest->is_found || len != g->total || !rewrite(dest->fd, data, len) ||
		!dest_has_name(dest->folder, part, dest->fd)) {
		growing_cancel(g);
		return false;
	}
	dest_access_apply(&g->access, dest->fd);
	*stamp = fstat(dest->fd, &st) == 0 ? user_cache_seal(dest->fd, &st) : (struct stamp){};
	g->len = len;
	tell_service(g, LINE_WHOLE);
	fd_clear(&dest->fd); /* dht share announces no file that is open for writing */
	if (renameat(dest->folder, part, dest->folder, dest_last_name(dest->path)) != 0) {
		growing_cancel(g);
		return false;
	}
	close_part(g);
	return true;
}
