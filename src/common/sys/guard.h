/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * guard: lets the process survive a call that reads a damaged memory-mapped file. Without it, a
 * corrupt state file would crash dhtd at each start until somebody deleted the file.
 *
 * Such a call may use corrupt bytes as an address (SIGSEGV), or touch a page that the disk cannot
 * read (SIGBUS). The reading thread gets the signal in the middle of a library's code. guard_run()
 * abandons the call there and returns false. Whatever the library held (memory, a descriptor, its
 * own locks) is leaked, so the caller must reopen the file. Outside guard_run(), and between
 * guard_pause() and guard_resume(), these signals kill the process as usual.
 *
 * The caller cannot tell a transient read error from corruption, so it sets the whole file aside in
 * both cases.
 */
#ifndef DHT_SYS_GUARD_H
#define DHT_SYS_GUARD_H

/* Call it once, before any other thread is started. */
void guard_init(void);

/* Calls run(arg). Returns false if SIGSEGV, SIGBUS or guard_leave() interrupted it. */
bool guard_run(void (*run)(void *arg), void *arg);

/* guard_pause() turns the protection off until guard_resume(), so that a crash kills the process.
 * Use it around our own callbacks that do not read the mapped file. It makes no system call. */
struct guard_pause {
	void *out;
};

struct guard_pause guard_pause(void);
void guard_resume(struct guard_pause p);

/* A replacement for abort(): makes this thread's guard_run() return false, or aborts if the thread
 * is not inside one. */
[[noreturn]] void guard_leave(void);

#endif
