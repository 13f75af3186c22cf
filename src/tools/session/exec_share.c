/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/session/exec_share.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/exitcode.h"

/* Writes the path that program would have in the folder of this process's executable. Returns false
 * with errno on failure. */
static bool path_of(const char *program, char out[static PATH_MAX])
{
	ssize_t n = readlink("/proc/self/exe", out, PATH_MAX - 1);
	char *name;

	if (n < 0)
		return false;
	out[n] = '\0';
	name = strrchr(out, '/') + 1;
	errno = ENAMETOOLONG;
	return snprintf(name, (size_t)(out + PATH_MAX - name), "%s", program) <
	       out + PATH_MAX - name;
}

int exec_share(const struct subcommand *c, char *const *argv, struct fault *f)
{
	char path[PATH_MAX];

	if (path_of(c->program, path))
		execv(path, argv);
	if (errno == ENOENT)
		return fault_set(f, EXIT_FAILED, "notInstalled", NULL,
			"dht %s comes with the package %s", c->name, c->program);
	return fault_set(f, EXIT_FAILED, "failed", NULL, "%s cannot be started: %s", c->program,
		strerror(errno));
}
