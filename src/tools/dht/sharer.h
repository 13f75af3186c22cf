/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sharer: finds the `dht share` that shares a folder, by its abstract Unix socket for that folder.
 * share/line/agent_protocol.h says what is sent there.
 */
#ifndef DHT_TOOLS_DHT_SHARER_H
#define DHT_TOOLS_DHT_SHARER_H

#include <sys/socket.h>
#include <sys/un.h>

#include "folder/folders.h"

/* Fills in the name of a shared folder's socket, and returns its length. A top of zeros gives the
 * socket of the machine's dht share, whatever it shares. */
socklen_t sharer_address(const struct folders_top *top, struct sockaddr_un *out);

/* Connects to that socket. Returns a descriptor that does not block, or -1. */
int sharer_connect(const struct folders_top *top);

/* Connects to the socket of the nearest shared folder that is the path or above it, and sets *top.
 * The end of the path need not exist. Returns a descriptor, or -1 if no such folder is shared. */
int sharer_find(const char *path, struct folders_top *top);

#endif
