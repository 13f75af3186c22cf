/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * value: validates one setting's value, stores it in the program's struct, and formats it as text.
 *
 * The value comes from libconfig, and is checked against the setting's type and range (setting.h).
 * If it is invalid, an error is reported (one for each bad element of a list), and the field keeps
 * its old value. Defaults go through the same code.
 */
#ifndef DHT_CONF_VALUE_H
#define DHT_CONF_VALUE_H

#include <libconfig.h>

#include "conf/conf_text.h"
#include "conf/faults.h"
#include "conf/setting.h"

/* The file name that error messages show for a value that came from --set. */
extern const char conf_command_line[];

/* Validates v and stores it in values, freeing the old value. from is the text that v was parsed
 * from, or NULL for the command line. Returns 0, or DHT_EINVAL or DHT_ENOMEM after adding an error
 * to f. */
int value_store(const struct setting *s, const config_setting_t *v, const struct conf_text *from,
	void *values, struct faults *f);

/* Stores the setting's default. Returns 0 or DHT_ENOMEM. An invalid default is a bug, and fails an
 * assertion. */
int value_store_default(const struct setting *s, void *values);

/* Returns the value in the syntax of the file, as a string that the caller frees, or NULL if out of
 * memory. A secret that is set is shown as "(secret)". */
char *value_text(const struct setting *s, const void *values);

/* The value of a number, duration, size or choice. */
uint64_t value_number(const struct setting *s, const void *values);

/* Whether the setting has the same value in a and b. */
bool value_equal(const struct setting *s, const void *a, const void *b);

/* Swaps this setting's value between the structs a and b. */
void value_swap(const struct setting *s, void *a, void *b);

/* Frees the value, wiping it when it is secret. */
void value_fini(const struct setting *s, void *values);

#endif
