/* SPDX-License-Identifier: BSD-2-Clause */
/* watch_check: asserts what always holds inside core/watch. Also for the simulator. */
#ifndef DHT_TESTS_UNIT_CORE_WATCH_CHECK_H
#define DHT_TESTS_UNIT_CORE_WATCH_CHECK_H

#include "core/watch/watch.h"

void watch_check(struct watch *w);

#endif
