/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * conf_word: converts a setting's value from the command line into the libconfig value that the
 * same setting would have in a file.
 *
 *     listen.address=192.0.2.11            address = "192.0.2.11";
 *     cluster.seeds=192.0.2.11,dht2        seeds = ( "192.0.2.11", "dht2" );
 *
 * Quotes and the brackets of a list are optional. The value is validated later (value.h).
 */
#ifndef DHT_CONF_CONF_WORD_H
#define DHT_CONF_CONF_WORD_H

#include <libconfig.h>

#include "conf/setting.h"

/* Converts text to a value for setting s. The value is created in c, which the caller initialises
 * and destroys. Returns NULL if out of memory. */
const config_setting_t *conf_word_read(config_t *c, const struct setting *s, const char *text);

#endif
