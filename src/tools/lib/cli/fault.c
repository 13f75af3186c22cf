/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/fault.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "base/exitcode.h"
#include "sys/text_json.h"
#include "cli/text.h"

int fault_set(
	struct fault *f, int status, const char *code, const char *hint, const char *format, ...)
{
	va_list args;

	if (f->status != 0)
		return f->status;
	f->status = status;
	f->code = code;
	snprintf(f->hint, sizeof(f->hint), "%s", hint ? hint : "");
	va_start(args, format);
	vsnprintf(f->message, sizeof(f->message), format, args);
	va_end(args);
	text_hide_tokens(f->message);
	text_hide_tokens(f->hint);
	text_clean(f->message, true);
	text_clean(f->hint, true);
	return status;
}

int fault_add_private(struct fault *f, const char *format, ...)
{
	va_list args;

	f->private_at = strlen(f->message);
	va_start(args, format);
	vsnprintf(f->message + f->private_at, sizeof(f->message) - f->private_at, format, args);
	va_end(args);
	text_hide_tokens(f->message + f->private_at);
	text_clean(f->message + f->private_at, true);
	return f->status;
}

void fault_hint(struct fault *f, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(f->hint, sizeof(f->hint), format, args);
	va_end(args);
	text_hide_tokens(f->hint);
	text_clean(f->hint, true);
}

struct fault *fault_because(struct fault *f, int error)
{
	if (f->status == 0)
		f->cause = error;
	return f;
}

bool fault_is_full(const struct fault *f)
{
	return f->status != 0 && (f->cause == ENOSPC || f->cause == EDQUOT);
}

int fault_file_status(int error)
{
	return error == EACCES || error == EPERM ? EXIT_NOT_PERMITTED : EXIT_FAILED;
}

int fault_file(struct fault *f, int error, const char *what, const char *path)
{
	return fault_set(f, fault_file_status(error), "file", NULL, "cannot %s %s: %s", what, path,
		strerror(error));
}

int fault_no_memory(struct fault *f)
{
	return fault_set(f, EXIT_FAILED, "memory", NULL, "out of memory");
}

json_t *fault_json(const struct fault *f)
{
	return json_pack("{s:s, s:o, s:o}", "code", f->code, "message", text_json(f->message),
		"hint", text_json(f->hint));
}

void fault_print(const struct fault *f, const char *program, bool json, FILE *out, FILE *err)
{
	json_t *root = NULL;

	if (json)
		root = json_pack("{s:o}", "error", fault_json(f));
	if (root && json_dumpf(root, out, JSON_INDENT(2)) == 0 && fputc('\n', out) != EOF &&
		fflush(out) == 0) {
		json_decref(root);
		return;
	}
	json_decref(root);
	fprintf(err, "%s: %s%s%s\n", program, f->message, f->hint[0] ? ": " : "", f->hint);
}
