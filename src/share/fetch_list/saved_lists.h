/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * saved_lists: the lists that a fetch saves in its folder, so that the next fetch knows which files
 * came from dht.
 *
 * The list is saved as SUMS_NAME, or as SUMS_OTHER_NAME if the folder has a SUMS_NAME that is not
 * from dht. A file counts as dht's if dht index has written it, or if it has the extended attribute
 * SUMS_FETCHED. On a file system without extended attributes, the file HIDDEN_SAVED has the hashes
 * of the last two lists instead.
 *
 * The file HIDDEN_FORMER lists entries that dht has written into the folder, but that are not in
 * the saved list. It exists only while there are such entries.
 *
 * Functions that return an int return 0, or the exit status of the session's error.
 */
#ifndef DHT_SHARE_FETCH_LIST_SAVED_LISTS_H
#define DHT_SHARE_FETCH_LIST_SAVED_LISTS_H

#include "share/fetch/list_file.h"
#include "share/fetch_list/leftovers.h"

#define SAVED_LISTS 3 /* SUMS_NAME, SUMS_OTHER_NAME and HIDDEN_FORMER */

struct saved_lists {
	/* The caller sets these, and zeros the rest. */
	struct update *update;
	const struct leftovers *leftovers;
	const struct list_file *list;
	bool saves; /* the list is to be saved in the folder */

	/* The name under which the folder has this list. It is NULL if the folder does not have the
	 * list yet, and also if `saves` is false. */
	const char *name;
	bool had_record; /* HIDDEN_FORMER exists, and may have entries that no saved list has */
	struct saved_list {
		struct fault error; /* why this file is ignored, if it is */
		bool was_indexed;   /* it is the list being fetched, and dht index wrote it here */
	} found[SAVED_LISTS];
};

/* Reads the folder's lists, and adds the former ones to the update. It writes and prints nothing.
 */
void saved_lists_read(struct saved_lists *s);

/* Returns the saved list as the old version, so that the new list can be downloaded as a delta.
 * Returns zeros if there is no saved list. */
struct old_file saved_lists_find_old(const struct saved_lists *s);

/* Prints the problems that saved_lists_read() has found. If dht index wrote the very list that is
 * being fetched, removes its attribute SUMS_INDEXED, so that it counts as a fetched list from now
 * on. */
void saved_lists_accept(const struct saved_lists *s);

/* Whether to record in the folder which entries dht writes. That is so if the list is to be saved,
 * with --delete, or if the folder has a former list. */
bool saved_lists_keep_track(const struct saved_lists *s);

/* Whether the list is to be saved, and the folder does not have it yet. */
bool saved_lists_lack_list(const struct saved_lists *s);

/* Call it for a folder that already matches the list. Returns true if the saved lists are up to
 * date, and there is no problem to print. In that case it also restricts the permissions of a saved
 * list if files that it names have become private. */
bool saved_lists_confirm(const struct saved_lists *s);

/* Call it before any entry of the folder changes. It records the entries in HIDDEN_FORMER, so that
 * the next fetch knows them even if this one is interrupted. */
int saved_lists_begin(const struct saved_lists *s);

/* The last step: saves the list, and reduces HIDDEN_FORMER to the entries that the saved list
 * lacks. */
int saved_lists_finish(struct saved_lists *s);

/* Whether the list may be saved under this name. It must be SUMS_NAME or SUMS_OTHER_NAME, and not
 * an entry of the list. If the file exists, it must be a list from dht. */
bool saved_lists_may_replace(const struct saved_lists *s, const char *name);

#endif
