/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdlib.h>

#include "config.h"

#include <grp.h>
#include <pwd.h>

#include <sodium.h>

#include "base/err.h"
#include "conf/secret.h"
#include "daemon/conf/conf_check.h"

#include "../folder.h"

/* A setting with a password hash of these costs. */
#define HASHED(costs)                                                                              \
	"password = \"$argon2id$v=19$" costs                                                       \
	"$c29tZXNhbHRzb21lc2FsdA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\";"

static struct folder folder;

static int make_folder(void **)
{
	folder_make(&folder);
	return sodium_init() < 0;
}

static int remove_folder(void **)
{
	folder_remove(&folder);
	return 0;
}

/* Loads this text as dht.conf and checks its faults. The test frees conf. */
static void load(struct conf *conf, const char *text, const char *credentials, const char *want)
{
	char got[8192];
	struct faults f = {};

	folder_write(&folder, "dht.conf", text, 0600);
	int err = conf_load(conf, folder_path(&folder, "dht.conf"), NULL, credentials, &f);
	folder_faults(&folder, &f, got, sizeof(got));
	assert_string_equal(got, want);
	assert_int_equal(err, *want ? DHT_EINVAL : 0);
	faults_fini(&f);
}

static void expect(const char *text, const char *want)
{
	struct conf conf;

	load(&conf, text, NULL, want);
	conf_fini(&conf);
}

struct faulty {
	const char *text, *faults;
};

static void expect_all(const struct faulty *cases, size_t count)
{
	for (size_t i = 0; i < count; i++)
		expect(cases[i].text, cases[i].faults);
}

static void ports_that_are_alike(void **)
{
	static const struct faulty cases[] = {
		/* The fault is reported at the later of the two settings. */
		{"listen: { ports: { client_reply = 5;\n client = 5; }; };",
			"@/dht.conf:2: listen.ports.client: 5 is already used by "
			"listen.ports.client_reply\n"},
		{"tracker: { port = 9;\n };\nlisten: { ports: { peer = 9;\n keepalive = 8470; }; "
		 "};",
			"@/dht.conf:3: listen.ports.peer: 9 is already used by tracker.port\n"
			"@/dht.conf:4: listen.ports.keepalive: 8470 is already used by "
			"listen.ports.client\n"},
		/* Ports that are not set and not used are no conflict. */
		{"listen: { ports: { client = 8471; client_reply = 6969; }; };", ""},
		{"listen: { ports: { client = 8471; peer = 8471; }; };",
			"@/dht.conf:1: listen.ports.peer: 8471 is already used by "
			"listen.ports.client\n"},
	};

	expect_all(cases, countof(cases));
}

static void settings_of_the_cluster(void **)
{
	static const struct faulty cases[] = {
		{"cluster: { replicas = 1; };",
			"@/dht.conf:1: cluster.replicas: 1 is less than cluster.write_quorum, "
			"2\n"},
		{"cluster: { write_quorum = 4; };",
			"@/dht.conf:1: cluster.write_quorum: 4 is more than cluster.replicas, "
			"3\n"},
		{"cluster: { suspect_after = \"10s\"; };",
			"@/dht.conf:1: cluster.suspect_after: \"10s\" is not shorter than "
			"cluster.drop_after, \"10s\"\n"},
		{"cluster: { drop_after = \"2s\"; };",
			"@/dht.conf:1: cluster.drop_after: \"2s\" is not longer than "
			"cluster.suspect_after, \"5s\"\n"},
		{"cluster: { keepalive_interval = \"5s\"; };",
			"@/dht.conf:1: cluster.keepalive_interval: \"5s\" is not shorter than "
			"cluster.suspect_after, \"5s\"\n"},
		{"cluster: { key_file = \"/none\"; };",
			"@/dht.conf:1: cluster.key_file: there is no /none (dhtctl keygen makes "
			"a key, the same for all servers)\n"},
	};

	expect_all(cases, countof(cases));
}

static void settings_that_do_not_go_together(void **)
{
	static const struct faulty cases[] = {
		{"records: { ttl = \"2h\"; max_ttl = \"1h\"; };",
			"@/dht.conf:1: records.ttl: \"2h\" is longer than records.max_ttl, "
			"\"1h\"\n"},
		{"records: { ttl = \"25h\"; };",
			"@/dht.conf:1: records.ttl: \"25h\" is longer than records.max_ttl, "
			"\"24h\"\n"},
		{"records: {\n max_ttl = \"1m\"; };",
			"@/dht.conf:2: records.max_ttl: \"1m\" is shorter than records.ttl, "
			"\"30m\"\n"},
		{"records: { ttl = \"24h\"; };", ""},
		/* A setting with a wrong value is reported once, and not compared with others. */
		{"records: { ttl = \"2h\"; max_ttl = 5; };",
			"@/dht.conf:1: records.max_ttl: must be a duration in quotes, such as "
			"\"30s\" or \"24h\", not a whole number\n"},
		{"listen: { ports: { client = 5; client_reply = 5; }; };",
			"@/dht.conf:1: listen.ports.client_reply: 5 is already used by "
			"listen.ports.client; with 0, replies use the port that received the "
			"request\n"},
		{"listen: { announce = \"192.0.2.7:65535\"; ports: { keepalive = 8472; }; };",
			"@/dht.conf:1: listen.announce: public port 65535 for port 8471 would "
			"shift port 8472 to 65536, which is out of range\n"},
		{"listen: { announce = \"192.0.2.7:2\"; };",
			"@/dht.conf:1: listen.announce: public port 2 for port 8471 would shift "
			"port 8469 to 0, which is out of range\n"},
		{"listen: { announce = \"::1\"; };",
			"@/dht.conf:1: listen.announce: must be an IPv4 address, as listen.address "
			"is one\n"},
		{"listen: { announce = \"192.0.2.7:3\"; };", ""},
		{"listen: { address = \"dhtest7\"; announce = \"2001:db8::7\"; };", ""},
		{"listen: { address = \"dhtest7\"; };\ncluster: { seeds = ( \"192.0.2.7\" ); };",
			"@/dht.conf:2: cluster.seeds: listen.address dhtest7 is not loopback, so "
			"other servers need cluster.key_file (dhtctl keygen makes a key), or "
			"cluster.insecure = true; a key that systemd passes with LoadCredential= "
			"is there only while the unit runs\n"},
		{"listen: { client_addresses = ( \"127.0.0.1\" ); };",
			"@/dht.conf:1: listen.client_addresses: 127.0.0.1 is listed twice, or "
			"equals listen.address\n"},
		{"listen: { client_addresses = ( \"::1\", \"127.0.0.2\", \"0::1\" ); };",
			"@/dht.conf:1: listen.client_addresses: ::1 is listed twice, or equals "
			"listen.address\n"},
		{"clients: { require_auth = true; };",
			"@/dht.conf:1: clients.require_auth: there is no key in clients.keys_file, "
			"so nobody could announce anything\n"},
		{"password = \"a\";\npassword_file = \"b\";",
			"@/dht.conf:2: password_file: must not be set together with password\n"},
		{"password = \"$argon2id$v=19$broken\";", "@/dht.conf:1: password: starts like an "
							  "Argon2 hash, but is not a valid one\n"},
		{HASHED("m=8,t=4294967295,p=1"),
			"@/dht.conf:1: password: the hash costs too much to check: Argon2's m "
			"times t is above 4194304 (use dhtctl hash-password)\n"},
		{HASHED("m=1048577,t=4,p=1"),
			"@/dht.conf:1: password: the hash costs too much to check: Argon2's m "
			"times t is above 4194304 (use dhtctl hash-password)\n"},
		{HASHED("m=1048576,t=4,p=1"), ""},
		{"password_file = \"/none\";",
			"@/dht.conf:1: password_file: cannot open /none: No such file or "
			"directory\n"},
		{"clients: { keys_file = \"/none\"; require_auth = true; };",
			"@/dht.conf:1: clients.keys_file: cannot open /none: No such file or "
			"directory\n"},
	};

	expect_all(cases, countof(cases));
}

static void a_socket_that_is_too_long(void **)
{
	char text[300], name[109] = "/";
	struct conf conf;

	memset(name + 1, 'x', 106);
	snprintf(text, sizeof(text), "control: { socket = \"%s\"; };", name);
	load(&conf, text, NULL, "");
	conf_fini(&conf);
	name[107] = 'x';
	snprintf(text, sizeof(text), "control: { socket = \"%s\"; };", name);
	struct faults f = {};
	folder_write(&folder, "dht.conf", text, 0600);
	assert_int_equal(
		conf_load(&conf, folder_path(&folder, "dht.conf"), NULL, NULL, &f), DHT_EINVAL);
	assert_int_equal(f.count, 1);
	assert_non_null(strstr(f.v[0].message, "is longer than 107 bytes"));
	faults_fini(&f);
	conf_fini(&conf);
}

static void a_socket_where_something_else_is(void **)
{
	char text[300];

	folder_write(&folder, "no-socket", "x", 0600);
	snprintf(text, sizeof(text), "control: { socket = \"%s\"; };",
		folder_path(&folder, "no-socket"));
	expect(text, "@/dht.conf:1: control.socket: @/no-socket exists and is not a socket: remove "
		     "it, or "
		     "name another file\n");
	snprintf(text, sizeof(text), "control: { socket = \"%s\"; };",
		folder_path(&folder, "nothing"));
	expect(text, "");
}

static void the_password_of_a_file(void **)
{
	struct conf conf;

	folder_write(&folder, "pw", "sesame\n", 0640);
	load(&conf, "password_file = \"pw\";", NULL, "");
	assert_string_equal(conf.password, "sesame");
	conf_fini(&conf);

	/* Line ends of any kind do not belong to the password, but a space does. */
	folder_write(&folder, "pw", "sesame \r\n\n", 0600);
	load(&conf, "password_file = \"pw\";", NULL, "");
	assert_string_equal(conf.password, "sesame ");
	conf_fini(&conf);
	folder_write(&folder, "pw", "sesame\nopen\n", 0600);
	expect("password_file = \"pw\";",
		"@/dht.conf:1: password_file: @/pw has more than one line\n");

	folder_write(&folder, "pw", "\n", 0600);
	expect("password_file = \"pw\";", "@/dht.conf:1: password_file: the password is empty\n");
	folder_write(&folder, "pw", "sesame", 0604);
	expect("password_file = \"pw\";",
		"@/dht.conf:1: password_file: @/pw has mode 0604: others must not be able to read "
		"or change it: chmod o-rw,g-w @/pw\n");
}

static void a_password_that_is_too_long(void **)
{
	char text[SECRET_PASSWORD_MAX + 2];
	struct conf conf;

	memset(text, 'x', sizeof(text));
	folder_write_bytes(&folder, "pw", text, SECRET_PASSWORD_MAX, 0600);
	load(&conf, "password_file = \"pw\";", NULL, "");
	assert_int_equal(strlen(conf.password), SECRET_PASSWORD_MAX);
	conf_fini(&conf);
	folder_write_bytes(&folder, "pw", text, SECRET_PASSWORD_MAX + 1, 0600);
	expect("password_file = \"pw\";",
		"@/dht.conf:1: password_file: the password is longer than 512 bytes\n");
}

static void a_hash_is_taken_as_one(void **)
{
	char hash[crypto_pwhash_STRBYTES], text[300];
	struct conf conf;

	assert_int_equal(crypto_pwhash_str(hash, "sesame", 6, crypto_pwhash_OPSLIMIT_MIN,
				 crypto_pwhash_MEMLIMIT_MIN),
		0);
	snprintf(text, sizeof(text), "password = \"%s\";", hash);
	load(&conf, text, NULL, "");
	assert_true(secret_is_hash(conf.password));
	conf_fini(&conf);
}

static void the_credential_comes_last(void **)
{
	struct conf conf;

	load(&conf, "", folder.path, "");
	assert_null(conf.password);
	conf_fini(&conf);
	folder_write(&folder, "dht.password", "open\n", 0400);
	load(&conf, "", folder.path, "");
	assert_string_equal(conf.password, "open");
	conf_fini(&conf);
	load(&conf, "password = \"sesame\";", folder.path, "");
	assert_string_equal(conf.password, "sesame");
	conf_fini(&conf);
	folder_write(&folder, "dht.password", "", 0400);
	load(&conf, "", folder.path, "dhtd: dht.password: the password is empty\n");
	conf_fini(&conf);
}

static void keys_are_read(void **)
{
	struct conf conf;

	folder_write(&folder, "keys",
		"alice 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n", 0600);
	load(&conf, "clients: { keys_file = \"keys\"; require_auth = true; };", NULL, "");
	assert_int_equal(conf.key_count, 1);
	assert_int_equal(conf.keys[0].key[31], 31);
	conf_fini(&conf);
	folder_write(&folder, "keys", "# nobody\n", 0600);
	expect("clients: { keys_file = \"keys\"; require_auth = true; };",
		"@/dht.conf:1: clients.require_auth: there is no key in clients.keys_file, so "
		"nobody could announce anything\n");
	expect("clients: { keys_file = \"keys\"; };", "");
}

/* Root runs the check, but another user will have to read the files. */
static void the_services_user_can_read(void **)
{
	const struct passwd *nobody = getpwnam("nobody");
	struct faults f = {};
	struct conf conf;
	char got[2048], want[1024];

	if (!nobody || getuid() != 0)
		SKIP("it needs root");
	const struct group *g = getgrgid(nobody->pw_gid);
	assert_int_equal(chmod(folder.path, 0755), 0);
	folder_write(&folder, "hidden", "x\n", 0600);
	load(&conf, "password_file = \"hidden\";", NULL, "");
	assert_int_equal(chmod(folder_path(&folder, "dht.conf"), 0644), 0);
	assert_int_equal(conf_check_reader(&conf, "no such user", &f), 0);
	assert_int_equal(conf_check_reader(&conf, "nobody", &f), DHT_EINVAL);
	folder_faults(&folder, &f, got, sizeof(got));
	snprintf(want, sizeof(want),
		"@/hidden: cannot open: Permission denied: the server runs as nobody: chown "
		"root:%s "
		"@/hidden && chmod 640 @/hidden\n",
		g ? g->gr_name : "");
	if (g)
		assert_string_equal(got, want);
	faults_fini(&f);
	/* The folder of the drop-ins must be readable too. */
	assert_int_equal(mkdir(folder_path(&folder, "dht.conf.d"), 0700), 0);
	assert_int_equal(conf_check_reader(&conf, "nobody", &f), DHT_EINVAL);
	assert_int_equal(f.count, 2);
	assert_non_null(strstr(f.v[0].text, "dht.conf.d: cannot open: Permission denied"));
	faults_fini(&f);
	conf_fini(&conf);
}

/* Only groups that the configuration names have to exist. */
static void groups_that_are_not_there(void **)
{
	static const struct faulty cases[] = {
		{"", ""},
		{"control: { admin_group = \"0\"; read_group = \"\"; };", ""},
		{"control: { socket = \"\"; read_group = \"no such group\"; };", ""},
		{"control: { admin_group = \"-1\";\nread_group = \"no such group\"; };",
			"@/dht.conf:1: control.admin_group: there is no group -1\n"
			"@/dht.conf:2: control.read_group: there is no group no such group\n"},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		struct faults f = {};
		struct conf conf;
		char got[1024];
		load(&conf, cases[i].text, NULL, "");
		int err = conf_check_groups(&conf, &f);
		folder_faults(&folder, &f, got, sizeof(got));
		assert_string_equal(got, cases[i].faults);
		assert_int_equal(err, *got ? DHT_EINVAL : 0);
		faults_fini(&f);
		conf_fini(&conf);
	}
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(settings_that_do_not_go_together),
		TEST(ports_that_are_alike),
		TEST(settings_of_the_cluster),
		TEST(a_socket_that_is_too_long),
		TEST(a_socket_where_something_else_is),
		TEST(the_password_of_a_file),
		TEST(a_password_that_is_too_long),
		TEST(a_hash_is_taken_as_one),
		TEST(the_credential_comes_last),
		TEST(keys_are_read),
		TEST(the_services_user_can_read),
		TEST(groups_that_are_not_there),
	};

	/* Hints are then for this process, whether or not the machine has the group _dht. */
	setenv("INVOCATION_ID", "1", 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
