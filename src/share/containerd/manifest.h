/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * manifest: finds the media type of a container image's manifest.
 *
 * A client that has only an image's digest needs the Content-Type header to parse the manifest. A
 * shared folder does not store that type, so it is derived from the manifest's contents.
 */
#ifndef DHT_SHARE_CONTAINERD_MANIFEST_H
#define DHT_SHARE_CONTAINERD_MANIFEST_H

#include <stddef.h>
#include <stdint.h>

#define MANIFEST_MAX (4 << 20) /* container clients accept no larger manifest */

/* Returns the manifest's media type as a static string; "application/octet-stream" if the bytes are
 * not a manifest. */
const char *manifest_type_of(const void *bytes, size_t size);

/* Like manifest_type_of(), for an open file. */
const char *manifest_type(int fd, uint64_t size);

#endif
