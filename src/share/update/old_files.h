/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * old_files: picks the old file (download/old_chunks.h) for each download of an update, within the
 * rules of fetch/exposure.h.
 *
 * It is the file of the same name. For a new name it is a guess (guess.h). That takes no file which
 * is more private than its release as a whole. With the modes of the top folders left aside, the
 * file must also be no more private than the new one.
 */
#ifndef DHT_SHARE_UPDATE_OLD_FILES_H
#define DHT_SHARE_UPDATE_OLD_FILES_H

#include "share/update/guess.h"
#include "share/update/update.h"

struct old_files {
	struct update *update;
	struct update_base base;
	struct guess guess;
	struct old_note *notes; /* for each former entry; NULL: nothing has been guessed yet */
};

void old_files_init(struct old_files *o, struct update *u);
void old_files_fini(struct old_files *o);

/* Returns the item's old file, or zeros if it surely has none. Makes no system call. */
struct old_file old_files_find(struct old_files *o, const struct item *it);

/* Returns who may read the item's new file, as struct small_file has it. In a private release, a
 * file that is private by its own mode ranks higher than the others. */
unsigned old_files_privacy(const struct old_files *o, const struct item *it);

#endif
