# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libfolder.a
libfolder_a_SOURCES = \
	src/folder/announcer.c src/folder/announcer.h \
	src/folder/beneath.c src/folder/beneath.h \
	src/folder/contents.c src/folder/contents.h \
	src/folder/folders_events.c \
	src/folder/folders_fetched.c \
	src/folder/folders_files.c \
	src/folder/folders.c src/folder/folders.h \
	src/folder/folders_impl.h \
	src/folder/folders_scan.c \
	src/folder/fs_thread.c src/folder/fs_thread.h \
	src/folder/hash_cache.c src/folder/hash_cache.h \
	src/folder/hasher.c src/folder/hasher.h \
	src/folder/folders_hang.c \
	src/folder/folders_hash.c \
	src/folder/folders_list.c \
	src/folder/folders_names.c \
	src/folder/folders_roots.c \
	src/folder/folders_watch.c \
	src/folder/hidden.c src/folder/hidden.h \
	src/folder/part_name.c src/folder/part_name.h \
	src/folder/piece_store.c src/folder/piece_store.h \
	src/folder/piece_table.c src/folder/piece_table.h \
	src/folder/root_path.c src/folder/root_path.h \
	src/folder/sha256_lanes.c src/folder/sha256_lanes.h \
	src/folder/tree.c src/folder/tree.h
folder_ldadd = libfolder.a $(sys_ldadd) libdht.la $(NETTLE_LIBS)
