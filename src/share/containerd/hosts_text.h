/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hosts_text: adds the mirror to the text of containerd's hosts.toml, and takes it out again. Pure.
 *
 *     server = "https://registry.example"
 *     # dht mirror: begin; 'dht mirror remove' takes these lines away
 *     ca = ["ca.crt"] # dht mirror
 *     [host."https://127.0.0.1:8480"] # dht mirror
 *       ca = "hosts.toml"
 *       skip_verify = false
 *       dht_certificate = '''
 *     -----BEGIN CERTIFICATE-----
 *     ...
 *     '''
 *       capabilities = ["pull"] # dht mirror
 *     # dht mirror: end
 *     [host."https://cache.example"]
 *
 * The lines are inserted before the first table. They cannot go higher, because the keys above that
 * table are about the registry itself. They must not go lower, because containerd tries the hosts
 * in order. The "begin" line also records what else must be undone, such as a file that was
 * created, so no state is kept elsewhere. Removing the lines restores the old text byte for byte.
 *
 * containerd finds the certificate files in a folder automatically only if hosts.toml has no hosts.
 * So if the mirror is the first host, the keys "ca" and "client" are added too, to name those
 * files.
 *
 * containerd fails every pull if the file that a host's "ca" names is missing. So the mirror's
 * certificate is in hosts.toml itself, under a key that containerd ignores.
 */
#ifndef DHT_SHARE_CONTAINERD_HOSTS_TEXT_H
#define DHT_SHARE_CONTAINERD_HOSTS_TEXT_H

#define HOSTS_TEXT_PIN "  ca = \"hosts.toml\""

/* What was there before the mirror. */
struct hosts_past {
	bool no_file;
	unsigned no_folders; /* how many of the folders above the file were created for it */
};

struct hosts_wish {
	const char *url;         /* needs no escapes in TOML */
	const char *ca, *client; /* TOML values for the folder's certificates; NULL: it has none */
	struct hosts_past past;
	const char *certificate; /* the mirror's, as PEM; NULL: the URL is plain HTTP */
};

enum hosts_result {
	HOSTS_ADDED,
	HOSTS_PRESENT, /* the text names this host already, with http or https */
	HOSTS_BROKEN,  /* containerd cannot parse it */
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

/* Whether the text is valid, and names the mirror: by `url`, or by that URL's scheme and port and
 * another name of this machine, such as localhost. */
bool hosts_text_has_mirror(const char *text, const char *url, hosts_is_here *is_here);

/* Whether our lines in the text name the mirror by this URL. */
bool hosts_text_has_ours(const char *text, const char *url);

/* Returns the text without our lines, for the caller to free; NULL if out of memory. The text need
 * not be valid TOML. Keys that others have added to the mirror's table are removed too. *past gets
 * what the "begin" line has recorded. for_good is false if the caller will add the mirror again.
 *
 * Our keys "ca" and "client" are kept in two cases, because containerd then needs them: if others
 * have added a host, or if for_good is set and others have written anything into a file that we
 * created. */
char *hosts_text_remove(const char *text, bool for_good, struct hosts_past *past);

#endif
