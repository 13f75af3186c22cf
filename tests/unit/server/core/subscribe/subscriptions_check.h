/* SPDX-License-Identifier: BSD-2-Clause */
/* subscriptions_check: asserts what always holds inside core/subscribe. */
#ifndef DHT_TESTS_UNIT_CORE_SUBSCRIBE_SUBSCRIPTIONS_CHECK_H
#define DHT_TESTS_UNIT_CORE_SUBSCRIBE_SUBSCRIPTIONS_CHECK_H

#include "core/subscribe/subscriptions.h"

void subscriptions_check(const struct subscriptions *i);

#endif
