/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * window: buffers the bytes of a relayed file between their arrival and the client.
 *
 *     0        first       taken               size     end       total
 *     |--------|-----------|=========|::::::::::|--------|----------|
 *       only     sent        may be    held back  to come  only hashed
 *       hashed               sent
 *
 * It keeps the range that the client wants, from `first` to `end`, in a ring buffer of up to
 * WINDOW_SIZE bytes. The last WINDOW_HELD bytes of the range are held back until the whole file is
 * verified. The caller does the locking.
 */
#ifndef DHT_SHARE_SERVE_WINDOW_H
#define DHT_SHARE_SERVE_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WINDOW_SIZE ((size_t)4 << 20)
#define WINDOW_HELD ((size_t)32 << 10)

/* Initialize it with zeros. */
struct window {
	uint64_t first, end;
	uint64_t size;  /* bytes of the file received so far */
	uint64_t taken; /* the client has read everything before this offset */
	bool right;     /* set by the caller once the file is verified: hold nothing back */
	uint8_t *ring;
};

/* Sets the range that the client wants. Returns false if some of its bytes were already dropped, or
 * if out of memory. Only allowed before the first window_take(). */
bool window_want(struct window *w, uint64_t first, uint64_t end);

/* Appends the file's next bytes. Returns how many were consumed: fewer than len if the ring is
 * full. */
size_t window_add(struct window *w, const void *data, size_t len);

/* Discards everything from offset `at` on. Returns false if the client has read some of that. */
bool window_cut(struct window *w, uint64_t at);

/* The offset up to which the client may read now. */
uint64_t window_ready(const struct window *w);

/* Copies up to max readable bytes from offset `at`, which must be `taken` or later. Returns how
 * many. Their space, and all before it, is free afterwards. */
size_t window_take(struct window *w, uint64_t at, void *buffer, size_t max);

void window_fini(struct window *w);

#endif
