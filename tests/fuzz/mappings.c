/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Shows a table's own mappings to LeakSanitizer, which would otherwise report all that they point
 * to as lost. libFuzzer looks for leaks between inputs too, while a target's server is still alive.
 * Link with --wrap=mmap.
 */
#include <sys/mman.h>

[[gnu::weak]] void __lsan_register_root_region(const void *start, size_t size);
void *__real_mmap(void *at, size_t size, int protection, int flags, int fd, off_t offset);
void *__wrap_mmap(void *at, size_t size, int protection, int flags, int fd, off_t offset);

void *__wrap_mmap(void *at, size_t size, int protection, int flags, int fd, off_t offset)
{
	void *start = __real_mmap(at, size, protection, flags, fd, offset);

	if (start != MAP_FAILED && __lsan_register_root_region)
		__lsan_register_root_region(start, size);
	return start;
}
