/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * err: the one list of things that can go wrong.
 *
 * Every function that can fail returns 0 (or a count) when it worked, and otherwise one of these
 * negative codes. err_text() has no default case, so the compiler reports a code without a text.
 * The values never leave the process, so they may change.
 */
#ifndef DHT_BASE_ERR_H
#define DHT_BASE_ERR_H

enum dht_err {
	DHT_OK = 0,
	DHT_EINVAL = -1000, /* an argument is out of its range */
	DHT_EMALFORMED,     /* bytes or text that do not parse */
	DHT_ESPACE,         /* the caller's buffer is too small */
	DHT_ENOMEM,         /* the system is out of memory */
	DHT_EFULL,          /* a limit that was set on purpose is reached */
	DHT_ENOENT,         /* there is no such thing */
	DHT_ERANGE,         /* a number outside what its setting or field allows */
	DHT_EUNITS,         /* a number without the unit that it needs */
	DHT_EAUTH,          /* authentication is missing or has failed */
	DHT_ESYSTEM,        /* a system call failed; errno says why */
	DHT_EBUSY,          /* a similar operation is in progress */
	DHT_ESTALE,         /* out of date, or a duplicate */
};

/* A short lower-case text without a full stop, for any value above (also 0). Never NULL. */
const char *err_text(int err);

#endif
