/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_word: turns a value from the command line into what libconfig reads from a file.
 *
 *     listen.address=192.0.2.11            address = "192.0.2.11";
 *     cluster.seeds=192.0.2.11,dht2        seeds = ( "192.0.2.11", "dht2" );
 *
 * Quotes and the brackets of a list may be there, as in the file, or be left out. value.h checks
 * the value.
 */
#ifndef DHT_CONF_CONF_WORD_H
#define DHT_CONF_CONF_WORD_H

#include <libconfig.h>

#include "conf/setting.h"

/* Converts text to a value for setting s. The value is created in c, which the caller initialises
 * and destroys. Returns NULL if out of memory. */
const config_setting_t *conf_word_read(config_t *c, const struct setting *s, const char *text);

#endif
