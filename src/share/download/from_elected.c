/* SPDX-License-Identifier: BSD-2-Clause */
/* Joins the line of a machine that was elected to get the file by other means than a download of
 * ours. */
#include "share/download/download_impl.h"

/* containerd writes 1 MiB at a time. Such a burst does not show that a machine lags. */
#define SLACK ((uint64_t)2 << 20)

enum download_follow download_follow(struct download *d, const struct addr *head)
{
	struct line_status status;

	line_client_start(&d->call, head, d->verify.sha256, NULL, NULL);
	while (line_client_is_running(&d->call))
		line_client_advance(&d->call, TRANSFER_STEP_MS);
	if (d->call.status == 0)
		return DOWNLOAD_HEAD_SILENT;
	if (d->call.status != 200 || !line_read_status(d->call.text, d->call.len, &status) ||
		(status.role != LINE_HEAD && status.role != LINE_WHOLE) ||
		status.total < LINE_FILE_MIN)
		return DOWNLOAD_HEAD_NOT_READY;
	member_open(d, status.total);
	d->line.watch.slack = SLACK;
	return member_join(d, head, true) ? DOWNLOAD_HEAD_JOINED : DOWNLOAD_HEAD_NOT_READY;
}
