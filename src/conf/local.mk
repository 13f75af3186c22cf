# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libconf.a
libconf_a_SOURCES = \
	src/conf/conf_print.c src/conf/conf_print.h \
	src/conf/conf_syntax.c src/conf/conf_syntax.h \
	src/conf/conf_text.c src/conf/conf_text.h \
	src/conf/conf_word.c src/conf/conf_word.h \
	src/conf/faults.c src/conf/faults.h \
	src/conf/named_address.c src/conf/named_address.h \
	src/conf/reader.c src/conf/reader.h \
	src/conf/secret.c src/conf/secret.h \
	src/conf/server_name.c src/conf/server_name.h \
	src/conf/setting.c src/conf/setting.h \
	src/conf/textfile.c src/conf/textfile.h \
	src/conf/value.c src/conf/value.h \
	src/conf/value_hint.c src/conf/value_hint.h
