# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libfolder.a
libfolder_a_SOURCES = \
	src/common/folder/announcer.c src/common/folder/announcer.h \
	src/common/folder/beneath.c src/common/folder/beneath.h \
	src/common/folder/contents.c src/common/folder/contents.h \
	src/common/folder/folders_events.c \
	src/common/folder/folders_fetched.c \
	src/common/folder/folders_files.c \
	src/common/folder/folders.c src/common/folder/folders.h \
	src/common/folder/folders_impl.h \
	src/common/folder/folders_scan.c \
	src/common/folder/fs_thread.c src/common/folder/fs_thread.h \
	src/common/folder/hash_cache.c src/common/folder/hash_cache.h \
	src/common/folder/hasher.c src/common/folder/hasher.h \
	src/common/folder/folders_hang.c \
	src/common/folder/folders_hash.c \
	src/common/folder/folders_list.c \
	src/common/folder/folders_names.c \
	src/common/folder/folders_roots.c \
	src/common/folder/folders_watch.c \
	src/common/folder/hidden.c src/common/folder/hidden.h \
	src/common/folder/io/disks.c src/common/folder/io/disks.h \
	src/common/folder/part_name.c src/common/folder/part_name.h \
	src/common/folder/piece_store.c src/common/folder/piece_store.h \
	src/common/folder/piece_table.c src/common/folder/piece_table.h \
	src/common/folder/root_path.c src/common/folder/root_path.h \
	src/common/folder/sha256_lanes.c src/common/folder/sha256_lanes.h \
	src/common/folder/tree.c src/common/folder/tree.h
folder_ldadd = libfolder.a $(sys_ldadd) libdht.la $(NETTLE_LIBS)
