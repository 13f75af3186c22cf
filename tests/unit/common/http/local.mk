# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/common/http/all
tests_unit_common_http_all_LDADD = $(http_ldadd) $(CMOCKA_LIBS) -lpthread
tests_unit_common_http_all_SOURCES = $(unit_main) tests/unit/common/http/ask.h \
	tests/unit/common/http/test_conns.c \
	tests/unit/common/http/test_csrf.c \
	tests/unit/common/http/test_demux.c \
	tests/unit/common/http/test_exposition.c \
	tests/unit/common/http/test_http.c \
	tests/unit/common/http/test_range.c
