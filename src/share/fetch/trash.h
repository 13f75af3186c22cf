/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * trash: removes folders on NFS and FUSE, where a deleted file keeps a name while it is open.
 *
 * That hidden name (folder/hidden.h) can be neither deleted nor renamed, so rmdir() fails for as
 * long as a program has the file open. The folder is moved into HIDDEN_TRASH instead, which other
 * users cannot enter. The file's space is freed when the program closes it. Only the empty folder
 * then remains in the trash.
 */
#ifndef DHT_SHARE_FETCH_TRASH_H
#define DHT_SHARE_FETCH_TRASH_H

/* Removes the folder with this name in `parent`, if it has nothing but deleted files. The trash is
 * in `top`. Returns 0, or the errno of rmdir(). */
int trash_remove_folder(int top, int parent, const char *name);

/* Removes all from the trash that is no longer in use, and then the trash itself if it is empty. */
void trash_empty(int top);

#endif
