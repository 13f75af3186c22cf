# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libhttp.a
libhttp_a_SOURCES = \
	src/http/conns.c src/http/conns.h \
	src/http/csrf.c src/http/csrf_own.c src/http/csrf.h \
	src/http/demux.c src/http/demux.h \
	src/http/exposition.c src/http/exposition.h \
	src/http/http.c src/http/http.h src/http/http_impl.h \
	src/http/http_listen.c \
	src/http/http_tls.c \
	src/http/range.c src/http/range.h \
	src/http/response.c src/http/response.h
http_ldadd = libhttp.a $(sys_ldadd) $(HTTPD_LIBS)
