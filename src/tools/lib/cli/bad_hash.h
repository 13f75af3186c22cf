/* SPDX-License-Identifier: BSD-2-Clause */
/* bad_hash: the error for a text that was meant to be a hash. */
#ifndef DHT_CLI_BAD_HASH_H
#define DHT_CLI_BAD_HASH_H

#include "cli/fault.h"

/* For a text that dht_hash_parse() has rejected. If suggest_hash_flaw() names a flaw, makes that
 * f's hint, and returns true. */
bool bad_hash_explain(const char *text, struct fault *f);

/* Records the usage error "'TEXT' is not a hash" in f, and returns its exit status. hint is for a
 * text that bad_hash_explain() cannot explain. */
int bad_hash_fault(const char *text, const char *hint, struct fault *f);

#endif
