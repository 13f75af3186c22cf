/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * value: reads one setting's value into the program's struct, and writes it as text.
 *
 * libconfig has read the value. Here it is checked against its row (setting.h) and stored. If it
 * is wrong, a fault says why, for each element of a list, and the field stays as it was. Defaults
 * are read the same way, so that there is only one reader.
 */
#ifndef DHT_CONF_VALUE_H
#define DHT_CONF_VALUE_H

#include <libconfig.h>
#include <stdbool.h>
#include <stdio.h>

#include "conf/conf_text.h"
#include "conf/faults.h"
#include "conf/setting.h"

/* What a place has instead of a file's name for a setting of the command line (--set). */
extern const char conf_command_line[];

/* Checks v and stores it in values, freeing what was there. from: the text that v was read from, or
 * NULL for the command line. 0, or DHT_EINVAL or DHT_ENOMEM with a fault added. */
int value_store(const struct setting *s, const config_setting_t *v, const struct conf_text *from,
	void *values, struct faults *f);

/* Stores the row's default. 0 or DHT_ENOMEM; a default that does not fit its row is a bug. */
int value_store_default(const struct setting *s, void *values);

/* Writes the value as it would stand in the file. */
void value_print(const struct setting *s, const void *values, FILE *out);

/* The same as text that the caller frees; "(secret)" for a secret that is set. NULL: no memory. */
char *value_text(const struct setting *s, const void *values);

/* The value of a number, duration, size or choice. */
uint64_t value_number(const struct setting *s, const void *values);

/* Whether both are the same value. */
bool value_equal(const struct setting *s, const void *a, const void *b);

/* Exchanges the values of a and b. */
void value_swap(const struct setting *s, void *a, void *b);

/* Frees the value, wiping it when it is secret. */
void value_fini(const struct setting *s, void *values);

#endif
