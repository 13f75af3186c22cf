/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/local/requests.h"

#include <stdcountof.h>
#include <string.h>

/* Each message names its channel, whose key alone has this many digits. */
#define MESSAGE_LEAST 64

/* Each request with its least and its greatest length, from the shortest to the longest. */
#define REQUESTS(ROW)                                                                              \
	ROW(LOCAL_MACHINE, sizeof(MACHINE_REQUEST), sizeof(MACHINE_REQUEST))                       \
	ROW(LOCAL_CHANNELS, sizeof(CHANNELS_REQUEST), sizeof(CHANNELS_REQUEST))                    \
	ROW(LOCAL_LEND, LEND_QUESTION_LEN, LEND_QUESTION_LEN)                                      \
	ROW(LOCAL_MODE, sizeof(struct agent_mode), sizeof(struct agent_mode))                      \
	ROW(LOCAL_MESSAGE, MESSAGE_LEAST, LOCAL_MESSAGE_MAX - 1)                                   \
	ROW(LOCAL_LEND_MANY, LEND_MANY_LEN, LEND_MANY_LEN)                                         \
	ROW(LOCAL_HELLO, sizeof(struct agent_hello), sizeof(struct agent_hello))

/* Compares the greatest length of each row with the least of the next row. */
#define ASCENDING(kind, least, most) (least) && (most) <
static_assert(0 < REQUESTS(ASCENDING) SIZE_MAX, "no two requests may have the same length");

#define LENGTHS(kind, least, most) {kind, least, most},
static const struct {
	enum local_kind kind;
	size_t least, most;
} requests[] = {REQUESTS(LENGTHS)};

static bool is_well_formed(enum local_kind kind, const union local_request *request)
{
	if (kind == LOCAL_MACHINE)
		return memcmp(request->text, MACHINE_REQUEST, sizeof(MACHINE_REQUEST)) == 0;
	if (kind == LOCAL_CHANNELS)
		return memcmp(request->text, CHANNELS_REQUEST, sizeof(CHANNELS_REQUEST)) == 0;
	if (kind == LOCAL_HELLO)
		return memchr(request->hello.path, '\0', sizeof(request->hello.path)) != NULL;
	return true;
}

enum local_kind local_kind_of(const union local_request *request, size_t len)
{
	for (size_t i = 0; i < countof(requests); i++)
		if (len >= requests[i].least && len <= requests[i].most &&
			is_well_formed(requests[i].kind, request))
			return requests[i].kind;
	return LOCAL_NONE;
}
