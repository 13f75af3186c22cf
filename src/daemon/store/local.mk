# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/daemon/store/boot_id.c src/daemon/store/boot_id.h \
	src/daemon/store/error_log.c src/daemon/store/error_log.h \
	src/daemon/store/folder_owner.c src/daemon/store/folder_owner.h \
	src/daemon/store/membersfile.c src/daemon/store/membersfile.h \
	src/daemon/store/now.h \
	src/daemon/store/readback.c src/daemon/store/readback.h \
	src/daemon/store/statefile.c src/daemon/store/statefile.h \
	src/daemon/store/statefile_impl.h \
	src/daemon/store/statefile_read.c \
	src/daemon/store/statefile_write.c \
	src/daemon/store/statepages.c src/daemon/store/statepages.h \
	src/daemon/store/storage.c src/daemon/store/storage.h \
	src/daemon/store/storage_clock.c \
	src/daemon/store/storage_impl.h \
	src/daemon/store/storage_members.c \
	src/daemon/store/storage_open.c \
	src/daemon/store/storage_wait.c \
	src/daemon/store/waiters.c src/daemon/store/waiters.h
