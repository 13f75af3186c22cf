/* SPDX-License-Identifier: BSD-2-Clause */
/* The entry point of dhtd(8). All other code is in a library, so that tests can link with it. */
#include "daemon/daemon.h"

int main(int argc, char **argv)
{
	return daemon_main(argc, argv);
}
