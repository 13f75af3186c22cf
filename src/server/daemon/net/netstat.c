/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/net/netstat.h"
#include "sys/fd.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 8192

/* Reads a UDP counter from the text of /proc/net/snmp, where a line of names precedes a line of
 * values. Returns 0 if the name is missing. */
static int64_t find_column(const char *text, const char *name)
{
	const char *names = strstr(text, "Udp: "),
		   *numbers = names ? strstr(names + 1, "Udp: ") : NULL;
	size_t len = strlen(name);

	while (names && numbers) {
		names += strcspn(names, " \n");
		numbers += strcspn(numbers, " \n");
		if (*names != ' ' || *numbers != ' ')
			break;
		names++;
		numbers++;
		if (strncmp(names, name, len) == 0 && strchr(" \n", names[len]))
			return strtoll(numbers, NULL, 10);
	}
	return 0;
}

/* Reads a UDP counter from the text of /proc/net/snmp6, where each line has a name and a value.
 * Returns 0 if the name is missing. */
static int64_t find_line(const char *text, const char *name)
{
	const char *line = strstr(text, "Udp6");

	while (line && strncmp(line + 4, name, strlen(name)) != 0)
		line = strstr(line + 4, "Udp6");
	return line ? strtoll(line + 4 + strlen(name), NULL, 10) : 0;
}

/* InErrors counts all drops. Subtract those for lack of memory: RcvbufErrors (the socket's buffer
 * is full) and MemErrors (the limit for all sockets; older kernels lack it). */
int64_t netstat_parse(const char *snmp, const char *snmp6)
{
	return find_column(snmp, "InErrors") - find_column(snmp, "RcvbufErrors") -
	       find_column(snmp, "MemErrors") + find_line(snmp6, "InErrors") -
	       find_line(snmp6, "RcvbufErrors") - find_line(snmp6, "MemErrors");
}

int64_t netstat_other_losses(void)
{
	char snmp[TEXT_MAX], snmp6[TEXT_MAX];

	fd_read_text(AT_FDCWD, "/proc/self/net/snmp", snmp, sizeof(snmp));
	fd_read_text(AT_FDCWD, "/proc/self/net/snmp6", snmp6, sizeof(snmp6));
	return netstat_parse(snmp, snmp6);
}
