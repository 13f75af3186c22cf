/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/address_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "sys/fd.h"
#include "sys/replace.h"

static struct ip nearest_address(const struct config *c)
{
	const struct ip_list *more = &c->listen.client_addresses;
	struct ip ip = c->listen.address.ip;

	for (size_t i = 0; i < more->count && !ip_is_loopback(&ip); i++) {
		if (ip_is_unspecified(&more->v[i]))
			(void)ip_parse(ip_is_v4(&more->v[i]) ? "127.0.0.1" : "::1", &ip);
		else if (ip_is_loopback(&more->v[i]))
			ip = more->v[i];
	}
	return ip;
}

/* Replaces a file by one with `before` and this server's address, and a line for each other. */
static int write_file(const char *folder, const char *name, const char *before,
	const struct config *c, const struct other_servers *others)
{
	char path[PATH_MAX], temp[PATH_MAX], text[ADDR_TEXT_MAX];
	struct replace r = {.folder = AT_FDCWD, .name = path, .temp = temp};

	addr_format(&(struct addr){nearest_address(c), (uint16_t)c->listen.client_port}, text);
	snprintf(path, sizeof(path), "%s/%s", folder, name);
	snprintf(temp, sizeof(temp), "%s/%s.new", folder, name);
	replace_open(&r, 0644);
	if (r.error == 0 && (fchmod(r.fd, 0644) != 0 || dprintf(r.fd, "%s%s\n", before, text) <= 0))
		r.error = errno;
	for (size_t i = 0; r.error == 0 && i < others->count; i++) {
		addr_format(&others->at[i], text);
		if (dprintf(r.fd, "%s\n", text) <= 0)
			r.error = errno;
	}
	errno = replace_finish(&r);
	return errno == 0 ? 0 : -1;
}

/* A follower's sandbox has bound the file itself, and would never see one that replaces it. Readers
 * take only the first line, which one write() changes. */
int address_file_write(const char *folder, const struct config *c)
{
	char path[PATH_MAX], text[ADDR_TEXT_MAX + 1];

	addr_format(&(struct addr){nearest_address(c), (uint16_t)c->listen.client_port}, text);
	size_t len = strlen(strcat(text, "\n"));
	snprintf(path, sizeof(path), "%s/address", folder);
	int fd = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	bool is_overwritten = fd >= 0 && write(fd, text, len) == (ssize_t)len &&
	                      ftruncate(fd, (off_t)len) == 0;
	fd_close(fd);
	return is_overwritten ? 0 : write_file(folder, "address", "", c, &(struct other_servers){});
}

int address_file_write_servers(
	const char *folder, const struct config *c, const struct other_servers *others)
{
	return write_file(folder, "servers", "for ", c, others);
}
