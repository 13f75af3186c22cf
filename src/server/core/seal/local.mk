# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/server/core/seal/envelope.c src/server/core/seal/envelope.h \
	src/server/core/seal/mail.c src/server/core/seal/mail.h \
	src/server/core/seal/rejected.c src/server/core/seal/rejected.h \
	src/server/core/seal/seal.c src/server/core/seal/seal.h \
	src/server/core/seal/seal_session.c src/server/core/seal/seal_session.h \
	src/server/core/seal/seal_skew.c src/server/core/seal/seal_skew.h \
	src/server/core/seal/seal_window.h
