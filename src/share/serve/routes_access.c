/* SPDX-License-Identifier: BSD-2-Clause */
/* The rule for private files: who is a guest, and which copies a guest gets. */
#include <errno.h>

#include "folder/folders.h"
#include "list/sums.h"
#include "share/line/bulk.h"
#include "share/peers/head.h"
#include "share/peers/peer_error.h"
#include "share/serve/kept_files.h"
#include "share/serve/routes_impl.h"
#include "share/tls/encryption.h"
#include "sys/fd.h"

bool routes_trusts(const struct routes *routes, const struct http_request *r)
{
	if (http_header(r, HEAD_GUEST))
		return false;
	return http_identity(r) ? !pass_is_for_guest(http_identity(r))
	                        : encryption_trusts(routes->encryption, http_user(r));
}

struct asker routes_asker(const struct routes *routes, const struct http_request *r)
{
	const struct addr client = http_client(r), local = http_local(r);
	/* In the mode "accept", the other machines may not have the key yet. */
	bool is_excused = !routes->must_relay && !http_identity(r) && !http_header(r, HEAD_GUEST) &&
	                  !routes_is_own(&client, &local);

	return (struct asker){routes, client.ip,
		.is_guest = routes->has_key && !is_excused && !routes_trusts(routes, r)};
}

struct opened routes_open(const struct asker *a, const uint8_t sha256[static 32], unsigned flags)
{
	struct folders *folders = a->routes->folders;
	bool is_judged = a->is_guest || flags & ROUTES_JUDGE;
	unsigned how = is_judged ? FOLDERS_PUBLIC : FOLDERS_ANY;
	struct opened file = {};

	file.fd = a->memo ? folders_open_next(folders, sha256, &file.size, how, a->memo)
	                  : folders_open(folders, sha256, &file.size, how);
	file.is_private = file.fd < 0 && errno == EACCES;
	if (file.is_private && !a->is_guest)
		file.fd = folders_open(folders, sha256, &file.size, FOLDERS_ANY);
	if (file.fd < 0 && flags & ROUTES_CONTINUES)
		file.fd = kept_files_open(a->routes->kept,
			&(struct kept_key){sha256, a->ip, a->is_guest}, &file.size);
	return file;
}

char routes_judge(const struct asker *a, const uint8_t sha256[static 32])
{
	const struct opened file = routes_open(a, sha256, ROUTES_JUDGE);

	fd_close(file.fd);
	return file.is_private ? BULK_PRIVATE : file.fd >= 0 ? BULK_PUBLIC : BULK_ABSENT;
}

char routes_judge_list(const struct asker *a, const uint8_t sha256[static 32])
{
	struct sums sums = {};
	uint64_t size;
	int fd = folders_open(a->routes->folders, sha256, &size, FOLDERS_ANY);

	if (fd < 0)
		return BULK_ABSENT;
	bool is_right = size <= ROUTES_LIST_MAX && sums_read(&sums, fd, "", &(struct fault){}) == 0;
	for (size_t i = 0; is_right && i < sums.count; i++)
		is_right = !sums_is_public_file(&sums, &sums.entries[i]) ||
		           routes_judge(a, sums.entries[i].sha256) == BULK_PUBLIC;
	sums_free(&sums);
	fd_close(fd);
	return is_right ? BULK_PUBLIC : BULK_PRIVATE;
}

unsigned routes_read_line(const struct asker *a, struct upload_request request,
	const struct line_claim *claim, struct http_stream *stream, uint64_t *total)
{
	request.is_for_guest = a->is_guest;
	return upload_read(a->routes->uploads, &request, claim, stream, total);
}

void routes_refuse_private(struct http_request *r)
{
	static const char line[] =
		"This file is private. To get it, " PEER_PRIVATE_CURE
		". If only the process has that group, and not its user, use dht fetch.\n";

	http_answer(r, &(struct http_answer){.status = 403,
			       .type = "text/plain; charset=utf-8",
			       .headers = &(struct http_header){HEAD_PRIVATE, "yes"},
			       .header_count = 1,
			       .body = line,
			       .length = sizeof(line) - 1});
}
