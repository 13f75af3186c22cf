/* SPDX-License-Identifier: BSD-2-Clause */
/* rule: switches one condition of a rewritten module off, the one with the number in rule_off. */
#ifndef DHT_TESTS_RULE_H
#define DHT_TESTS_RULE_H

#define RULE(number, neutral, ...) (rule_off == (number) ? (neutral) : (bool)(__VA_ARGS__))

extern long rule_off;

#endif
