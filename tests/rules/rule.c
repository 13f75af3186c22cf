/* SPDX-License-Identifier: BSD-2-Clause */
#include "rule.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define RULES_MAX 4096

long rule_off = -1;

__attribute__((constructor)) static void choose_rule(void)
{
	const char *text = getenv("DHT_RULE");

	if (text)
		rule_off = strtol(text, NULL, 10);
}

bool rule_note(int number, bool neutral, bool value)
{
	static bool has_decided[RULES_MAX];

	assert(number < RULES_MAX);
	if (rule_off < 0 && value != neutral && !has_decided[number]) {
		has_decided[number] = true;
		fprintf(stderr, "RULE %d\n", number);
	}
	return value;
}
