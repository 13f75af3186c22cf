/* SPDX-License-Identifier: BSD-2-Clause */
/* Looks for what does not work although the setup has succeeded, and warns of it. */
#include "setup/setup.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exitcode.h"
#include "base/hex.h"
#include "client/dht.h"
#include "sys/clock.h"
#include "sys/fd.h"
#include "setup/effective_config.h"
#include "setup/keytext.h"
#include "setup/machine.h"

#define SHARE_PORT  8480
#define PROBE_MS    2000 /* enough for one lost SYN */
#define REQUEST     "HEAD / HTTP/1.0\r\n\r\n"
#define WANTS_TLS   "HTTP/1.1 426"
#define KEYS_HEADER "\r\nDht-Keys:"
#define KEY_ID_LEN  4
#define ANSWER_MAX  1024
#define WARNING     "warning: "

void verify_program(struct setup *s, const char *const *argv)
{
	char *said = machine_complaints(argv, s->interrupt_fd), *rest = NULL;

	for (char *line = said ? strtok_r(said, "\n", &rest) : NULL; line;
		line = strtok_r(NULL, "\n", &rest)) {
		const char *after = strstr(line, WARNING);
		setup_warn(s, "%s", after ? after + strlen(WARNING) : line);
	}
	free(said);
}

/* ---- Settings ---- */

static void verify_client(struct setup *s)
{
	const char *variable = getenv("DHT_SERVER");
	char user[PATH_MAX];
	struct profile_error e = {};
	struct profile p;

	if (profile_load(&p, (const char *[]){PROFILE_SYSTEM_FILE}, 1, NULL, &e) == 0 &&
		p.overridden_place)
		setup_warn(s, "%s: server has no effect: it is overridden by %s",
			p.overridden_place, p.server_place);
	profile_free(&p);
	profile_user_file(user);
	if (profile_load(&p, (const char *[]){user}, 1, NULL, &e) == 0 && p.server_place)
		setup_warn(s, "%s names other servers for this user", p.server_place);
	profile_free(&p);
	if (variable && *variable)
		setup_warn(s, "DHT_SERVER names other servers in this environment");
}

/* Whether share.listen is empty, or has a wildcard or an address in the network. */
static bool listens_for_network(const struct setup *s)
{
	const char *at = effective_config_value(s->share, "share.listen");
	char text[ADDR_TEXT_MAX];
	bool is_empty = true;
	struct addr a;

	for (; effective_config_next(&at, text, sizeof(text)); is_empty = false)
		if (addr_parse(text, SHARE_PORT, &a) == 0 &&
			(ip_is_unspecified(&a.ip) || prefix_contains(&s->token.network, &a.ip)))
			return true;
	return is_empty;
}

/* Writes the id of the share key that this machine uses once the plan is applied, as dht-share
 * names it; "" if it has none. */
static void own_key_id(const struct setup *s, char id[static 2 * KEY_ID_LEN + 1])
{
	const char *planned = s->files[SETUP_SHARE_KEY].text;
	struct fault ignored = {};
	struct token own = {};
	uint8_t hash[crypto_generichash_BYTES];
	json_t *share = plan_read_settings(SETUP_SHARE, s->interrupt_fd, &ignored);

	if (planned)
		own.share_key_count = keytext_all(planned, own.share_keys, 1);
	else
		setup_read_share_keys(
			s->files[SETUP_SHARE_TLS].text ? NULL : share, &own, &ignored);
	crypto_generichash(hash, sizeof(hash), own.share_keys[0], CLUSTERKEY_LEN, NULL, 0);
	hex_encode(hash, own.share_key_count > 0 ? KEY_ID_LEN : 0, id);
	explicit_bzero(&own, sizeof(own));
	json_decref(share);
}

static void verify_share_key(struct setup *s)
{
	struct fault ignored = {};
	char id[2 * KEY_ID_LEN + 1];

	own_key_id(s, id);
	if (!*id)
		return;
	json_t *now = plan_read_settings(SETUP_SHARE, s->interrupt_fd, &ignored);
	if (setup_allows_plain(now))
		setup_warn(s,
			"%s: with this share.encryption, machines without the key still get files",
			effective_config_origin(now, "share.encryption"));
	else if (s->joins && !s->encrypts)
		setup_warn(s, "the token has no share key, and this machine keeps its own: see "
			      "dht-security(7) if the cluster's machines share in the clear");
	else if (s->args->no_encrypt)
		setup_warn(s, "this machine keeps its share key in spite of --no-encrypt: to go "
			      "back, see SWITCHING TO A SHARE KEY in dht-security(7)");
	json_decref(now);
}

void verify_settings(struct setup *s)
{
	char text[sizeof(s->fault->message)];

	verify_client(s);
	if (plan_share_excludes(&s->token.network, s->interrupt_fd, text, sizeof(text)))
		setup_warn(s, "%s", text);
	if (!listens_for_network(s))
		setup_warn(s,
			"%s: share.listen has no address in the cluster's network, so its machines "
			"may not reach the shared files",
			effective_config_origin(s->share, "share.listen"));
	if (!machine_has_program("dht-share"))
		return;
	verify_share_key(s);
	verify_program(s, (const char *[]){"dht-share", "share", "--check", NULL});
}

/* ---- Other machines' files ---- */

/* Starts to connect to dht-share on a machine. Returns the socket, or -1. */
static int start_probe(const char *machine)
{
	struct sockaddr_storage to;
	struct prefix subnet;
	struct addr a;

	if (addr_parse(machine, DHT_PORT, &a) != 0 || machine_has_address(&a.ip, &subnet))
		return -1;
	a.port = SHARE_PORT;
	socklen_t len = addr_to_sockaddr(&a, ip_is_v4(&a.ip), &to);
	int fd = socket(to.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, (struct sockaddr *)&to, len) == 0 || errno == EINPROGRESS)
		return fd;
	close(fd);
	return -1;
}

static bool becomes_ready(int fd, short events, uint64_t end_ms)
{
	return fd_is_ready(fd, events, clock_left_ms(end_ms));
}

enum probe {
	PROBE_UNKNOWN,
	PROBE_WELCOME,
	PROBE_SILENT,
	PROBE_CLOSED,
	PROBE_NO_KEY,
	PROBE_OTHER_KEY
};

static const char *const probe_texts[] = {
	[PROBE_SILENT] =
		"8480/tcp does not answer: if it shares files, open that port in its firewall",
	[PROBE_CLOSED] =
		"it refuses this address: add this network to share.to on the machines that share",
	[PROBE_NO_KEY] = "it requires a share key: join again with a new token",
	[PROBE_OTHER_KEY] = "it has another share key: join again with a new token, and --force",
};

/* Judges a machine's answer to a plain request. If it requires a share key, it names those that it
 * accepts. */
static enum probe judge_keys(const struct setup *s, const char *answer)
{
	const char *accepted = strstr(answer, KEYS_HEADER);
	char id[2 * KEY_ID_LEN + 1];

	own_key_id(s, id);
	if (strncmp(answer, WANTS_TLS, strlen(WANTS_TLS)) != 0 || !accepted)
		return *id ? PROBE_UNKNOWN : PROBE_WELCOME;
	if (!*id)
		return PROBE_NO_KEY;
	return strstr(accepted, id) ? PROBE_WELCOME : PROBE_OTHER_KEY;
}

/* A closed port only means that nothing is shared there. dht-share closes a connection from outside
 * share.to without a word. */
static enum probe finish_probe(const struct setup *s, int fd, uint64_t end_ms)
{
	socklen_t len = sizeof(int);
	int error = ETIMEDOUT;
	char answer[ANSWER_MAX] = "";

	if (becomes_ready(fd, POLLOUT, end_ms))
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len);
	if (error == ECONNREFUSED)
		return PROBE_UNKNOWN;
	if (error != 0 && error != ECONNRESET && error != EPIPE)
		return PROBE_SILENT;
	(void)send(fd, REQUEST, strlen(REQUEST), MSG_NOSIGNAL);
	if (!becomes_ready(fd, POLLIN, clock_ms() + PROBE_MS))
		return PROBE_UNKNOWN;
	if (recv(fd, answer, sizeof(answer) - 1, 0) <= 0)
		return PROBE_CLOSED;
	return judge_keys(s, answer);
}

/* Asks the first machines, and returns how many. */
static size_t probe_all(const struct setup *s, const struct server_names *machines,
	enum probe found[static TOKEN_SERVERS_MAX])
{
	size_t count = machines->count < TOKEN_SERVERS_MAX ? machines->count : TOKEN_SERVERS_MAX;
	uint64_t end_ms = clock_ms() + PROBE_MS;
	int fds[TOKEN_SERVERS_MAX];

	for (size_t i = 0; i < count; i++)
		fds[i] = start_probe(machines->names[i]);
	for (size_t i = 0; i < count; i++) {
		found[i] = fds[i] >= 0 ? finish_probe(s, fds[i], end_ms) : PROBE_UNKNOWN;
		fd_close(fds[i]);
	}
	return count;
}

int verify_token(struct setup *s, const struct server_names *machines)
{
	enum probe found[TOKEN_SERVERS_MAX];
	bool matters = s->encrypts || machine_has_program("dht-share");
	size_t count = s->joins && matters ? probe_all(s, machines, found) : 0, refuser = count;

	for (size_t i = 0; i < count; i++) {
		if (found[i] == PROBE_WELCOME)
			return 0;
		if (found[i] == PROBE_NO_KEY || found[i] == PROBE_OTHER_KEY)
			refuser = i;
	}
	if (refuser == count)
		return 0;
	return fault_set(s->fault, EXIT_BAD_CONFIG, "otherShareKey", NULL,
		"this machine could not fetch from %s: %s", machines->names[refuser],
		probe_texts[found[refuser]]);
}

void verify_fetching(struct setup *s, const struct server_names *machines)
{
	enum probe found[TOKEN_SERVERS_MAX];
	size_t count = machine_has_program("dht-share") ? probe_all(s, machines, found) : 0;

	for (size_t i = 0; i < count; i++)
		if (probe_texts[found[i]])
			setup_warn(s, "this machine cannot fetch from %s: %s", machines->names[i],
				probe_texts[found[i]]);
}
