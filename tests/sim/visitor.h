/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * visitor: a client that looks up all hashes at each live server, over and over, while the
 * administrator works. It does so often just after servers have gained or lost contact, and seldom
 * otherwise.
 */
#ifndef DHT_TESTS_SIM_VISITOR_H
#define DHT_TESTS_SIM_VISITOR_H

#include "sim.h"

struct visitor;

struct visitor *visitor_new(struct sim *s);
void visitor_free(struct visitor *r);
void visitor_start(struct sim *s);

#endif
