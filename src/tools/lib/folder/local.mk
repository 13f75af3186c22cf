# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libfolder.a
libfolder_a_SOURCES = \
	src/tools/lib/folder/announcer.c src/tools/lib/folder/announcer.h \
	src/tools/lib/folder/beneath.c src/tools/lib/folder/beneath.h \
	src/tools/lib/folder/contents.c src/tools/lib/folder/contents.h \
	src/tools/lib/folder/folders_events.c \
	src/tools/lib/folder/folders_fetched.c \
	src/tools/lib/folder/folders_files.c \
	src/tools/lib/folder/folders.c src/tools/lib/folder/folders.h \
	src/tools/lib/folder/folders_impl.h \
	src/tools/lib/folder/folders_list.c \
	src/tools/lib/folder/folders_scan.c \
	src/tools/lib/folder/hash_cache.c src/tools/lib/folder/hash_cache.h \
	src/tools/lib/folder/hasher.c src/tools/lib/folder/hasher.h \
	src/tools/lib/folder/folders_hang.c \
	src/tools/lib/folder/folders_hash.c \
	src/tools/lib/folder/folders_names.c \
	src/tools/lib/folder/folders_roots.c \
	src/tools/lib/folder/folders_watch.c \
	src/tools/lib/folder/hidden.c src/tools/lib/folder/hidden.h \
	src/tools/lib/folder/io/disks.c src/tools/lib/folder/io/disks.h \
	src/tools/lib/folder/io/fs_thread.c src/tools/lib/folder/io/fs_thread.h \
	src/tools/lib/folder/part_name.c src/tools/lib/folder/part_name.h \
	src/tools/lib/folder/piece_store.c src/tools/lib/folder/piece_store.h \
	src/tools/lib/folder/piece_table.c src/tools/lib/folder/piece_table.h \
	src/tools/lib/folder/privacy.c src/tools/lib/folder/privacy.h \
	src/tools/lib/folder/root_path.c src/tools/lib/folder/root_path.h \
	src/tools/lib/folder/sha256_lanes.c src/tools/lib/folder/sha256_lanes.h \
	src/tools/lib/folder/tree.c src/tools/lib/folder/tree.h
folder_ldadd = libfolder.a $(sys_ldadd) libdht.la $(NETTLE_LIBS)
