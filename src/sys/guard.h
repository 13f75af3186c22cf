/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * guard: lets the process survive a call that reads a damaged file through a mapping.
 *
 * It is for the administrator whose disk has spoilt the state file: without it, dhtd would crash at
 * each start until somebody deletes the file.
 *
 * Such a call may take damaged bytes for an address (SIGSEGV), or read a page that the disk cannot
 * give (SIGBUS). The signal comes to the thread that reads, in the middle of a library's code.
 * guard_run() ends the call there and says so. What the library had taken (memory, a descriptor,
 * its own locks) is lost, so the caller has to open the file anew. Faults outside of such calls do
 * what they always did, and so do faults between guard_pause() and guard_resume().
 *
 * The caller cannot tell a page that the disk could not give for a moment from damage. So in either
 * case it sets the whole file aside.
 */
#ifndef DHT_SYS_GUARD_H
#define DHT_SYS_GUARD_H

#include <stdbool.h>

/* Call it once, before any other thread is started. */
void guard_init(void);

/* Calls run(arg). False when the call was ended by SIGSEGV, SIGBUS or guard_leave(). */
bool guard_run(void (*run)(void *arg), void *arg);

/* Within a call of guard_run(), a fault between guard_pause() and guard_resume() ends the process.
 * This is for code of ours that is called there and does not read such a file. Costs nothing. */
struct guard_pause {
	void *out;
};

struct guard_pause guard_pause(void);
void guard_resume(struct guard_pause p);

/* For code that would abort: ends the call of guard_run() that this thread is in, or the process
 * when there is none. */
_Noreturn void guard_leave(void);

#endif
