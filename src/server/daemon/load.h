/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * load: reads dhtd's configuration, with the command line applied on top of the files. It also
 * notices when the files on disk differ from the settings in use, which the status then reports.
 */
#ifndef DHT_DAEMON_LOAD_H
#define DHT_DAEMON_LOAD_H

#include "daemon/state.h"

/* Loads this file into conf. If file is NULL, loads the default file if it exists. Returns 0, or
 * DHT_EINVAL after adding errors to f. The caller calls conf_fini() in either case. */
int daemon_load(const struct cmdline *o, const char *file, struct conf *conf, struct faults *f);

/* Like daemon_load(), but in a running server: loads what the next start would use. A file from the
 * command line is opened by its absolute name, because the working directory may have changed. The
 * existence of the control socket's Unix groups is checked only if dhtd creates that socket
 * itself. */
int daemon_load_again(struct daemon *d, struct conf *next, struct faults *f);

/* Logs the warnings that were collected while a configuration was read. */
void daemon_say_notes(const struct faults *f);

/* Copies the first error of f into `to`, for the status to report. The copy is sanitised, because
 * it goes into JSON and into systemd's STATUS=. */
void daemon_first_error(char to[static HEALTH_FAULT_MAX], const struct faults *f);

/* If the configuration files have changed on disk, parses them without applying them. Sets
 * d->unread to a message about the changed settings, or d->faulty to the first error. */
void daemon_check_files(struct daemon *d);

/* Writes a message that names the settings that need a restart, or "" if none does. */
void daemon_restart_trouble(const struct daemon *d, char told[HEALTH_FAULT_MAX]);

/* If the problem in `told` names a setting that has been changed on disk, it no longer advises to
 * set it, and says what the change waits for. waiting: the message above, or d->unread. */
void daemon_amend_advice(const char *waiting, char told[HEALTH_FAULT_MAX]);

#endif
