/* SPDX-License-Identifier: BSD-2-Clause */
/* conf_print: prints a configuration in the syntax of its file. */
#ifndef DHT_CONF_CONF_PRINT_H
#define DHT_CONF_CONF_PRINT_H

#include <stdio.h>

#include "conf/reader.h"

/* Prints every setting with its value and the file and line that set it, but no secrets. The output
 * is a valid configuration file. `commented` is NULL, or has one flag per setting: a setting whose
 * flag is true is printed as a comment. Returns 0 or DHT_ENOMEM. */
int conf_print_values(
	const struct conf_sources *sources, const void *values, const bool *commented, FILE *out);

/* Prints the sample file that is installed in /etc, in which every setting is commented out and
 * shows its default. */
void conf_print_initial(const struct setting_table *t, FILE *out);

#endif
