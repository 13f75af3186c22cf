/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/zone.h"

#include <stdio.h>

bool zone_is_label(const char *text, size_t len)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789.-_:/";

	for (size_t i = 0; i < len; i++)
		if (!memchr(allowed, text[i], sizeof(allowed) - 1))
			return false;
	return len > 0 && len < ZONE_MAX;
}

void zone_name(const char *label, const struct ip *ip, char out[static ZONE_MAX])
{
	struct prefix network = {.len = ip_is_v4(ip) ? 96 + ZONE_BITS_V4 : ZONE_BITS_V6};

	memcpy(network.ip.b, ip->b, network.len / 8);
	if (label && *label)
		snprintf(out, ZONE_MAX, "%s", label);
	else
		prefix_format(&network, out);
}
