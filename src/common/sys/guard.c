/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "sys/guard.h"

#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>

static thread_local sigjmp_buf *volatile way_out;

static void leave(int signal_number)
{
	if (way_out)
		guard_leave();
	signal(signal_number, SIG_DFL);
	raise(signal_number);
}

void guard_init(void)
{
	struct sigaction action = {.sa_handler = leave, .sa_flags = SA_NODEFER};

	sigemptyset(&action.sa_mask);
	sigaction(SIGSEGV, &action, NULL);
	sigaction(SIGBUS, &action, NULL);
}

bool guard_run(void (*run)(void *arg), void *arg)
{
	sigjmp_buf out;

	if (sigsetjmp(out, 1) != 0)
		return false;
	way_out = &out;
	run(arg);
	way_out = NULL;
	return true;
}

struct guard_pause guard_pause(void)
{
	struct guard_pause p = {way_out};

	way_out = NULL;
	return p;
}

void guard_resume(struct guard_pause p)
{
	way_out = p.out;
}

[[noreturn]] void guard_leave(void)
{
	sigjmp_buf *out = way_out;

	if (!out)
		abort();
	way_out = NULL;
	siglongjmp(*out, 1);
}
