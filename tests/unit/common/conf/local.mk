# SPDX-License-Identifier: BSD-2-Clause
# These tests use the tables of dhtd and dht-share as their examples.
check_PROGRAMS += tests/unit/common/conf/all
tests_unit_common_conf_all_LDADD = libshare.a $(daemon_test_ldadd)
tests_unit_common_conf_all_SOURCES = $(unit_main) \
	tests/unit/common/conf/test_conf_print.c \
	tests/unit/common/conf/test_conf_syntax.c \
	tests/unit/common/conf/test_conf_text.c \
	tests/unit/common/conf/test_conf_word.c \
	tests/unit/common/conf/test_faults.c \
	tests/unit/common/conf/test_named_address.c \
	tests/unit/common/conf/test_reader.c \
	tests/unit/common/conf/test_secret.c \
	tests/unit/common/conf/test_server_name.c \
	tests/unit/common/conf/test_setting.c \
	tests/unit/common/conf/test_textfile.c \
	tests/unit/common/conf/test_value.c \
	tests/unit/common/conf/test_value_hint.c
