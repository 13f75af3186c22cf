/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * old_files: picks the old file (download/old_chunks.h) for each download of an update, within the
 * rules of fetch/exposure.h.
 *
 * It is the file of the same name. For a new name it is a guess: among the public files that have
 * vanished from the list, the one of the nearest size. Those with the same last name come first.
 */
#ifndef DHT_SHARE_UPDATE_OLD_FILES_H
#define DHT_SHARE_UPDATE_OLD_FILES_H

#include "share/update/update.h"

struct old_files {
	struct update *update;
	struct update_base base;
	const struct sums_entry **by_name, **by_size; /* the files that a guess may pick */
	size_t count;
	bool is_collected, is_sorted;
};

void old_files_init(struct old_files *o, struct update *u);
void old_files_fini(struct old_files *o);

/* Returns the item's old file, or zeros if it surely has none. Makes no system call. */
struct old_file old_files_find(struct old_files *o, const struct item *it);

/* Returns who may read the item's new file. */
enum sums_access old_files_privacy(const struct old_files *o, const struct item *it);

#endif
