/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/lend.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder/beneath.h"
#include "folder/privacy.h"
#include "share/local/lend_protocol.h"
#include "sys/fd.h"
#include "sys/file_acl.h"
#include "sys/local_user.h"

#define ACL_MAX       4096
#define ACL_HEADER    4
#define ACL_ENTRY_LEN 8 /* tag, permissions and id, little-endian: linux/posix_acl_xattr.h */

/* Whether the user has this right, given as a bit for others, whatever groups he is in. */
static bool allows(const char *path, uid_t uid, mode_t right)
{
	uint8_t acl[ACL_MAX];
	struct stat st;

	if (lstat(path, &st) != 0)
		return false;
	if (st.st_uid == uid)
		return st.st_mode & right << 6;
	ssize_t len = lgetxattr(path, FILE_ACL_ACCESS, acl, sizeof(acl));
	for (ssize_t at = ACL_HEADER; at + ACL_ENTRY_LEN <= len; at += ACL_ENTRY_LEN)
		if (!(acl[at + 2] & right))
			return false;
	return (len >= 0 || errno != ERANGE) && (st.st_mode & right) && (st.st_mode & right << 3);
}

static bool may_read(uid_t uid, int file)
{
	char target[PATH_MAX];

	if (local_user_is_own(uid))
		return true;
	/* A mount may hide the closed folder above a content store. */
	if (!beneath_path_of(file, target) || privacy_is_layer(file))
		return false;
	bool may = allows(target, uid, S_IROTH);
	for (char *at = target; may && strcmp(at, "/") != 0;) {
		at = dirname(at);
		may = allows(at, uid, S_IXOTH);
	}
	return may;
}

bool lend_answer(
	int connection, struct folders *folders, const uint8_t sha256[static 32], bool has_key)
{
	uid_t uid = local_user_of(connection);
	int file = folders_open(
		folders, sha256, NULL, FOLDERS_PROMPTLY | (has_key ? FOLDERS_PUBLIC : 0));
	bool is_private = file < 0 && errno == EACCES;

	if (is_private)
		file = folders_open(folders, sha256, NULL, FOLDERS_PROMPTLY);
	bool is_sent = lend_send(
		connection, file >= 0 && may_read(uid, file) ? file : -1, is_private);
	fd_close(file);
	return is_sent;
}

bool lend_answer_many(int connection, struct folders *folders, const uint8_t *hashes)
{
	uid_t uid = local_user_of(connection);
	uint8_t has[LEND_MANY];

	for (size_t i = 0; i < LEND_MANY; i++) {
		int file = folders_open(
			folders, hashes + i * LEND_QUESTION_LEN, NULL, FOLDERS_PROMPTLY);
		has[i] = file >= 0 && may_read(uid, file);
		fd_close(file);
	}
	return send(connection, has, sizeof(has), MSG_NOSIGNAL) == sizeof(has);
}
