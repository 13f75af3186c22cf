/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * mutant: the switch for the planted bugs of mutants.list.
 *
 * plant.py has the compiler include this header in each file of its copy of the sources. No other
 * build uses it. Only dhtsim defines dht_mutant, so a dhtd with planted bugs cannot be linked.
 */
#ifndef DHT_TESTS_SIM_MUTANT_H
#define DHT_TESTS_SIM_MUTANT_H

/* The number of the bug that is switched on, or 0 for none. */
extern unsigned dht_mutant;

#define MUTANT(number) (dht_mutant == (number))

#endif
