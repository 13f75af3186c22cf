/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_syntax: turns libconfig's syntax errors into messages that help to find the typo.
 *
 * libconfig only reports a line and "syntax error". To find the offending word, this module parses
 * the line again with one more word each time, until it fails. That word and the character before
 * it identify the common mistakes:
 *
 *   dht.conf:3: syntax error near '[': a group is written records: { … };
 *
 * A message never quotes a password.
 */
#ifndef DHT_CONF_CONF_SYNTAX_H
#define DHT_CONF_CONF_SYNTAX_H

#include <libconfig.h>

#include "conf/conf_text.h"
#include "conf/faults.h"

/* Adds an error to f that explains why config_read_string() failed on t's text. parsed holds what
 * was read before the failure. Returns the first line of the text whose values cannot be
 * trusted. */
unsigned conf_syntax_fault(const struct conf_text *t, const config_t *parsed, struct faults *f);

/* Like config_destroy(), but wipes the password first, which libconfig would only free. */
void conf_syntax_destroy(config_t *parsed);

#endif
