# SPDX-License-Identifier: BSD-2-Clause
# The longest first: make check -j then ends sooner.
lint_tests += \
	tests/lint/tidy.py \
	tests/lint/catalog.py \
	tests/lint/circles.py \
	tests/lint/defaults.py \
	tests/lint/format.py \
	tests/lint/functions.py \
	tests/lint/guides.py \
	tests/lint/html_site.py \
	tests/lint/layers.py \
	tests/lint/manual.py \
	tests/lint/mutants.py \
	tests/lint/negative.py \
	tests/lint/purity.py \
	tests/lint/scripts.py \
	tests/lint/settings.py \
	tests/lint/site_markup.py \
	tests/lint/staged.py \
	tests/lint/text.py \
	tests/lint/units.py

EXTRA_DIST += $(lint_tests) \
	tests/lint/error_codes.py \
	tests/lint/face-files \
	tests/lint/interfaces.py \
	tests/negative.md \
	tests/lint/programs.py \
	tests/lint/pure-symbols \
	tests/lint/sample.py \
	tests/lint/symbols.py \
	tests/lint/tidy-known \
	tests/lint/tree.py
