/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/err.h"

const char *err_text(int err)
{
	switch ((enum dht_err)err) {
	case DHT_OK: return "no error";
	case DHT_EINVAL: return "invalid argument";
	case DHT_EMALFORMED: return "malformed";
	case DHT_ESPACE: return "the buffer is too small";
	case DHT_ENOMEM: return "out of memory";
	case DHT_EFULL: return "limit reached";
	case DHT_ENOENT: return "not found";
	case DHT_ERANGE: return "out of range";
	case DHT_EUNITS: return "a unit is missing or unknown";
	case DHT_EAUTH: return "authentication failed";
	case DHT_ESYSTEM: return "system error";
	case DHT_EBUSY: return "busy";
	case DHT_ESTALE: return "out of date";
	}
	return "unknown error";
}
