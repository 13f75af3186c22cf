# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/http/all
tests_unit_http_all_LDADD = $(http_ldadd) $(CMOCKA_LIBS) -lpthread
tests_unit_http_all_SOURCES = $(unit_main) tests/unit/http/ask.h \
	tests/unit/http/test_conns.c \
	tests/unit/http/test_csrf.c \
	tests/unit/http/test_demux.c \
	tests/unit/http/test_exposition.c \
	tests/unit/http/test_http.c \
	tests/unit/http/test_range.c
