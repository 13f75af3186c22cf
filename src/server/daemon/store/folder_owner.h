/* SPDX-License-Identifier: BSD-2-Clause */
/* folder_owner: gives the files that root makes in another user's folder to that user. */
#ifndef DHT_DAEMON_STORE_FOLDER_OWNER_H
#define DHT_DAEMON_STORE_FOLDER_OWNER_H

/* For a thread of a root process: sets its file system user to the folder's owner, so that new
 * files belong to that user, and chowns root's files in the folder. The service can then still use
 * them after somebody has run dhtd as root to debug it. Does nothing if the process is not root, if
 * root owns the folder, or if it is not permitted. */
void folder_owner_become(const char *folder);

#endif
