# SPDX-License-Identifier: BSD-2-Clause
libdaemon_a_SOURCES += \
	src/server/daemon/store/boot_id.c src/server/daemon/store/boot_id.h \
	src/server/daemon/store/error_log.c src/server/daemon/store/error_log.h \
	src/server/daemon/store/folder_owner.c src/server/daemon/store/folder_owner.h \
	src/server/daemon/store/membersfile.c src/server/daemon/store/membersfile.h \
	src/server/daemon/store/now.h \
	src/server/daemon/store/readback.c src/server/daemon/store/readback.h \
	src/server/daemon/store/statefile.c src/server/daemon/store/statefile.h \
	src/server/daemon/store/statefile_impl.h \
	src/server/daemon/store/statefile_read.c \
	src/server/daemon/store/statefile_write.c \
	src/server/daemon/store/statepages.c src/server/daemon/store/statepages.h \
	src/server/daemon/store/storage.c src/server/daemon/store/storage.h \
	src/server/daemon/store/storage_clock.c \
	src/server/daemon/store/storage_impl.h \
	src/server/daemon/store/storage_members.c \
	src/server/daemon/store/storage_open.c \
	src/server/daemon/store/storage_wait.c \
	src/server/daemon/store/waiters.c src/server/daemon/store/waiters.h
