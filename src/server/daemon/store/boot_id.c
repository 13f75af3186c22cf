/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/store/boot_id.h"

#include <stdlib.h>
#include <string.h>
#include <systemd/sd-id128.h>

void boot_id(uint8_t id[static BOOT_ID_LEN])
{
	const char *told = getenv("DHT_BOOT_ID");
	sd_id128_t boot;

	if ((!told || sd_id128_from_string(told, &boot) < 0) && sd_id128_get_boot(&boot) < 0)
		boot = SD_ID128_NULL;
	memcpy(id, boot.bytes, BOOT_ID_LEN);
}
