# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# How tests/driver and ./check report a test. Its log has a line "SKIP: REASON" for each case that
# was skipped, and its status is 77 if no case has run.

outcome_of() {
	case $1 in
	0) echo PASS ;;
	77) echo SKIP ;;
	*) echo FAIL ;;
	esac
}

# Prints a line that ./check counts, and below it the skipped cases or the end of the log. That is
# one write, so that the lines of tests that run side by side do not mix: result STATUS NAME LOG
result() {
	printf '%s\n' "$(
		echo "$(outcome_of "$1"): $2"
		[ "$(outcome_of "$1")" != FAIL ] ||
			grep -av '^SKIP: ' "$3" | tail -n 60 | sed 's/^/    /'
		sed -n 's/^SKIP: //p' "$3" | sort | uniq -c | sed -E 's/^ *([0-9]+)/  skipped \1:/'
	)"
}
