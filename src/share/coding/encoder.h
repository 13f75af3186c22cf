/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * encoder: makes a coded response (format.h). Pure.
 *
 *     encoder_room() ─▶ encoder_add() ─▶ perhaps encoder_flush() ─▶ encoder_take(), and again
 *
 * In a line of machines, the receiver can decode and pass on only complete zstd blocks. So the
 * blocks are kept short. An encoder uses about 4 MB of memory, or 6 MB for a very slow link.
 */
#ifndef DHT_SHARE_CODING_ENCODER_H
#define DHT_SHARE_CODING_ENCODER_H

#include <sys/types.h>

#include "share/coding/format.h"

#define ENCODER_ROOM ((size_t)256 << 10)

struct encoder;

/* Copies the names. secret: a random number, so that a stranger cannot choose names that collide
 * in the hash table. Returns NULL if out of memory. */
struct encoder *encoder_new(const struct coding_request *r, uint64_t secret);

/* Accepts NULL. */
void encoder_free(struct encoder *e);

/* Returns where the caller puts up to ENCODER_ROOM bytes. */
uint8_t *encoder_room(struct encoder *e);

/* Codes the bytes that were put there. An incomplete chunk waits for more, unless is_last says that
 * a file or the range ends here. */
void encoder_add(struct encoder *e, size_t len, bool is_last);

/* Lets the receiver decode all that has been coded. work_us is the total time spent on coding this
 * response so far. It is sent to the receiver as CODING_WORK. */
void encoder_flush(struct encoder *e, uint64_t work_us);

/* The bytes that follow are compressed without the earlier ones. Call it at the end, too. */
void encoder_end_frame(struct encoder *e);

/* Returns how many bytes of the response are at *data, and forgets them; -1 if zstd has failed. */
ssize_t encoder_take(struct encoder *e, const uint8_t **data);

#endif
