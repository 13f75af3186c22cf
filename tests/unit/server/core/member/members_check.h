/* SPDX-License-Identifier: BSD-2-Clause */
/* members_check: asserts what always holds inside core/member. */
#ifndef DHT_TESTS_UNIT_CORE_MEMBER_MEMBERS_CHECK_H
#define DHT_TESTS_UNIT_CORE_MEMBER_MEMBERS_CHECK_H

#include "core/member/member.h"

/* The digest of the member list, which each BEAT carries. */
uint64_t members_digest(const struct members *m);

void members_check(const struct members *m);

#endif
