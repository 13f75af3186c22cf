# SPDX-License-Identifier: BSD-2-Clause
# The tests have a directory of their own instead of libdht.
folder_test_ldadd = $(folder_ldadd) $(CMOCKA_LIBS)
folder_test_sources = tests/unit/tools/lib/folder/clock.c tests/unit/tools/lib/folder/directory.c
# Without -no-install libtool makes a script of a test, which an emulator cannot run.
folder_test_ldflags = $(AM_LDFLAGS) -no-install -Wl,--wrap=clock_gettime

check_PROGRAMS += tests/unit/tools/lib/folder/all
tests_unit_tools_lib_folder_all_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_all_LDFLAGS = $(folder_test_ldflags)
tests_unit_tools_lib_folder_all_SOURCES = $(unit_main) $(folder_test_sources) \
	tests/unit/tools/lib/folder/directory.h tests/unit/tools/lib/folder/rig.h \
	tests/unit/tools/lib/folder/test_announcer.c \
	tests/unit/tools/lib/folder/test_contents.c \
	tests/unit/tools/lib/folder/test_folders_names.c \
	tests/unit/tools/lib/folder/test_folders_order.c \
	tests/unit/tools/lib/folder/test_folders_random.c \
	tests/unit/tools/lib/folder/test_folders_tables.c \
	tests/unit/tools/lib/folder/test_hash_cache.c \
	tests/unit/tools/lib/folder/test_hasher.c \
	tests/unit/tools/lib/folder/test_part_name.c \
	tests/unit/tools/lib/folder/test_piece_store.c \
	tests/unit/tools/lib/folder/test_piece_table.c \
	tests/unit/tools/lib/folder/test_sha256_lanes.c \
	tests/unit/tools/lib/folder/test_tree.c

# A file that wraps functions is a program of its own.
check_PROGRAMS += tests/unit/tools/lib/folder/test_beneath
tests_unit_tools_lib_folder_test_beneath_SOURCES = $(unit_main) tests/unit/tools/lib/folder/test_beneath.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_test_beneath_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_test_beneath_LDFLAGS = $(folder_test_ldflags) -Wl,--wrap=fstatfs,--wrap=syscall

check_PROGRAMS += tests/unit/tools/lib/folder/io/test_disks
tests_unit_tools_lib_folder_io_test_disks_SOURCES = $(unit_main) \
	tests/unit/tools/lib/folder/io/test_disks.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_io_test_disks_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_io_test_disks_LDFLAGS = $(folder_test_ldflags) \
	-Wl,--wrap=posix_fadvise,--wrap=pread,--wrap=__pread_chk,--wrap=beneath_is_cached

check_PROGRAMS += tests/unit/tools/lib/folder/test_folders
tests_unit_tools_lib_folder_test_folders_SOURCES = $(unit_main) tests/unit/tools/lib/folder/test_folders.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_test_folders_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_test_folders_LDFLAGS = $(folder_test_ldflags) \
	-Wl,--wrap=read

check_PROGRAMS += tests/unit/tools/lib/folder/test_folders_fat
tests_unit_tools_lib_folder_test_folders_fat_SOURCES = $(unit_main) tests/unit/tools/lib/folder/test_folders_fat.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_test_folders_fat_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_test_folders_fat_LDFLAGS = $(folder_test_ldflags) \
	-Wl,--wrap=read,--wrap=fstat,--wrap=fstatat,--wrap=fstatfs

check_PROGRAMS += tests/unit/tools/lib/folder/test_folders_watch
tests_unit_tools_lib_folder_test_folders_watch_SOURCES = $(unit_main) tests/unit/tools/lib/folder/test_folders_watch.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_test_folders_watch_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_test_folders_watch_LDFLAGS = $(folder_test_ldflags) \
	-Wl,--wrap=time,--wrap=hash_done

check_PROGRAMS += tests/unit/tools/lib/folder/test_folders_small
tests_unit_tools_lib_folder_test_folders_small_SOURCES = $(unit_main) tests/unit/tools/lib/folder/test_folders_small.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_test_folders_small_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_test_folders_small_LDFLAGS = $(folder_test_ldflags) \
	-Wl,--wrap=syscall,--wrap=faccessat,--wrap=tree_each,--wrap=contents_is_offered

check_PROGRAMS += tests/unit/tools/lib/folder/test_hasher_lanes
tests_unit_tools_lib_folder_test_hasher_lanes_SOURCES = $(unit_main) tests/unit/tools/lib/folder/test_hasher_lanes.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_test_hasher_lanes_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_test_hasher_lanes_LDFLAGS = $(folder_test_ldflags) \
	-Wl,--wrap=read,--wrap=posix_fadvise,--wrap=sha256_lanes_end,--wrap=own_memory \
	-Wl,--wrap=sched_getaffinity,--wrap=own_cpus_in,--wrap=thread_lower_priority \
	-Wl,--wrap=fstatfs,--wrap=beneath_is_cached

check_PROGRAMS += tests/unit/tools/lib/folder/test_folders_hang
tests_unit_tools_lib_folder_test_folders_hang_SOURCES = $(unit_main) tests/unit/tools/lib/folder/test_folders_hang.c \
	$(folder_test_sources)
tests_unit_tools_lib_folder_test_folders_hang_LDADD = $(folder_test_ldadd)
tests_unit_tools_lib_folder_test_folders_hang_LDFLAGS = $(folder_test_ldflags) \
	-Wl,--wrap=fstatfs,--wrap=fstat,--wrap=read,--wrap=setmntent
