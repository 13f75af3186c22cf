/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * saved_lists: what a folder remembers of its lists.
 *
 * The list is saved as SUMS_NAME, or as SUMS_OTHER_NAME if the first is somebody else's. A file
 * there is dht's own if dht index has made it, or if it has the attribute SUMS_FETCHED. Where
 * there are no attributes, HIDDEN_SAVED has the hashes of the last two lists instead.
 * HIDDEN_FORMER exists only while the folder has names from dht that this list lacks.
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

	const char *name; /* the list's name, if the folder has it already */
	bool had_record;  /* some former entries may be from HIDDEN_FORMER alone */
	struct saved_list {
		struct fault error; /* why it is ignored */
		bool was_indexed;   /* it is this very list, as dht index has made it here */
	} found[SAVED_LISTS];
};

/* Reads the folder's lists, and adds the former ones to the update. It writes and prints nothing.
 */
void saved_lists_read(struct saved_lists *s);

/* Returns the saved list as the old file for the download of the new list, or zeros. */
struct old_file saved_lists_find_old(const struct saved_lists *s);

/* Says what was wrong with those lists, and marks a list of dht index as fetched. */
void saved_lists_accept(const struct saved_lists *s);

/* Whether the folder is to remember what dht writes into it. */
bool saved_lists_keep_track(const struct saved_lists *s);

/* Whether the list is to be saved, and the folder does not have it yet. */
bool saved_lists_lack_list(const struct saved_lists *s);

/* For a folder that matches the list: whether there is nothing to say or to save. If so, closes the
 * saved lists whose files have become private. */
bool saved_lists_confirm(const struct saved_lists *s);

/* Before names change: records them in HIDDEN_FORMER, in case the fetch does not end. */
int saved_lists_begin(const struct saved_lists *s);

/* The last step: saves the list, and records only those names that it does not have. */
int saved_lists_finish(struct saved_lists *s);

/* Whether the name is one under which a list is saved, and is free or has a list of dht. */
bool saved_lists_may_replace(const struct saved_lists *s, const char *name);

#endif
