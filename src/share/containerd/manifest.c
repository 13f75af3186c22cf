/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/manifest.h"

#include <jansson.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OTHER "application/octet-stream"

/* The known media types. `member` is the JSON field that identifies a manifest without
 * mediaType. */
static const struct {
	const char *type, *member;
} known[] = {
	{"application/vnd.oci.image.manifest.v1+json", "layers"},
	{"application/vnd.oci.image.index.v1+json", "manifests"},
	{"application/vnd.docker.distribution.manifest.v2+json", NULL},
	{"application/vnd.docker.distribution.manifest.list.v2+json", NULL},
	{"application/vnd.docker.distribution.manifest.v1+prettyjws", "signatures"},
};

/* A cheap test before parsing: a manifest contains "mediaType", or one of the fields in known[]. */
static bool may_be_one(const void *bytes, size_t size)
{
	if (size == 0 || size > MANIFEST_MAX)
		return false;
	for (size_t i = 0; i < countof(known); i++) {
		const char *word = known[i].member ? known[i].member : "mediaType";
		if (memmem(bytes, size, word, strlen(word)))
			return true;
	}
	return false;
}

const char *manifest_type_of(const void *bytes, size_t size)
{
	json_t *root = may_be_one(bytes, size) ? json_loadb(bytes, size, 0, NULL) : NULL;
	const char *named = json_string_value(json_object_get(root, "mediaType"));
	const char *found = OTHER;

	for (size_t i = 0; i < countof(known); i++) {
		bool fits = named ? strcmp(named, known[i].type) == 0
		                  : known[i].member && json_object_get(root, known[i].member);
		if (fits)
			found = known[i].type;
	}
	json_decref(root);
	return found;
}

const char *manifest_type(int fd, uint64_t size)
{
	char *bytes = size <= MANIFEST_MAX ? malloc(size + 1) : NULL;
	size_t have = 0;
	ssize_t n;

	while (bytes && have < size && (n = pread(fd, bytes + have, size - have, (off_t)have)) > 0)
		have += (size_t)n;
	const char *type = manifest_type_of(bytes, have);
	free(bytes);
	return type;
}
