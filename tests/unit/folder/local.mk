# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += \
	tests/unit/folder/test_announcer \
	tests/unit/folder/test_beneath \
	tests/unit/folder/test_contents \
	tests/unit/folder/test_folders \
	tests/unit/folder/test_folders_fat \
	tests/unit/folder/test_folders_random \
	tests/unit/folder/test_folders_watch \
	tests/unit/folder/test_hasher \
	tests/unit/folder/test_memory \
	tests/unit/folder/test_tree

# The tests have a directory of their own instead of libdht.
folder_test_ldadd = libfolder.la libbase.la $(SODIUM_LIBS) $(CMOCKA_LIBS) -lpthread
folder_test_sources = tests/unit/folder/directory.c tests/unit/folder/directory.h \
	tests/unit/folder/rig.h tests/unit/tools/scratch.h tests/unit/unit.h

tests_unit_folder_test_announcer_SOURCES = tests/unit/folder/test_announcer.c \
	$(folder_test_sources)
tests_unit_folder_test_announcer_LDADD = $(folder_test_ldadd)

tests_unit_folder_test_beneath_SOURCES = tests/unit/folder/test_beneath.c $(folder_test_sources)
tests_unit_folder_test_beneath_LDADD = $(folder_test_ldadd)
# Without -no-install libtool makes a script of such a test, which an emulator cannot run.
tests_unit_folder_test_beneath_LDFLAGS = $(AM_LDFLAGS) -no-install -Wl,--wrap=fstatfs

tests_unit_folder_test_contents_SOURCES = tests/unit/folder/test_contents.c $(folder_test_sources)
tests_unit_folder_test_contents_LDADD = $(folder_test_ldadd)

tests_unit_folder_test_folders_SOURCES = tests/unit/folder/test_folders.c $(folder_test_sources)
tests_unit_folder_test_folders_LDADD = $(folder_test_ldadd)
tests_unit_folder_test_folders_LDFLAGS = $(AM_LDFLAGS) -no-install \
	-Wl,--wrap=read -Wl,--wrap=clock_gettime

tests_unit_folder_test_folders_fat_SOURCES = tests/unit/folder/test_folders_fat.c \
	$(folder_test_sources)
tests_unit_folder_test_folders_fat_LDADD = $(folder_test_ldadd)
tests_unit_folder_test_folders_fat_LDFLAGS = $(AM_LDFLAGS) -no-install \
	-Wl,--wrap=read -Wl,--wrap=fstat \
	-Wl,--wrap=fstatat -Wl,--wrap=fstatfs

tests_unit_folder_test_folders_random_SOURCES = tests/unit/folder/test_folders_random.c \
	tests/unit/test_seed.h $(folder_test_sources)
tests_unit_folder_test_folders_random_LDADD = $(folder_test_ldadd)

tests_unit_folder_test_folders_watch_SOURCES = tests/unit/folder/test_folders_watch.c \
	$(folder_test_sources)
tests_unit_folder_test_folders_watch_LDFLAGS = $(AM_LDFLAGS) -no-install \
	-Wl,--wrap=time -Wl,--wrap=hash_done
tests_unit_folder_test_folders_watch_LDADD = $(folder_test_ldadd)

tests_unit_folder_test_hasher_SOURCES = tests/unit/folder/test_hasher.c $(folder_test_sources)
tests_unit_folder_test_hasher_LDADD = $(folder_test_ldadd)

tests_unit_folder_test_memory_SOURCES = tests/unit/folder/test_memory.c $(folder_test_sources)
tests_unit_folder_test_memory_LDADD = $(folder_test_ldadd)

tests_unit_folder_test_tree_SOURCES = tests/unit/folder/test_tree.c $(folder_test_sources)
tests_unit_folder_test_tree_LDADD = $(folder_test_ldadd)
