/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/settings.h"

#include <errno.h>
#include <fcntl.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/fd.h"
#include "sys/local_user.h"

#define AT(member) .offset = offsetof(struct share_values, member)
#define AUTO       ENCRYPTION_MODES
#define MARK       "/encrypts" /* an empty file in the service's state folder */

static const char *const modes[] = {[ENCRYPTION_ACCEPT] = "accept",
	[ENCRYPTION_USE] = "use",
	[ENCRYPTION_REQUIRE] = "require",
	[AUTO] = "auto",
	NULL};

static const struct setting settings[] = {
	{"share", SETTING_GROUP, .help = "Files that others can get from this machine."},
	{"share.folders", SETTING_FOLDERS, 0, 256, AT(folders), .live = true, .initial = "()",
		.help = "All files below these folders are shared."},
	{"share.to", SETTING_PREFIXES, 0, 256, AT(to), .live = true, .initial = "()",
		.help = "The networks that may download the shared files, such as "
			"\"192.0.2.0/24\". If the list is empty, only this machine may."},
	{"share.key_file", SETTING_PATH, AT(key_file), .live = true, .initial = "\"\"",
		.help = "The file with the share keys from dhtctl keygen, one per line. With a "
			"key, machines use TLS and serve only machines that have a key. The first "
			"key is used, and all are accepted. An empty path means the systemd "
			"credential dht.share_key, or else /etc/dht/share.key, if either exists."},
	{"share.encryption", SETTING_CHOICE, AT(encryption), .words = modes, .live = true,
		.initial = "\"auto\"",
		.help = "The steps for migrating a running fleet to a share key. "
			"\"accept\" serves both plain HTTP and TLS, \"use\" also connects with "
			"TLS, and \"require\" serves plain HTTP only to loopback addresses. "
			"With the last two, a missing key is an error. "
			"\"auto\" is \"require\" if there is a key."},
	{"share.users", SETTING_USERS, 0, ENCRYPTION_USERS_MAX, AT(users), .live = true,
		.initial = "()",
		.help = "The local users that get all files, besides root and the group "
			"_dht-share: \"alice\", or \"@staff\" for a group. If the list is set, "
			"other users get none."},
	{"share.listen", SETTING_ENDPOINTS, 0, 16, AT(listen), .live = true, .initial = "()",
		.help = "The addresses and ports to listen on, such as \"192.0.2.7:8480\". If the "
			"list is empty, port 8480 of this machine's addresses in the networks of "
			"share.to."},
	{"share.neighbours", SETTING_PREFIXES, 0, 256, AT(neighbours), .live = true,
		.initial = "()",
		.help = "The networks to download files from. An empty list means all private "
			"networks, this machine's networks, share.to, and the network in the token "
			"that this machine joined with."},
	{"share.zone", SETTING_STRING, 0, 63, AT(zone), .live = true, .initial = "\"\"",
		.is_label = true,
		.help = "This machine's rack, site or availability zone. A rollout sends one copy "
			"into each zone, and downloads prefer their own zone. An empty name means "
			"the machine's /24 or /64."},
	{"share.patience", SETTING_DURATION, 10, SETTING_MINUTE_MS, AT(patience_ms), .live = true,
		.initial = "\"100ms\"",
		.help = "How long a request for a missing file waits for another machine to "
			"confirm that it has the file."},
	{"share.wait_for_first", SETTING_DURATION, 0, SETTING_DAY_MS, AT(wait_for_first_ms),
		.live = true, .initial = "\"0s\"",
		.help = "How long containerd waits for another machine that is already pulling the "
			"same layer, before it pulls from the registry itself."},
	{"share.ttl", SETTING_DURATION, 1000, 365 * SETTING_DAY_MS, AT(ttl_ms), .live = true,
		.initial = "\"" SHARE_DEFAULT_TTL "\"",
		.help = "The lifetime (TTL) of the announcements. If this machine goes down, they "
			"expire after this long."},
	{"share.announcers", SETTING_PREFIXES, 0, 256, AT(announcers), .live = true,
		.initial = "()",
		.help = "Machines in these networks may announce their own files through this one, "
			"at /v1/announce."},
	{"share.names", SETTING_SERVERS, 0, 64, AT(names), .live = true, .initial = "()",
		.help = "Public DNS names of this machine, besides its host name, that are "
			"accepted in the Host header of requests."},
	{"share.metrics", SETTING_ENDPOINTS, 0, 16, AT(metrics), .live = true, .initial = "()",
		.help = "Further addresses and ports that serve only /metrics, to anybody, such as "
			"\"192.0.2.7:8481\"."},
	{"share.upload_rate", SETTING_SIZE, 0, UINT64_C(1) << 50, AT(upload_rate), .live = true,
		.initial = "\"0\"",
		.help = "The maximum number of bytes per second that this machine sends to all "
			"others together, such as \"50M\". 0 means no limit."},
	{"share.compress", SETTING_BOOL, AT(compress), .live = true, .initial = "true",
		.help = "Whether this machine sends compressed data and deltas when the link is "
			"slow enough for that to save time."},
	{"share.connections", SETTING_INT, 4, 16384, AT(connections), .live = true,
		.initial = "512",
		.help = "The maximum number of connections on each listening address. If most are "
			"in use, new ones replace idle ones."},
	{"share.client_connections", SETTING_INT, 1, 16384, AT(client_connections), .live = true,
		.initial = "64",
		.help = "The maximum number of connections from one client machine."},
	{"share.idle", SETTING_DURATION, 1000, 60 * SETTING_MINUTE_MS, AT(idle_ms), .live = true,
		.initial = "\"30s\"",
		.help = "The idle timeout: a client that sends or reads too slowly for this long "
			"is disconnected."},
};

#define COUNT countof(settings)
static_assert(COUNT <= SETTINGS_MAX, "SETTINGS_MAX is too small");

static const char head[] =
	"# share.conf: what dht-share.service shares. Every setting is commented out and\n"
	"# shows its default. 'systemctl reload dht-share' applies a change.\n"
	"#\n"
	"# The files in share.conf.d whose names end in .conf are read after this one, in\n"
	"# the order of their names. 'dht share --check' reports what is wrong in them, and\n"
	"# 'dht share --print-config' shows the resulting settings.\n\n";

/* The top-level settings of dhtd's dht.conf. tests/unit/common/conf/test_setting.c compares this
 * list with dhtd's own table. */
static const char *const dhtd_names[] = {"listen", "password", "password_file", "cluster",
	"records", "clients", "storage", "control", "tracker", "metrics", "log", NULL};

const struct setting_table share_settings = {
	.rows = settings,
	.count = COUNT,
	.default_file = CONF_SHARE_FILE,
	.head = head,
	.other_names = dhtd_names,
	.other_file = "dht.conf, which dhtd reads",
};

bool share_settings_load_machine(struct conf_sources *src, struct share_values *v)
{
	struct faults ignored = {};
	struct stat st;
	bool is_intact = reader_load(src, v, &share_settings, NULL, NULL, &ignored) == 0;

	faults_fini(&ignored);
	if (v->key_file && !*v->key_file &&
		(lstat(CONF_SHARE_KEY_FILE, &st) == 0 || errno != ENOENT)) {
		free(v->key_file);
		v->key_file = strdup(CONF_SHARE_KEY_FILE);
	}
	bool is_marked = access(LOCAL_USER_STATE MARK, F_OK) == 0;
	/* Without memory, nothing is known. */
	if (!v->key_file || (!is_intact && (*v->key_file || is_marked)))
		v->encryption = ENCRYPTION_REQUIRE;
	return is_intact;
}

void share_settings_mark(bool encrypts)
{
	const char *state = getenv("STATE_DIRECTORY");
	char path[PATH_MAX];

	if (!state || !*state || snprintf(path, sizeof(path), "%s" MARK, state) >= PATH_MAX)
		return;
	int fd = encrypts ? open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) : -1;
	fd_close(fd);
	if (!encrypts)
		(void)unlink(path);
}

bool share_settings_demand_key(const struct share_values *v)
{
	return v->encryption == ENCRYPTION_USE || v->encryption == ENCRYPTION_REQUIRE;
}

enum encryption_mode share_settings_mode(const struct share_values *v)
{
	return v->encryption == AUTO ? ENCRYPTION_REQUIRE : (enum encryption_mode)v->encryption;
}
