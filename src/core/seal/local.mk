# SPDX-License-Identifier: BSD-2-Clause
libcore_a_SOURCES += \
	src/core/seal/envelope.c src/core/seal/envelope.h \
	src/core/seal/mail.c src/core/seal/mail.h \
	src/core/seal/rejected.c src/core/seal/rejected.h \
	src/core/seal/seal.c src/core/seal/seal.h \
	src/core/seal/seal_session.c src/core/seal/seal_session.h \
	src/core/seal/seal_skew.c src/core/seal/seal_skew.h \
	src/core/seal/seal_window.h
