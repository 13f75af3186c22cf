/* SPDX-License-Identifier: BSD-2-Clause */
#include "command.h"

#include <grp.h>
#include <inttypes.h>

#include "tools/dhtctl/keysave.h"

static void save_to(const char *path, const char *id, int status, const char *out, const char *err)
{
	char says[1000];
	struct step step = {.says = says};

	step.len = (size_t)snprintf(says, sizeof(says),
			   "{\"parameters\":{\"file\":\"%s\",\"fileId\":\"%s\",\"text\":\"new\"}}",
			   path, id) +
	           1;
	assert_table("keys save", &step, status, out, err);
}

static void the_keys_in_use_are_saved(void **)
{
	char path[300], id[64], says[600], got[10] = "";
	struct stat st;

	snprintf(path, sizeof(path), "%s", scratch_write("cluster.key", "old", 0640));
	assert_int_equal(stat(path, &st), 0);
	snprintf(says, sizeof(says),
		"dhtctl: %s is a different file for dhtctl than for dhtd: is dhtd in a container? "
		"Run "
		"dhtctl there, or name the file: dhtctl keys save FILE\n",
		path);
	save_to(path, "1:2", EXIT_FAILED, "", says);
	snprintf(id, sizeof(id), "%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	snprintf(says, sizeof(says), "the keys in use are in %s\n", path);
	save_to(path, id, EXIT_DONE, says, "");
	FILE *file = fopen(path, "r");
	assert_non_null(fgets(got, sizeof(got), file));
	fclose(file);
	assert_string_equal(got, "new");
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0640);
}

static void programs_get_the_file(void **)
{
	static const struct step some = SAYS(
		"{\"parameters\":{\"file\":null,\"fileId\":null,\"text\":\"new\"}}");
	char line[300], says[700];

	snprintf(line, sizeof(line), "keys save %s", scratch_write("json.key", "# old\n", 0600));
	snprintf(says, sizeof(says), "{\n  \"file\": \"%s\"\n}\n", line + strlen("keys save "));
	assert_json(line, &some, EXIT_DONE, says);
}

static void a_credential_has_no_file(void **)
{
	static const struct step none = SAYS(
		"{\"parameters\":{\"file\":null,\"fileId\":null,\"text\":\"new\"}}");

	assert_table("keys save", &none, EXIT_FAILED, "",
		"dhtctl: the keys came from systemd's credential dht.cluster_key: name the file "
		"that LoadCredential= reads: dhtctl keys save FILE\n");
}

static void a_file_for_all_to_read_is_refused(void **)
{
	static const struct step some = SAYS(
		"{\"parameters\":{\"file\":null,\"fileId\":null,\"text\":\"new\"}}");
	char line[300], says[700];

	snprintf(line, sizeof(line), "keys save %s", scratch_write("open.key", "old", 0644));
	const struct group *service = geteuid() == 0 ? getgrnam("_dht") : NULL;
	if (service)
		assert_int_equal(chown(line + strlen("keys save "), 0, service->gr_gid), 0);
	snprintf(says, sizeof(says), "dhtctl: others can read or write %s: chmod o-rw,g-w %s\n",
		line + strlen("keys save "), line + strlen("keys save "));
	assert_table(line, &some, EXIT_NOT_PERMITTED, "", says);
}

static void a_file_with_other_text_is_kept(void **)
{
	static const struct step some = SAYS(
		"{\"parameters\":{\"file\":null,\"fileId\":null,\"text\":\"new\"}}");
	char line[300], says[700], got[10] = "";

	snprintf(line, sizeof(line), "keys save %s", scratch_write("dht.conf", "a = 1;", 0600));
	snprintf(says, sizeof(says),
		"dhtctl: %s contains something other than keys: name another file, or remove it\n",
		line + strlen("keys save "));
	assert_table(line, &some, EXIT_FAILED, "", says);
	FILE *file = fopen(line + strlen("keys save "), "r");
	assert_non_null(fgets(got, sizeof(got), file));
	fclose(file);
	assert_string_equal(got, "a = 1;");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_keys_in_use_are_saved),
		cmocka_unit_test(programs_get_the_file),
		cmocka_unit_test(a_credential_has_no_file),
		cmocka_unit_test(a_file_for_all_to_read_is_refused),
		cmocka_unit_test(a_file_with_other_text_is_kept),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
