/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * old_files: picks the old file (download/old_chunks.h) for each download of an update, within the
 * rules of fetch/exposure.h.
 *
 * The old file is the file at the same path. For a new path, it is guessed (guess.h). A guess never
 * picks a file that is more private than the top folder of the old release. Nor does it pick a file
 * that is more private than the new file; this comparison ignores the modes of the two top folders.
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

/* Returns how private the item's new file is, as a value for small_file.privacy. In a private
 * release, a file that is also private by its own mode gets a higher value than the other files. */
unsigned old_files_privacy(const struct old_files *o, const struct item *it);

#endif
