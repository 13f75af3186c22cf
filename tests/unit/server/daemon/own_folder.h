/* SPDX-License-Identifier: BSD-2-Clause */
/* own_folder: one folder for a whole test file, made before each test and removed after it. */
#ifndef DHT_TESTS_DAEMON_OWN_FOLDER_H
#define DHT_TESTS_DAEMON_OWN_FOLDER_H

#include "folder.h"

static struct folder folder;

static inline int make_folder(void **)
{
	folder_make(&folder);
	return 0;
}

static inline int remove_folder(void **)
{
	folder_remove(&folder);
	return 0;
}

#endif
