/* SPDX-License-Identifier: BSD-2-Clause */
/* pattern: the patterns of --exclude. */
#ifndef DHT_LIST_PATTERN_H
#define DHT_LIST_PATTERN_H

/* Whether the pattern names this relative path. A pattern with a slash is for the whole path, and
 * one without for its last component. A slash at the end restricts it to folders. The syntax is
 * that of fnmatch(3), and only two or more stars in a row match a slash. */
bool pattern_matches(const char *pattern, const char *path, bool is_folder);

#endif
