# SPDX-License-Identifier: BSD-2-Clause
noinst_LIBRARIES += libconf.a
libconf_a_SOURCES = \
	src/common/conf/conf_print.c src/common/conf/conf_print.h \
	src/common/conf/conf_syntax.c src/common/conf/conf_syntax.h \
	src/common/conf/conf_text.c src/common/conf/conf_text.h \
	src/common/conf/conf_word.c src/common/conf/conf_word.h \
	src/common/conf/faults.c src/common/conf/faults.h \
	src/common/conf/named_address.c src/common/conf/named_address.h \
	src/common/conf/reader.c src/common/conf/reader.h \
	src/common/conf/secret.c src/common/conf/secret.h \
	src/common/conf/server_name.c src/common/conf/server_name.h \
	src/common/conf/setting.c src/common/conf/setting.h \
	src/common/conf/textfile.c src/common/conf/textfile.h \
	src/common/conf/value.c src/common/conf/value.h \
	src/common/conf/value_hint.c src/common/conf/value_hint.h
