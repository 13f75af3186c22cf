/* SPDX-License-Identifier: BSD-2-Clause */
/* A content store in a temporary folder, in virtual time. */
#include "share/containerd/audit.h"

#include <ftw.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "share/containerd/ingest.h"
#include "unit/unit.h"

static char top[32];
static struct audit *audit;
static uint64_t now_ms;

static const char *in_store(const char *name)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", top, name);
	return path;
}

static const char *blob(int number)
{
	char name[80];

	snprintf(name, sizeof(name), "blobs/sha256/%064d", number);
	return in_store(name);
}

/* Blob `number` is the manifest, the next one its config, and the one after that its layer. */
static void blobs_arrive(int number, int count)
{
	for (int i = number; i < number + count; i++) {
		FILE *f = fopen(blob(i), "w");
		assert_non_null(f);
		if (i == number)
			fprintf(f,
				"{\"config\": {\"digest\": \"sha256:%064d\"}, "
				"\"layers\": [7, {\"digest\": \"sha256:%064d\"}]}",
				i + 1, i + 2);
		fclose(f);
		audit_arrived(audit, blob(i), now_ms);
	}
}

static void image_arrives(int number)
{
	blobs_arrive(number, 3);
}

static void pass(uint64_t ms)
{
	audit_look(audit, now_ms);
	audit_look(audit, now_ms += ms);
	now_ms += 500;
}

static int start(void **)
{
	strcpy(top, "/tmp/dht-audit-XXXXXX");
	assert_non_null(mkdtemp(top));
	assert_int_equal(mkdir(in_store("ingest"), 0700), 0);
	assert_int_equal(mkdir(in_store("blobs"), 0700), 0);
	assert_int_equal(mkdir(in_store("blobs/sha256"), 0700), 0);
	audit = audit_new();
	now_ms = 1;
	return 0;
}

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
	return remove(path);
}

static int stop(void **)
{
	audit_free(audit);
	return nftw(top, remove_one, 4, FTW_DEPTH | FTW_PHYS);
}

static void an_image_without_a_request(void **)
{
	assert_false(audit_has(audit, AUDIT_NOT_ASKED));
	image_arrives(1);
	assert_true(audit_has(audit, AUDIT_NOT_ASKED));
	audit_asked(audit);
	assert_false(audit_has(audit, AUDIT_NOT_ASKED));
}

static void the_rest_of_an_earlier_pull_does_not_count(void **)
{
	image_arrives(1);
	poll(NULL, 0, 30); /* for the next tick of the file system's clock */
	audit_free(audit);
	audit = audit_new();
	for (int i = 1; i <= 8; i++) {
		fclose(fopen(blob(i), "a"));
		audit_arrived(audit, blob(i), now_ms);
	}
	assert_false(audit_has(audit, AUDIT_NOT_ASKED));
}

static void images_from_before_the_start_do_not_count(void **)
{
	image_arrives(1);
	audit_free(audit);
	poll(NULL, 0, 30); /* for the next tick of the file system's clock */
	audit = audit_new();
	for (int i = 1; i <= 3; i++)
		audit_arrived(audit, blob(i), now_ms);
	assert_false(audit_has(audit, AUDIT_NOT_ASKED));
}

static void an_oci_folder_is_no_content_store(void **)
{
	assert_int_equal(rmdir(in_store("ingest")), 0);
	image_arrives(1);
	assert_false(audit_has(audit, AUDIT_NOT_ASKED));
}

static void a_deleted_image_is_not_discarded(void **)
{
	image_arrives(1);
	unlink(blob(3));
	pass(AUDIT_GONE_MS / 4);
	unlink(blob(1));
	unlink(blob(2));
	pass(AUDIT_GONE_MS);
	assert_false(audit_has(audit, AUDIT_DISCARDS));
}

static void layers_are_discarded_until_one_is_kept(void **)
{
	image_arrives(1);
	unlink(blob(3));
	pass(AUDIT_GONE_MS);
	assert_true(audit_has(audit, AUDIT_DISCARDS));
	pass(AUDIT_KEPT_MS);
	image_arrives(4);
	pass(AUDIT_KEPT_MS / 2);
	assert_true(audit_has(audit, AUDIT_DISCARDS));
	pass(AUDIT_KEPT_MS / 2);
	assert_false(audit_has(audit, AUDIT_DISCARDS));
}

static void a_layer_goes_before_it_is_hashed(void **)
{
	char data[PATH_MAX];

	snprintf(data, sizeof(data), "%s", in_store("ingest/data"));
	blobs_arrive(1, 2);
	assert_int_equal(mknod(data, S_IFREG | 0600, 0), 0);
	assert_int_equal(rename(data, blob(3)), 0);
	unlink(blob(3));
	pass(AUDIT_GONE_MS);
	assert_true(audit_has(audit, AUDIT_DISCARDS));
}

/* access() goes by the real user, and ignores capabilities. */
static void a_store_that_only_a_capability_opens(void **)
{
	static struct ingest_stores stores = {.count = 1};

	if (geteuid() != 0 || setresuid(4711, 0, 0) != 0)
		skip();
	strcpy(stores.paths[0], top);
	bool is_lacking = ingest_lacks_store(&stores);
	image_arrives(1);
	unlink(blob(3));
	pass(AUDIT_GONE_MS);
	assert_int_equal(setresuid(0, 0, 0), 0);
	assert_false(is_lacking);
	assert_true(audit_has(audit, AUDIT_DISCARDS));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(an_image_without_a_request, start, stop),
		cmocka_unit_test_setup_teardown(
			images_from_before_the_start_do_not_count, start, stop),
		cmocka_unit_test_setup_teardown(
			the_rest_of_an_earlier_pull_does_not_count, start, stop),
		cmocka_unit_test_setup_teardown(an_oci_folder_is_no_content_store, start, stop),
		cmocka_unit_test_setup_teardown(a_deleted_image_is_not_discarded, start, stop),
		cmocka_unit_test_setup_teardown(
			layers_are_discarded_until_one_is_kept, start, stop),
		cmocka_unit_test_setup_teardown(a_layer_goes_before_it_is_hashed, start, stop),
		cmocka_unit_test_setup_teardown(a_store_that_only_a_capability_opens, start, stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
