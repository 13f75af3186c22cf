/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/conf/settings.h"

#include <stdcountof.h>

#include "conf/secret.h"
#include "core/gate/limit.h"
#include "core/serve/server.h"
#include "daemon/conf/cmdline.h"
#include "daemon/log/log.h"
#include "wire/msg.h"

#define TRILLION UINT64_C(1000000000000)
#define EXABYTE  (UINT64_C(1) << 60)

/* The smallest memory limit allowed. The table allocates memory in regions of 256 KiB, and needs at
 * least one region for each of its four block sizes (table.h). */
#define MEMORY_LEAST (UINT64_C(1) << 20)

#define AT(member) .offset = offsetof(struct config, member)
#define LIVE       .live = true

static const char *const storage_modes[] = {"off", "batch", "sync", NULL};

static const struct setting settings[] = {
	{"listen", SETTING_GROUP, .help = "Addresses and ports for requests."},
	{"listen.address", SETTING_HOST, AT(listen.address), .initial = "\"127.0.0.1\"",
		.help = "The IP address that this server listens on. You can also name an "
			"interface (\"eth0\") or a network (\"192.0.2.0/24\"), and the server uses "
			"its address there."},
	{"listen.announce", SETTING_ANNOUNCED, AT(listen.announce), .initial = "\"\"",
		.help = "For a server behind NAT: the public \"ADDRESS\" or \"ADDRESS:PORT\" at "
			"which others reach it. PORT must be forwarded to listen.ports.peer."},
	{"listen.client_addresses", SETTING_ADDRESSES, 0, 63, AT(listen.client_addresses),
		.initial = "()",
		.help = "Further addresses to listen on for clients. \"0.0.0.0\" means all IPv4 "
			"addresses, and \"::\" all IPv6 addresses."},
	{"listen.ports", SETTING_GROUP, .help = "UDP ports, the same on each address."},
	{"listen.ports.client", SETTING_INT, 1, 65535, AT(listen.client_port), .initial = "8470",
		.help = "The port for requests from clients."},
	{"listen.ports.peer", SETTING_INT, 1, 65535, AT(listen.peer_port), .initial = "8471",
		.help = "The port for messages from other servers."},
	{"listen.ports.keepalive", SETTING_INT, 1, 65535, AT(listen.keepalive_port),
		.initial = "8469",
		.help = "The port for heartbeats (keep-alives) from other servers."},
	{"listen.ports.client_reply", SETTING_INT, 0, 65535, AT(listen.client_reply_port),
		.initial = "0",
		.help = "The source port of replies to clients. With 0 they are sent from the port "
			"that received the request."},
	{"listen.ports.peer_reply", SETTING_INT, 0, 65535, AT(listen.peer_reply_port),
		.initial = "0",
		.help = "The source port of replies to other servers. With 0 they are sent from "
			"the port that received the request."},
	{"listen.workers", SETTING_INT, 0, SERVER_LANES_MAX, AT(listen.workers), .initial = "0",
		.help = "The number of worker threads, which answer requests. 0 means one for each "
			"CPU."},
	{"listen.max_datagram", SETTING_INT, LANE_DATAGRAM_MIN, MSG_DATAGRAM_MAX,
		AT(listen.max_datagram), .initial = "1232",
		.help = "The maximum size of a datagram, in bytes. Requests of up to 1232 bytes "
			"are always accepted. Datagrams above 1232 bytes may exceed a network's "
			"MTU and get lost."},

	{"password", SETTING_STRING, 0, SECRET_PASSWORD_MAX, AT(password), .initial = "\"\"", LIVE,
		.secret = true,
		.help = "The password of the EXIT message, which stops the server, as text or as a "
			"hash from dhtctl hash-password. If it is empty, EXIT is refused. If it "
			"is text, make the file private: dhtd refuses a password that other users "
			"can read."},
	{"password_file", SETTING_PATH, AT(password_file), LIVE, .initial = "\"\"",
		.help = "A file that contains the password, instead of the setting password. Other "
			"users must not be able to read it."},

	{"cluster", SETTING_GROUP, .help = "Membership and replication."},
	{"cluster.name", SETTING_STRING, 1, 64, AT(cluster.name), .initial = "\"default\"",
		.help = "The cluster's name, which must be the same on all its servers. If you "
			"change it, the server renames its stored records file and starts empty."},
	{"cluster.seeds", SETTING_SERVERS, 0, 64, AT(cluster.seeds), LIVE, .initial = "()",
		.help = "The servers to contact in order to join the cluster, each as \"HOST\", "
			"\"HOST:PORT\" or \"[IPV6]:PORT\"."},
	{"cluster.key_file", SETTING_PATH, AT(cluster.key_file), LIVE, .initial = "\"\"",
		.help = "The file with the secret keys that encrypt the traffic between servers. "
			"Turning encryption on or off needs a restart."},
	{"cluster.insecure", SETTING_BOOL, AT(cluster.insecure), .initial = "false",
		.help = "If true, servers without a key may form an unencrypted cluster over a "
			"network. Otherwise that works only on loopback."},
	{"cluster.replicas", SETTING_INT, 1, 16, AT(cluster.replicas), .initial = "3",
		.help = "The replication factor: how many servers store each record. It must be "
			"the same on all servers."},
	{"cluster.write_quorum", SETTING_INT, 1, 16, AT(cluster.write_quorum), LIVE, .initial = "2",
		.help = "How many servers must store a change before it is acknowledged. It must "
			"be the same on all servers."},
	{"cluster.confirm_misses", SETTING_BOOL, AT(cluster.confirm_misses), LIVE,
		.initial = "true",
		.help = "If true, a lookup reports that nobody has a hash only after several "
			"servers have confirmed it. If false, one server is enough."},
	{"cluster.zone", SETTING_STRING, 0, 64, AT(cluster.zone), LIVE, .initial = "\"\"",
		.help = "This server's failure domain, such as a rack or an availability zone. The "
			"replicas of a record are placed in different zones if possible."},
	{"cluster.weight", SETTING_INT, 1, 100, AT(cluster.weight), LIVE, .initial = "1",
		.help = "This server's share of the records, relative to the weights of the "
			"others."},
	{"cluster.keepalive_interval", SETTING_DURATION, 100, 10 * SETTING_MINUTE_MS,
		AT(cluster.keepalive_interval_ms), LIVE, .initial = "\"1s\"",
		.help = "The interval between heartbeats (keep-alives) to other servers."},
	{"cluster.suspect_after", SETTING_DURATION, 100, 60 * SETTING_MINUTE_MS,
		AT(cluster.suspect_after_ms), LIVE, .initial = "\"5s\"",
		.help = "A server that has not answered for this long is suspected of having "
			"failed."},
	{"cluster.drop_after", SETTING_DURATION, 100, SETTING_DAY_MS, AT(cluster.drop_after_ms),
		LIVE, .initial = "\"10s\"",
		.help = "A server that has not answered for this long is declared dead, and the "
			"others take over its records."},
	{"cluster.forget_after", SETTING_DURATION, 0, 365 * SETTING_DAY_MS,
		AT(cluster.forget_after_ms), LIVE, .initial = "\"1h\"",
		.help = "A server that has been dead or stopped for this long is forgotten, if at "
			"least cluster.replicas servers are up. It may rejoin at any time. With "
			"0s, a server is forgotten only when others have replaced it, or by "
			"dhtctl drop-peer."},
	{"cluster.repair_interval", SETTING_DURATION, 1000, SETTING_DAY_MS,
		AT(cluster.repair_interval_ms), LIVE, .initial = "\"30s\"",
		.help = "How often servers compare their records and repair differences "
			"(anti-entropy)."},

	{"records", SETTING_GROUP, .help = "Lifetimes (TTLs) and limits of records."},
	{"records.ttl", SETTING_DURATION, 1000, 365 * SETTING_DAY_MS, AT(records.ttl_ms), LIVE,
		.initial = "\"30m\"",
		.help = "The default lifetime (TTL) of a record. It applies if the client requests "
			"none, and always to PUT."},
	{"records.max_ttl", SETTING_DURATION, 1000, 365 * SETTING_DAY_MS, AT(records.max_ttl_ms),
		LIVE, .initial = "\"24h\"",
		.help = "The maximum lifetime (TTL) of a record. Longer requested ones are "
			"shortened to this."},
	{"records.want_ttl", SETTING_DURATION, 1000, 365 * SETTING_DAY_MS, AT(records.want_ttl_ms),
		LIVE, .initial = "\"10m\"",
		.help = "How long a WANT request waits for somebody to announce its hash."},
	{"records.max_records", SETTING_INT, 0, TRILLION, AT(records.max_records), LIVE,
		.initial = "0",
		.help = "The maximum number of records on this server; further ones are refused. 0 "
			"means no limit."},
	{"records.max_memory", SETTING_SIZE, MEMORY_LEAST, EXABYTE, AT(records.max_memory), LIVE,
		.or_zero = true, .or_share = true, .initial = "\"50%\"",
		.help = "The memory limit for records; at the limit new ones are refused. \"0\" "
			"means no limit."},
	{"records.max_providers_per_hash", SETTING_INT, 1, 65535,
		AT(records.max_providers_per_hash), LIVE, .initial = "65535",
		.help = "The maximum number of providers (addresses) of one hash; further ones are "
			"refused."},
	{"records.blocked_file", SETTING_PATH, AT(records.blocked_file), LIVE, .initial = "\"\"",
		.help = "A blocklist: a file with one hash on each line. The server neither stores "
			"nor returns records of these hashes, in any protocol."},
	{"records.allowed_file", SETTING_PATH, AT(records.allowed_file), LIVE, .initial = "\"\"",
		.help = "An allowlist: a file with one hash on each line. If it is set, all other "
			"hashes are blocked."},

	{"clients", SETTING_GROUP, .help = "Access control and rate limits for clients."},
	{"clients.allow", SETTING_PREFIXES, 0, 1024, AT(clients.allow), LIVE,
		.initial = "( \"0.0.0.0/0\", \"::/0\" )",
		.help = "Only clients at these addresses get answers."},
	{"clients.deny", SETTING_PREFIXES, 0, 1024, AT(clients.deny), LIVE, .initial = "()",
		.help = "Clients at these addresses get no answers, even if clients.allow includes "
			"them."},
	{"clients.trusted", SETTING_PREFIXES, 0, 1024, AT(clients.trusted), LIVE,
		.initial = "( \"127.0.0.0/8\", \"::1\", \"10.0.0.0/8\", \"172.16.0.0/12\", "
			   "\"192.168.0.0/16\", \"fc00::/7\", \"fe80::/10\" )",
		.help = "Clients at these addresses may send EXIT, and may announce other "
			"addresses than their own to the tracker. They get a reply of one full "
			"datagram without first verifying their address."},
	{"clients.third_party_put", SETTING_BOOL, AT(clients.third_party_put), LIVE,
		.initial = "true",
		.help = "If false, a client may announce only its own source address. It must also "
			"verify that address with a cookie, except in a PUT."},
	{"clients.base_put", SETTING_BOOL, AT(clients.base_put), LIVE, .initial = "true",
		.help = "If false, PUT messages are refused. Clients can use ANNOUNCE instead, "
			"which is acknowledged."},
	{"clients.require_auth", SETTING_BOOL, AT(clients.require_auth), LIVE, .initial = "false",
		.help = "If true, ANNOUNCE and WITHDRAW must be signed with a key from "
			"clients.keys_file, and PUT is refused."},
	{"clients.keys_file", SETTING_PATH, AT(clients.keys_file), LIVE, .initial = "\"\"",
		.help = "The file with the clients' keys, one on each line: a name and 64 "
			"hexadecimal digits."},
	{"clients.rate", SETTING_INT, 0, 1000000000, AT(clients.rate), LIVE, .initial = "0",
		.help = "The rate limit: requests per second from one address, or from one /64 for "
			"IPv6. 0 means no limit."},
	{"clients.burst", SETTING_INT, 0, LIMIT_BURST_MAX, AT(clients.burst), LIVE, .initial = "0",
		.help = "The burst size of the rate limit: how many requests a verified address "
			"may send at once. 0 means a minute's worth of clients.rate."},

	{"storage", SETTING_GROUP,
		.help = "Storing records on the disk, so that they survive a restart."},
	{"storage.path", SETTING_PATH, AT(storage.path), .initial = "\"" DEFAULT_STORAGE_PATH "\"",
		.help = "The folder for stored records. If this is not set, systemd's "
			"StateDirectory= is used."},
	{"storage.mode", SETTING_CHOICE, AT(storage.mode), .words = storage_modes,
		.initial = "\"batch\"",
		.help = "When changes are written to the disk. \"batch\" writes every "
			"storage.interval, \"sync\" writes before acknowledging a change, and "
			"\"off\" keeps records only in memory."},
	{"storage.interval", SETTING_DURATION, 10, 60 * SETTING_MINUTE_MS, AT(storage.interval_ms),
		LIVE, .initial = "\"1s\"",
		.help = "How often changes are written in the mode \"batch\"."},

	{"control", SETTING_GROUP, .help = "The socket for dhtctl."},
	{"control.socket", SETTING_PATH, AT(control.socket), .initial = "\"/run/dht/control\"",
		.help = "The path of the control socket. If it is empty, there is no socket."},
	{"control.admin_group", SETTING_STRING, 0, 32, AT(control.admin_group),
		.initial = "\"_dht\"",
		.help = "Members of this group may use the control socket to change the server. "
			"\"\" means no group."},
	{"control.read_group", SETTING_STRING, 0, 32, AT(control.read_group),
		.initial = "\"_dht-read\"",
		.help = "Members of this group may see the server's state, but change nothing. "
			"\"\" means no group."},

	{"tracker", SETTING_GROUP, .help = "The UDP tracker for BitTorrent clients (BEP 15)."},
	{"tracker.enabled", SETTING_BOOL, AT(tracker.enabled), .initial = "false",
		.help = "If true, this server is also a BitTorrent tracker."},
	{"tracker.port", SETTING_INT, 1, 65535, AT(tracker.port), .initial = "6969",
		.help = "The tracker's UDP port."},
	{"tracker.interval", SETTING_DURATION, SETTING_MINUTE_MS, SETTING_DAY_MS,
		AT(tracker.interval_ms), LIVE, .initial = "\"30m\"",
		.help = "The announce interval that BitTorrent clients are told to use. A peer "
			"expires after 1.5 times this interval, but no sooner than after 450 s."},
	{"tracker.max_peers_per_address", SETTING_INT, 2, 65535, AT(tracker.max_peers_per_address),
		LIVE, .initial = "256",
		.help = "The maximum number of peers in one torrent from one address, or from one "
			"/64 for IPv6. Addresses in clients.trusted are exempt."},
	{"tracker.connection_ttl", SETTING_DURATION, 2 * SETTING_MINUTE_MS, SETTING_DAY_MS,
		AT(tracker.connection_ttl_ms), LIVE, .initial = "\"2h\"",
		.help = "How long a BitTorrent connection id stays valid. BEP 15 lets clients use "
			"it for a minute, but some use it for hours."},

	{"metrics", SETTING_GROUP, .help = "Prometheus metrics and the status page, over HTTP."},
	{"metrics.listen", SETTING_ENDPOINT, AT(metrics.listen), LIVE, .initial = "\"\"",
		.help = "The address and port of the HTTP server for metrics and the status page, "
			"such as \"127.0.0.1:9470\". If it is empty, there is none."},

	{"log", SETTING_GROUP, .help = "What the server logs."},
	{"log.level", SETTING_CHOICE, AT(log.level), LIVE, .words = log_level_names,
		.initial = "\"info\"",
		.help = "The log level: error, warning, notice, info or "
			"debug."},
	{"log.format", SETTING_CHOICE, AT(log.format), LIVE, .words = log_form_names,
		.initial = "\"text\"",
		.help = "The format of log lines on standard error: text, or json with the same "
			"fields as in the journal."},
};

#define COUNT countof(settings)
static_assert(COUNT <= SETTINGS_MAX, "SETTINGS_MAX is too small");

static const char head[] =
	"# dht.conf: the configuration of dhtd. Every setting is commented out and shows\n"
	"# its default.\n"
	"#\n"
	"# The files in dht.conf.d whose names end in .conf are read after this one, in\n"
	"# the order of their names. 'dhtd --check' reports what is wrong in them, and\n"
	"# 'dhtd --print-config' shows the resulting settings.\n"
	"#\n"
	"# Times have a unit (\"500ms\", \"30s\", \"30m\", \"24h\", \"7d\"), sizes may have one\n"
	"# (\"64M\"). Both are in quotes.\n\n";

const struct setting_table dhtd_settings = {
	.rows = settings,
	.count = COUNT,
	.default_file = CMDLINE_DEFAULT_FILE,
	.head = head,
	.other_names = (const char *const[]){"share", NULL},
	.other_file = "share.conf, which dht share reads",
};

const struct setting *setting_at(size_t i)
{
	return i < COUNT ? &settings[i] : NULL;
}

size_t setting_index(const struct setting *s)
{
	return (size_t)(s - settings);
}

const struct setting *setting_find(const char *path)
{
	return setting_table_find(&dhtd_settings, path);
}
