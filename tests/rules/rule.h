/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rule: switches one condition of a rewritten module off, the one with the number in DHT_RULE.
 * Without that variable, the program prints the number of each condition to stderr when it first
 * differs from its neutral value.
 */
#ifndef DHT_TESTS_RULE_H
#define DHT_TESTS_RULE_H

#include <stdbool.h>

#define RULE(number, neutral, ...)                                                                 \
	(rule_off == (number) ? (neutral) : rule_note(number, neutral, __VA_ARGS__))

extern long rule_off;

/* Returns value. */
bool rule_note(int number, bool neutral, bool value);

#endif
