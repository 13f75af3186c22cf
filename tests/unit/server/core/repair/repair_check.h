/* SPDX-License-Identifier: BSD-2-Clause */
/* repair_check: asserts what always holds inside core/repair. */
#ifndef DHT_TESTS_UNIT_CORE_REPAIR_REPAIR_CHECK_H
#define DHT_TESTS_UNIT_CORE_REPAIR_REPAIR_CHECK_H

#include "core/repair/repair.h"

void repair_check(const struct repair *r);

#endif
