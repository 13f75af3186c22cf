/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * page: the web page that shows the cluster. It fetches v1/overview and v1/hashes/HASH, relative to
 * its own URL. Its source is page.html.
 */
#ifndef DHT_DAEMON_WEB_PAGE_H
#define DHT_DAEMON_WEB_PAGE_H

#include <stddef.h>

#define WEB_PAGE_POLICY_MAX 320

extern const char *const web_page; /* in UTF-8 */
extern const size_t web_page_length;

/* Writes the value of the Content-Security-Policy header. It lists the hashes of the page's own
 * style and script, so that a browser runs no injected script. */
void web_page_policy(char out[static WEB_PAGE_POLICY_MAX]);

#endif
