/* SPDX-License-Identifier: BSD-2-Clause */
/* conf_print: prints a configuration in the syntax of its file. */
#ifndef DHT_CONF_CONF_PRINT_H
#define DHT_CONF_CONF_PRINT_H

#include <stdbool.h>
#include <stdio.h>

#include "conf/reader.h"

/* Prints every setting with its value and the place that set it, but no secrets. The output is a
 * valid configuration file. commented is NULL, or has a flag for each row of the table: these rows
 * are commented out. Returns 0 or DHT_ENOMEM. */
int conf_print_values(
	const struct conf_sources *sources, const void *values, const bool *commented, FILE *out);

/* Prints the file for etc/, in which every setting is commented out and shows its default. */
void conf_print_initial(const struct setting_table *t, FILE *out);

#endif
