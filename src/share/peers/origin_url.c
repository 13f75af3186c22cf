/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/origin_url.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/exitcode.h"

#define CONNECT_MS 30000L
#define SILENT_S   60L
#define BLANKS     " \t\r\n"

/* ---- Names for messages ---- */

bool origin_url_name(const char *url, char out[static ORIGIN_URL_NAME_MAX])
{
	CURLU *parsed = curl_url();
	char *scheme = NULL, *host = NULL, *port = NULL;
	bool ok = parsed && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
	          curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
	          (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0) &&
	          curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK;

	out[0] = '\0';
	if (ok) {
		(void)curl_url_get(parsed, CURLUPART_PORT, &port, 0);
		snprintf(out, ORIGIN_URL_NAME_MAX, "%s://%s%s%s", scheme, host, port ? ":" : "",
			port ? port : "");
	}
	curl_free(scheme);
	curl_free(host);
	curl_free(port);
	curl_url_cleanup(parsed);
	return ok;
}

static const char *first_set(const char *lower, const char *upper)
{
	const char *value = getenv(lower);

	if ((!value || !*value) && upper)
		value = getenv(upper);
	return value && *value ? value : NULL;
}

static curl_socket_t note_port(void *port, curlsocktype, struct curl_sockaddr *to)
{
	*(uint16_t *)port = ntohs(((struct sockaddr_in *)&to->addr)->sin_port);
	return CURL_SOCKET_BAD;
}

/* libcurl before 8.7 does not tell whether it used a proxy, and its rules for no_proxy vary. A dry
 * run, which gets no socket, shows whether it chooses the proxy (port 1) or the host (port 2). */
static bool is_exempt(const char *url)
{
	CURL *curl = curl_easy_init();
	struct curl_slist direct = {.data = (char[]){"::127.0.0.1:2"}};
	uint16_t port = 0;

	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_PROXY, "127.0.0.1:1");
	curl_easy_setopt(curl, CURLOPT_CONNECT_TO, &direct);
	curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, note_port);
	curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, &port);
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	(void)curl_easy_perform(curl);
	curl_easy_cleanup(curl);
	return port == 2;
}

bool origin_url_proxy(const char *url, char out[static ORIGIN_URL_NAME_MAX])
{
	const char *proxy = strncasecmp(url, "https", 5) == 0
	                            ? first_set("https_proxy", "HTTPS_PROXY")
	                            : first_set("http_proxy", NULL);

	if ((!proxy && !(proxy = first_set("all_proxy", "ALL_PROXY"))) || is_exempt(url))
		return false;
	const char *user_end = strrchr(proxy, '@'), *scheme_end = strstr(proxy, "://");
	const char *host = user_end ? user_end + 1 : scheme_end ? scheme_end + 3 : proxy;
	snprintf(out, ORIGIN_URL_NAME_MAX, "%.*s", (int)strcspn(host, "/"), host);
	return true;
}

/* ---- The options ---- */

/* Returns a copy of the value, or the text of the file if it is @FILE. NULL: f has the error. */
static char *read_value(const char *value, struct fault *f)
{
	char *text = value[0] == '@' ? calloc(1, ORIGIN_URL_FILE_MAX + 2) : strdup(value);

	if (!text)
		fault_no_memory(f);
	if (!text || value[0] != '@')
		return text;
	FILE *file = strcmp(value, "@-") == 0 ? stdin : fopen(value + 1, "re");
	size_t len = file ? fread(text, 1, ORIGIN_URL_FILE_MAX + 1, file) : 0;
	if (!file || ferror(file))
		fault_set(f, fault_file_status(errno), "unreadable", NULL, "%s cannot be read: %s",
			value + 1, strerror(errno));
	else if (len > ORIGIN_URL_FILE_MAX || strlen(text) != len)
		fault_set(f, EXIT_USAGE, "usage", NULL, "%s is not a text of up to %d bytes",
			value + 1, ORIGIN_URL_FILE_MAX);
	if (file && file != stdin)
		fclose(file);
	if (f->status == 0)
		return text;
	free(text);
	return NULL;
}

/* Cuts the next line off *rest, and returns it without the blanks around it. Skips empty lines and
 * comments. NULL: there is none. */
static char *next_line(char **rest)
{
	for (char *line; (line = strsep(rest, "\n"));) {
		line += strspn(line, BLANKS);
		for (char *end = line + strlen(line); end > line && strchr(BLANKS, end[-1]);)
			*--end = '\0';
		if (*line && *line != '#')
			return line;
	}
	return NULL;
}

/* Whether the line is "Name: value" (RFC 9110, 5). */
static bool is_header(const char *line)
{
	const char *at = line;

	while (*at && (isalnum((unsigned char)*at) || strchr("!#$%&'*+-.^_`|~", *at)))
		at++;
	if (at == line || *at != ':')
		return false;
	while (*at == '\t' || ((unsigned char)*at >= ' ' && *at != 0x7f))
		at++;
	return *at == '\0';
}

static int add_header(struct origin_url *o, const char *line, const char *source, struct fault *f)
{
	if (!is_header(line))
		return fault_set(f, EXIT_USAGE, "usage", "write each as 'Name: value' on one line",
			"%s has something that is not a header", source);
	if (strncasecmp(line, "Range:", 6) == 0)
		return fault_set(f, EXIT_USAGE, "usage", "dht fetch sets that one itself",
			"%s has a Range header", source);
	struct curl_slist *longer = curl_slist_append(o->headers, line);
	if (!longer)
		return fault_no_memory(f);
	o->headers = longer;
	return 0;
}

static int add_headers(struct origin_url *o, const char *value, struct fault *f)
{
	if (value[0] != '@')
		return add_header(o, value, "--header", f);
	char *text = read_value(value, f), *rest = text, *line = next_line(&rest);
	if (text && !line)
		fault_set(f, EXIT_USAGE, "usage", NULL, "%s has no header", value + 1);
	while (line && add_header(o, line, value + 1, f) == 0)
		line = next_line(&rest);
	free(text);
	return f->status;
}

static int set_url(struct origin_url *o, const char *url, const char *source, struct fault *f)
{
	bool is_web = strncasecmp(url, "http://", 7) == 0 || strncasecmp(url, "https://", 8) == 0;

	if (strchr(url, ' ') || !origin_url_name(url, o->name))
		return fault_set(f, EXIT_USAGE, "usage",
			!is_web            ? "it has to begin with http:// or https://"
			: strchr(url, ' ') ? "write each space as %20"
					   : "check its host and port, and write special "
					     "characters in a password as %XX",
			"%s is not a valid URL", source);
	return (o->text = strdup(url)) ? 0 : fault_no_memory(f);
}

/* A signature or a token can be in any of these, and need not say when it ends. */
static bool may_expire(const struct origin_url *o)
{
	const char *slashes = strchr(o->text, ':') + 1; /* libcurl takes one to three */
	const char *host = slashes + strspn(slashes, "/");
	bool has_password = memchr(host, '@', strcspn(host, "/")) != NULL;

	return has_password || strchr(host, '?') || o->headers;
}

int origin_url_parse(
	struct origin_url *o, const char *from, const struct opt_texts *headers, struct fault *f)
{
	char *text = read_value(from, f), *rest = text;
	const char *url = from[0] == '@' ? next_line(&rest) : text;

	if (text && from[0] == '@' && (!url || next_line(&rest)))
		fault_set(
			f, EXIT_USAGE, "usage", NULL, "%s has to have one line, the URL", from + 1);
	else if (text)
		set_url(o, url,
			from[0] == '@' ? "the line in the file of --from" : "the value of --from",
			f);
	free(text);
	for (size_t i = 0; i < headers->count && f->status == 0; i++)
		add_headers(o, headers->items[i], f);
	o->may_expire = o->text && may_expire(o);
	return f->status;
}

void origin_url_fini(struct origin_url *o)
{
	free(o->text);
	curl_slist_free_all(o->headers);
	*o = (struct origin_url){};
}

/* ---- Redirects ---- */

/* Whether a part of two URLs is the same, ignoring case. Two missing parts are the same. */
static bool has_same(CURLU *a, CURLU *b, CURLUPart part, unsigned flags)
{
	char *x = NULL, *y = NULL;

	(void)curl_url_get(a, part, &x, flags);
	(void)curl_url_get(b, part, &y, flags);
	bool same = x && y ? strcasecmp(x, y) == 0 : x == y;
	curl_free(x);
	curl_free(y);
	return same;
}

/* Whether `to` may get the secrets of `from`. */
static bool is_same_server(CURLU *from, CURLU *to, bool is_to_https)
{
	if (!has_same(from, to, CURLUPART_HOST, 0))
		return false;
	if (has_same(from, to, CURLUPART_SCHEME, 0))
		return has_same(from, to, CURLUPART_PORT, CURLU_DEFAULT_PORT);
	return is_to_https && has_same(from, to, CURLUPART_PORT, CURLU_NO_DEFAULT_PORT);
}

static void copy_part(CURLU *from, CURLU *to, CURLUPart part)
{
	char *text = NULL;

	if (curl_url_get(from, part, &text, 0) == CURLUE_OK)
		(void)curl_url_set(to, part, text, 0);
	curl_free(text);
}

const char *origin_hop_url(const struct origin_hop *h)
{
	return h->location ? h->location : h->origin->text;
}

/* Some servers send a path as it is. Returns a copy with %XX for its spaces and for bytes beyond
 * ASCII, as curl does; NULL if out of memory. */
static char *escape_path(const char *url)
{
	const char *host = strstr(url, "://"), *path = host ? strpbrk(host + 3, "/?") : NULL;
	char *text = malloc(3 * strlen(url) + 1), *end = text;

	for (const char *at = url; text && *at; at++)
		if (path && at >= path && (*at == ' ' || (unsigned char)*at >= 0x80))
			end += sprintf(end, "%%%02X", (unsigned char)*at);
		else
			*end++ = *at;
	if (text)
		*end = '\0';
	return text;
}

bool origin_hop_follow(struct origin_hop *h, const char *given)
{
	CURLU *from = curl_url(), *to = curl_url();
	char name[ORIGIN_URL_NAME_MAX], *next = NULL, *location = escape_path(given);

	if (from && to && location && origin_url_name(location, name) &&
		curl_url_set(from, CURLUPART_URL, origin_hop_url(h), 0) == CURLUE_OK &&
		curl_url_set(to, CURLUPART_URL, location, 0) == CURLUE_OK) {
		h->has_left = h->has_left || !is_same_server(from, to, name[4] == 's');
		if (!h->has_left) {
			copy_part(from, to, CURLUPART_USER);
			copy_part(from, to, CURLUPART_PASSWORD);
		}
		(void)curl_url_get(to, CURLUPART_URL, &next, 0);
	}
	curl_url_cleanup(from);
	curl_url_cleanup(to);
	free(location);
	if (!next)
		return false;
	curl_free(h->location);
	h->location = next;
	h->redirects++;
	return true;
}

void origin_hop_reset(struct origin_hop *h)
{
	curl_free(h->location);
	*h = (struct origin_hop){.origin = h->origin};
}

/* ---- Requests ---- */

static CURLcode allow_the_web(CURL *curl)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	return curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
#else
	return curl_easy_setopt(curl, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
}

/* A libcurl that was built on Debian looks for CA certificates in Debian's file. On a system that
 * has them elsewhere, returns that file. Otherwise returns NULL. */
static const char *other_systems_ca_file(void)
{
	static const char *const files[] = {
		"/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL 9, Amazon Linux */
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */
		"/etc/ssl/ca-bundle.pem",                            /* SUSE */
	};

	if (access("/etc/ssl/certs/ca-certificates.crt", F_OK) == 0)
		return NULL;
	for (size_t i = 0; i < countof(files); i++)
		if (access(files[i], F_OK) == 0)
			return files[i];
	return NULL;
}

/* Applies the environment variables for CA certificates, which curl reads but libcurl does not. */
static bool trust_as_curl_does(CURL *curl)
{
	const char *file = first_set("CURL_CA_BUNDLE", "SSL_CERT_FILE");
	const char *folder = first_set("SSL_CERT_DIR", NULL), *systems = other_systems_ca_file();

	if (!file)
		file = systems;
	if (systems && curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, systems) != CURLE_OK)
		return false;
	return (!file || curl_easy_setopt(curl, CURLOPT_CAINFO, file) == CURLE_OK) &&
	       (!folder || curl_easy_setopt(curl, CURLOPT_CAPATH, folder) == CURLE_OK);
}

static void find_netrc(char path[static PATH_MAX])
{
	const char *home = getenv("HOME"), *named = first_set("NETRC", NULL);
	const struct passwd *user = named || (home && *home) ? NULL : getpwuid(geteuid());

	home = user ? user->pw_dir : home;
	snprintf(path, PATH_MAX, "%s%s", named ? named : home ? home : "", named ? "" : "/.netrc");
}

bool origin_url_may_log_in(const struct origin_url *o)
{
	char path[PATH_MAX];

	find_netrc(path);
	return o->may_expire || access(path, R_OK) == 0;
}

/* Whether .netrc has an entry of its own for the URL's host. */
static bool is_in_netrc(const char *url)
{
	char path[PATH_MAX], before[256] = "", word[256] = "", *host = NULL;
	CURLU *parsed = curl_url();
	bool is_there = false;

	find_netrc(path);
	FILE *file = fopen(path, "re");
	if (parsed && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK)
		(void)curl_url_get(parsed, CURLUPART_HOST, &host, 0);
	/* An IPv6 address has no brackets there. */
	const char *name = host ? host + (*host == '[') : NULL;
	if (host)
		host[strcspn(host, "]")] = '\0';
	while (file && name && !is_there && fscanf(file, " %*[\"]") != EOF &&
		fscanf(file, "%255[^\" \t\r\n]", word) != EOF) {
		is_there = strcasecmp(before, "machine") == 0 && strcasecmp(word, name) == 0;
		if (word[0] == '#' && fscanf(file, "%*[^\n]") == EOF)
			break;
		strcpy(before, word);
	}
	if (file)
		fclose(file);
	curl_free(host);
	curl_url_cleanup(parsed);
	return is_there;
}

/* The default entry of .netrc is not for a host that the user has not named. And an object store
 * refuses a signed URL that comes with a password. */
static long netrc_use(const struct origin_hop *h)
{
	const char *url = origin_hop_url(h), *query = strchr(url, '?');
	bool is_signed = query && (strcasestr(query, "signature=") || strstr(query, "sig="));

	return (h->has_left || is_signed) && !is_in_netrc(url) ? CURL_NETRC_IGNORED
	                                                       : CURL_NETRC_OPTIONAL;
}

bool origin_hop_aim(const struct origin_hop *h, CURL *curl)
{
	return curl_easy_setopt(curl, CURLOPT_URL, origin_hop_url(h)) == CURLE_OK &&
	       allow_the_web(curl) == CURLE_OK && trust_as_curl_does(curl) &&
	       curl_easy_setopt(curl, CURLOPT_NETRC, netrc_use(h)) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_NETRC_FILE, first_set("NETRC", NULL)) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, SILENT_S) == CURLE_OK;
}
