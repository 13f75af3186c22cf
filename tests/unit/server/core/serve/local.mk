# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += tests/unit/server/core/serve/all
tests_unit_server_core_serve_all_LDADD = $(core_test_ldadd)
tests_unit_server_core_serve_all_SOURCES = $(unit_main) $(server_rigs) \
	tests/unit/server/core/serve/test_peer_fetch.c \
	tests/unit/server/core/serve/test_peer_store.c \
	tests/unit/server/core/serve/test_server_auth.c \
	tests/unit/server/core/serve/test_server_base.c \
	tests/unit/server/core/serve/test_server_bytes.c \
	tests/unit/server/core/serve/test_server_ext.c \
	tests/unit/server/core/serve/test_server_lanes.c \
	tests/unit/server/core/serve/test_server_limits.c \
	tests/unit/server/core/serve/test_server_proof.c \
	tests/unit/server/core/serve/test_tracker.c \
	tests/unit/server/core/serve/test_tracker_elsewhere.c \
	tests/unit/server/core/serve/test_withdraw.c

# The rig of repair has the same names as the one here.
check_PROGRAMS += tests/unit/server/core/serve/test_peer_pull
tests_unit_server_core_serve_test_peer_pull_SOURCES = $(unit_main) tests/unit/server/core/serve/test_peer_pull.c \
	tests/unit/server/core/repair/repair_rig.c
tests_unit_server_core_serve_test_peer_pull_LDADD = $(core_test_ldadd)

EXTRA_DIST += tests/unit/server/core/serve/amplification.md
