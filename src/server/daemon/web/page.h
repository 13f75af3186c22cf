/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * page: the web page that shows the cluster. It fetches v1/overview and v1/hashes/HASH, relative to
 * its own URL. page.sh generates these constants from page.html.
 */
#ifndef DHT_DAEMON_WEB_PAGE_H
#define DHT_DAEMON_WEB_PAGE_H

#include <stddef.h>

extern const char web_page[]; /* in UTF-8 */
extern const size_t web_page_length;

/* The value of the Content-Security-Policy header. It lists the hashes of the page's own scripts,
 * so that a browser runs no injected script. */
extern const char web_page_policy[];

#endif
