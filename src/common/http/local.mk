# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libhttp.a
libhttp_a_SOURCES = \
	src/common/http/conns.c src/common/http/conns.h \
	src/common/http/csrf.c src/common/http/csrf_own.c src/common/http/csrf.h \
	src/common/http/demux.c src/common/http/demux.h \
	src/common/http/exposition.c src/common/http/exposition.h \
	src/common/http/http.c src/common/http/http.h src/common/http/http_impl.h \
	src/common/http/http_listen.c \
	src/common/http/http_tls.c \
	src/common/http/range.c src/common/http/range.h \
	src/common/http/response.c src/common/http/response.h
http_ldadd = libhttp.a $(sys_ldadd) $(HTTPD_LIBS)
