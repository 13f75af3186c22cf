/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_syntax: explains why libconfig cannot read a text.
 *
 * It is for the administrator who has made a typing mistake in dht.conf, and has to find it.
 *
 * libconfig only reports a line and "syntax error". To find the word where it stopped, it is given
 * that line again, shorter and shorter, until it reads all of it. That word and what stands before
 * it tell the usual mistakes:
 *
 *     dht.conf:3: syntax error near '[': a group is written records: { … };
 *
 * A password is not repeated.
 */
#ifndef DHT_CONF_CONF_SYNTAX_H
#define DHT_CONF_CONF_SYNTAX_H

#include <libconfig.h>

#include "conf/conf_text.h"
#include "conf/faults.h"

/* Adds a fault that says why config_read_string() of t's text failed; parsed has what was read
 * before that. Gives the line of the text from which on values may not be what was meant. */
unsigned conf_syntax_fault(const struct conf_text *t, const config_t *parsed, struct faults *f);

/* Destroys what libconfig has read, and wipes the passwords in it, which libconfig only frees. */
void conf_syntax_destroy(config_t *parsed);

#endif
