/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hosts_text: adds the mirror to the text of containerd's hosts.toml, and takes it out again. Pure.
 *
 *     server = "https://registry.example"
 *     # dht mirror: begin; 'dht mirror remove' takes these lines away
 *     ca = ["ca.crt"] # dht mirror
 *     [host."http://127.0.0.1:8480"] # dht mirror
 *       capabilities = ["pull"] # dht mirror
 *     # dht mirror: end
 *     [host."https://cache.example"]
 *
 * The lines go before the first table: keys above it are about the registry itself, and containerd
 * tries the hosts in their order. The first of the lines also says what else has to be undone, so
 * no state is kept elsewhere. Taking them out gives back the old text, byte for byte.
 *
 * containerd reads a folder's certificates by itself only if it finds no hosts in hosts.toml. So
 * the first host that is added brings their names with it.
 */
#ifndef DHT_SHARE_CONTAINERD_HOSTS_TEXT_H
#define DHT_SHARE_CONTAINERD_HOSTS_TEXT_H

#include <stdbool.h>

/* What was there before the mirror. */
struct hosts_past {
	bool no_file;
	unsigned no_folders; /* so many of the folders above the file were made for it */
};

struct hosts_wish {
	const char *url;         /* needs no escapes in TOML */
	const char *ca, *client; /* TOML values for the folder's certificates; NULL: it has none */
	struct hosts_past past;
};

enum hosts_result {
	HOSTS_ADDED,
	HOSTS_PRESENT, /* the text names this host already */
	HOSTS_BROKEN,  /* it is no TOML */
	HOSTS_INLINE,  /* its hosts are an inline table, which cannot be extended */
	HOSTS_NO_MEMORY,
};

/* text has none of our lines. With HOSTS_ADDED *out is the new text, for the caller to free. With
 * HOSTS_BROKEN *line is the number of the bad line. */
enum hosts_result hosts_text_add(
	const char *text, const struct hosts_wish *wish, char **out, unsigned *line);

/* Whether the text names any host. */
bool hosts_text_has_hosts(const char *text);

/* Whether "HOST:PORT" is on this machine. */
typedef bool hosts_is_here(const char *host);

/* Whether the text is valid, and names the mirror: by `url`, or by that URL's port and another name
 * of this machine, such as localhost. */
bool hosts_text_has_mirror(const char *text, const char *url, hosts_is_here *is_here);

/* Returns the text without our lines, for the caller to free; NULL if out of memory. It needs no
 * valid TOML. Keys that were added to the mirror's table go with it. The certificates' names stay
 * if the text now needs them: others have added a host, or, if the mirror goes for_good, have
 * written anything into a file that we have made. */
char *hosts_text_remove(const char *text, bool for_good, struct hosts_past *past);

#endif
