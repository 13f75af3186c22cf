/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/manifest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "unit/unit.h"

#define OTHER "application/octet-stream"

static const char *type_of(const char *text)
{
	int fd = memfd_create("manifest", 0);

	dprintf(fd, "%s", text);
	lseek(fd, 0, SEEK_SET);
	const char *type = manifest_type(fd, strlen(text));
	close(fd);
	return type;
}

static void types(void **)
{
	assert_string_equal(type_of("{\"schemaVersion\": 2, \"mediaType\": "
				    "\"application/vnd.docker.distribution.manifest.v2+json\", "
				    "\"layers\": []}"),
		"application/vnd.docker.distribution.manifest.v2+json");
	assert_string_equal(type_of("{\"schemaVersion\": 2, \"config\": {}, \"layers\": []}"),
		"application/vnd.oci.image.manifest.v1+json");
	assert_string_equal(type_of("{\"schemaVersion\": 2, \"manifests\": []}"),
		"application/vnd.oci.image.index.v1+json");
	assert_string_equal(type_of("{\"schemaVersion\": 1, \"signatures\": []}"),
		"application/vnd.docker.distribution.manifest.v1+prettyjws");
}

/* The type goes into a header, so it is never the file's own text. */
static void no_types(void **)
{
	assert_string_equal(type_of("{\"mediaType\": \"text/html\", \"layers\": []}"), OTHER);
	assert_string_equal(type_of("{\"mediaType\": 5}"), OTHER);
	assert_string_equal(type_of("{}"), OTHER);
	assert_string_equal(type_of("[\"layers\"]"), OTHER);
	assert_string_equal(type_of(""), OTHER);
	assert_string_equal(type_of("\x1f\x8b layers"), OTHER);
	assert_string_equal(manifest_type(-1, MANIFEST_MAX + 1), OTHER);
}

/* How often this thread has called read(2) and its like; -1: the kernel does not count that. */
static long count_reads(void)
{
	FILE *file = fopen("/proc/thread-self/io", "re");
	char text[500] = "";

	if (file) {
		assert_true(fread(text, 1, sizeof(text) - 1, file) > 0);
		fclose(file);
	}
	const char *at = strstr(text, "syscr:");
	return at ? strtol(at + strlen("syscr:"), NULL, 10) : -1;
}

static void a_file_is_read_in_one_piece(void **)
{
	int fd = memfd_create("manifest", 0);
	int size = dprintf(fd, "{%100000s\"manifests\": []}", "");
	long before = count_reads();

	assert_string_equal(
		manifest_type(fd, (uint64_t)size), "application/vnd.oci.image.index.v1+json");
	close(fd);
	if (before < 0)
		SKIP("this kernel does not count the bytes that are read");
	assert_in_range(count_reads() - before, 1, 10);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(types),
		cmocka_unit_test(no_types),
		cmocka_unit_test(a_file_is_read_in_one_piece),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
