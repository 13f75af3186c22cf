/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * mutant: bugs that are planted on purpose.
 *
 * When the simulator finds nothing, that proves something only if it would have found a real bug.
 * So where this code is easy to get wrong, the mistake stands beside the right code:
 *
 *     if (!MUTANT(16) || number != w->top)
 *
 * In a normal build MUTANT(n) is false, and the compiler removes the mistake. In a build that was
 * configured with --enable-mutants, dht_mutant chooses one bug of tests/sim/mutants.list (0: none),
 * and tests/sim/mutants.py lets the simulator look for each. Such a build is for nothing else:
 * --version says so, and 'make install' refuses it.
 *
 * Each is a mistake that somebody could make, mostly in one place, and that no other part of the
 * code makes up for. A number stays with its mutant for ever; a new one gets the next.
 */
#ifndef DHT_BASE_MUTANT_H
#define DHT_BASE_MUTANT_H

#include <stdbool.h>

#ifdef DHT_MUTANTS
extern unsigned dht_mutant;
#define MUTANT(number) (dht_mutant == (number))
#define MUTANT_VERSION " (with mutants, not to be used)"
#else
#define MUTANT(number) false
#define MUTANT_VERSION ""
#endif

#endif
