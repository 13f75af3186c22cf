/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * report: makes the archive of a bug report.
 *
 * Its files are collected in a temporary folder that only this user can open, and packed by the
 * system's tar. The archive is a new file (0600): nothing is ever overwritten. Whatever happens,
 * report_close() removes the folder, and an archive that is incomplete.
 */
#ifndef DHT_TOOLS_DHTCTL_REPORT_H
#define DHT_TOOLS_DHTCTL_REPORT_H

#include <jansson.h>
#include <limits.h>

#include "cli/fault.h"

#define REPORT_PREFIX   "dht-report-"
#define REPORT_SUFFIX   ".tar.gz"
#define REPORT_NAME_MAX 40

struct report {
	char name[REPORT_NAME_MAX]; /* "dht-report-20260131-235959": the folder in the archive */
	char file[PATH_MAX];        /* the archive; "-": standard output */
	char folder[PATH_MAX];      /* the temporary folder; "": there is none */
	int dir;                    /* descriptor of the subfolder `name` of `folder` */
	int out;                    /* descriptor of the archive */
	bool made;                  /* we have made the archive's file */
	int interrupt_fd;           /* ends the wait for a program when readable; -1: none */
};

/* Creates the archive `file`: NULL for NAME.tar.gz in the current folder, "-" for standard output.
 * Returns 0, or an exit status with f set. Call report_close() in both cases. */
int report_open(struct report *r, const char *file, int interrupt_fd, struct fault *f);

/* These add a file to the report. They return 0, or an exit status with f set. */
int report_add_json(struct report *r, const char *name, const json_t *value, struct fault *f);
int report_add_text(struct report *r, const char *name, const char *text, struct fault *f);

/* Runs a program and adds its output, whatever its exit status. A missing program is no error, but
 * leaves *added false. Returns 0, or an exit status with f set. */
int report_add_output(
	struct report *r, const char *name, char *const *argv, bool *added, struct fault *f);

/* Writes the archive with tar. Returns 0, or an exit status with f set. */
int report_pack(struct report *r, struct fault *f);

/* Removes the temporary folder, and also the archive unless `keep` is set. */
void report_close(struct report *r, bool keep);

#endif
