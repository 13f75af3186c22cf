/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/membersfile.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/checksum.h"
#include "sys/fd.h"
#include "sys/replace.h"

#define MEMBERS     "members"
#define MEMBERS_NEW "members.new"

#define KIND   "dht members "
#define FORMAT KIND "1 "
#define SUM    16

struct head {
	char text[sizeof(FORMAT) + SUM + 1 + NAME_MAX + 1];
	size_t len;
};

static struct head head_of(const char *cluster, const uint8_t *bytes, size_t len)
{
	struct head h;

	assert(strlen(cluster) <= NAME_MAX);
	h.len = (size_t)snprintf(h.text, sizeof(h.text), FORMAT "%0*" PRIx64 " %s\n", SUM,
		checksum64(bytes, len), cluster);
	return h;
}

/* ---- Reading ---- */

/* Compares the file's header with the expected one. Returns NULL if they match, otherwise the
 * reason why not. */
static const char *judge(const struct head *is, const struct head *ours)
{
	const size_t format = sizeof(FORMAT) - 1, name = format + SUM + 1;

	if (is->len < name || memcmp(is->text, KIND, sizeof(KIND) - 1) != 0)
		return "it is damaged";
	if (memcmp(is->text, FORMAT, format) != 0)
		return "it has the format of a newer dhtd";
	if (is->len < ours->len ||
		memcmp(is->text + name, ours->text + name, ours->len - name) != 0)
		return "it belongs to another cluster";
	return memcmp(is->text, ours->text, ours->len) == 0 ? NULL : "it is damaged";
}

/* Reads and validates the file. Returns NULL, or the reason why it cannot be used. */
static const char *read_file(
	int fd, const char *cluster, uint8_t to[static MEMBERSFILE_MAX], size_t *len)
{
	struct head is, ours = head_of(cluster, NULL, 0);
	struct stat st;

	if (fstat(fd, &st) != 0)
		return strerror(errno);
	if (!S_ISREG(st.st_mode))
		return "it is not a file";
	if (st.st_size > (off_t)(ours.len + MEMBERSFILE_MAX))
		return "it is too long";
	ssize_t head = pread(fd, is.text, ours.len, 0);
	ssize_t rest = pread(fd, to, MEMBERSFILE_MAX, (off_t)ours.len);
	if (head < 0 || rest < 0)
		return strerror(errno);
	is.len = (size_t)head;
	*len = (size_t)rest;
	ours = head_of(cluster, to, *len);
	return judge(&is, &ours);
}

static void set_aside(int at, const char *folder, const char *why, struct statefile_found *found)
{
	int err = statefile_set_aside(at, MEMBERS, why, false, found);

	if (err)
		snprintf(found->fault, sizeof(found->fault),
			"%.150s/" MEMBERS " could not be used: %.50s; cannot set it aside: %.50s",
			folder, why, strerror(err));
}

static int open_members(int at)
{
	return at < 0 ? -1 : openat(at, MEMBERS, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

size_t membersfile_read(const char *folder, const char *cluster, uint8_t to[static MEMBERSFILE_MAX],
	struct statefile_found *found)
{
	size_t len = 0;
	int at = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int fd = open_members(at);
	const char *why = fd < 0 && errno != ENOENT ? strerror(errno) : NULL;

	*found = (struct statefile_found){};
	if (fd >= 0) {
		why = read_file(fd, cluster, to, &len);
		close(fd);
	}
	if (why)
		set_aside(at, folder, why, found);
	fd_close(at);
	return why ? 0 : len;
}

size_t membersfile_peek(const char *folder, const char *cluster, uint8_t to[static MEMBERSFILE_MAX])
{
	size_t len = 0;
	int at = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC), fd = open_members(at);
	bool is_good = fd >= 0 && !read_file(fd, cluster, to, &len);

	fd_close(fd);
	fd_close(at);
	return is_good ? len : 0;
}

/* ---- Writing ---- */

/* Removes the temporary file of a failed write, and syncs the folder before the name is reused.
 * Otherwise, after a crash, the rename could turn out to have installed that old file. */
static int remove_new(int at)
{
	if (unlinkat(at, MEMBERS_NEW, 0) != 0)
		return errno == ENOENT ? 0 : errno;
	return fsync(at) == 0 ? 0 : errno;
}

/* Replaces the members file. It creates a new temporary file each time, because after a failed
 * write the bytes of a file may never reach the disk. */
static int replace_members(int at, const struct head *h, const uint8_t *bytes, size_t len)
{
	struct replace r = {.folder = at, .name = MEMBERS, .temp = MEMBERS_NEW, .sync = true};
	int err = remove_new(at);

	if (err)
		return err;
	replace_open(&r, 0600);
	replace_write(&r, h->text, h->len);
	replace_write(&r, bytes, len);
	err = replace_finish(&r);
	/* Sync the folder, so that the rename or removal of the temporary file is on the disk. */
	if (r.fd >= 0 && fsync(at) != 0 && err == 0)
		err = errno;
	return err;
}

int membersfile_write(const char *folder, const char *cluster, const uint8_t *bytes, size_t len)
{
	const struct head h = head_of(cluster, bytes, len);
	int at = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	assert(len <= MEMBERSFILE_MAX);
	if (at < 0)
		return errno;
	int err = replace_members(at, &h, bytes, len);
	close(at);
	return err;
}
