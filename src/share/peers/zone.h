/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * zone: a group of machines with fast links between them, such as a rack, a site or a cloud's
 * availability zone. Pure.
 *
 * A machine's zone is its label (share.zone). Without a label it is the /24 or /64 of its address,
 * written like "192.0.2.0/24". Two machines are in one zone if these names are equal.
 */
#ifndef DHT_SHARE_PEERS_ZONE_H
#define DHT_SHARE_PEERS_ZONE_H

#include "base/addr.h"

#define ZONE_MAX     64 /* with the NUL; a Kubernetes label has up to 63 characters */
#define ZONE_BITS_V4 24
#define ZONE_BITS_V6 64
#define ZONE_HEADER  "Dht-Zone"

/* Whether the text can be a label: 1 to 63 letters, digits and ".-_:/". */
bool zone_is_label(const char *text, size_t len);

/* Writes the zone of the machine with this address. label: NULL or "" if it has none. */
void zone_name(const char *label, const struct ip *ip, char out[static ZONE_MAX]);

#endif
