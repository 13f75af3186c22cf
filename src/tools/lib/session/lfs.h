/* SPDX-License-Identifier: BSD-2-Clause */
/* lfs: finds the pointers of Git LFS, the small texts that a checkout without git-lfs has in place
 * of its large files. */
#ifndef DHT_SESSION_LFS_H
#define DHT_SESSION_LFS_H

#include "list/sums.h"
#include "cli/console.h"

/* Warns of the pointers among the files that this list of the folder names, and counts them. */
size_t lfs_warn_of_pointers(const struct console *c, const char *folder, const struct sums *sums);

#endif
