/* SPDX-License-Identifier: BSD-2-Clause */
/* coordinator_check: asserts what always holds inside core/coordinate. */
#ifndef DHT_TESTS_UNIT_CORE_COORDINATE_COORDINATOR_CHECK_H
#define DHT_TESTS_UNIT_CORE_COORDINATE_COORDINATOR_CHECK_H

#include "core/coordinate/coordinate.h"

void coordinator_check(const struct coordinator *c);

#endif
