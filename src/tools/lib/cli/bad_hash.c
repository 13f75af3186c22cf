/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/bad_hash.h"

#include "base/exitcode.h"
#include "base/suggest.h"

bool bad_hash_explain(const char *text, struct fault *f)
{
	char flaw[SUGGEST_FLAW_MAX];

	if (!suggest_hash_flaw(text, flaw))
		return false;
	fault_hint(f, "%s", flaw);
	return true;
}

int bad_hash_fault(const char *text, const char *hint, struct fault *f)
{
	if (f->status == 0) {
		fault_set(f, EXIT_USAGE, "notAHash", hint, "'%.200s' is not a hash", text);
		bad_hash_explain(text, f);
	}
	return f->status;
}
