/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/store/error_log.h"

#include <stdio.h>
#include <string.h>

bool error_log_is_due(struct error_log *c, const char *why, uint64_t now_us)
{
	size_t at = 0;

	for (size_t i = 0; i < ERROR_LOG_CAUSES; i++) {
		if (strncmp(c->causes[i].why, why, ERROR_LOG_MAX - 1) == 0) {
			at = i;
			break;
		}
		if (c->causes[i].said_us < c->causes[at].said_us)
			at = i;
	}
	bool is_known = strncmp(c->causes[at].why, why, ERROR_LOG_MAX - 1) == 0;
	if (is_known && now_us - c->causes[at].said_us < ERROR_LOG_US)
		return false;
	snprintf(c->causes[at].why, ERROR_LOG_MAX, "%s", why);
	c->causes[at].said_us = now_us;
	c->stands = true;
	return true;
}

bool error_log_is_over(struct error_log *c)
{
	bool stood = c->stands;

	c->stands = false;
	return stood;
}
