/* SPDX-License-Identifier: BSD-2-Clause */
/* For the commands of dhtctl, time passes only while they pause: every answer comes in time. */
#include "unit/unit.h"

#include "sys/clock.h"
#include "tools/dhtctl/admin.h"

bool __real_admin_pause(const struct admin *a, uint64_t end_ms);
bool __wrap_admin_pause(const struct admin *a, uint64_t end_ms);
int __real_poll(struct pollfd *fds, nfds_t n, int timeout_ms);
int __wrap_poll(struct pollfd *fds, nfds_t n, int timeout_ms);

bool __wrap_admin_pause(const struct admin *a, uint64_t end_ms)
{
	int left_ms = clock_left_ms(end_ms);

	if (left_ms > 0)
		test_clock_advance((uint64_t)left_ms * 1000);
	return __real_admin_pause(a, end_ms);
}

int __wrap_poll(struct pollfd *fds, nfds_t n, int timeout_ms)
{
	return __real_poll(fds, n, n > 0 && timeout_ms > 0 ? HANG_MS : timeout_ms);
}
