# SPDX-License-Identifier: BSD-2-Clause
check_PROGRAMS += \
	tests/unit/share/test_assembly \
	tests/unit/share/test_finder \
	tests/unit/share/test_known \
	tests/unit/share/test_manifest \
	tests/unit/share/test_neighbours \
	tests/unit/share/test_place \
	tests/unit/share/test_offer \
	tests/unit/share/test_routes \
	tests/unit/share/test_service \
	tests/unit/share/test_status

share_test_ldadd = $(share_ldadd) $(CMOCKA_LIBS)

tests_unit_share_test_assembly_SOURCES = tests/unit/share/test_assembly.c tests/unit/unit.h \
	tests/unit/test_seed.h
tests_unit_share_test_assembly_LDADD = $(share_test_ldadd) $(SODIUM_LIBS)

tests_unit_share_test_finder_SOURCES = tests/unit/share/test_finder.c $(client_test_responder)
tests_unit_share_test_finder_LDADD = $(share_test_ldadd)
# Without -no-install libtool makes a script of such a test, which an emulator cannot run.
tests_unit_share_test_finder_LDFLAGS = $(AM_LDFLAGS) -no-install -Wl,--wrap=dht_look_up_again

tests_unit_share_test_known_SOURCES = tests/unit/share/test_known.c tests/unit/unit.h
tests_unit_share_test_known_LDADD = $(share_test_ldadd)

tests_unit_share_test_neighbours_SOURCES = tests/unit/share/test_neighbours.c tests/unit/unit.h
tests_unit_share_test_neighbours_LDADD = $(share_test_ldadd)

tests_unit_share_test_offer_SOURCES = tests/unit/share/test_offer.c tests/unit/unit.h \
	tests/unit/daemon/own_folder.h
tests_unit_share_test_offer_LDADD = $(share_test_ldadd)
tests_unit_share_test_offer_LDFLAGS = $(AM_LDFLAGS) -no-install -Wl,--wrap=named_address_in

tests_unit_share_test_manifest_SOURCES = tests/unit/share/test_manifest.c tests/unit/unit.h
tests_unit_share_test_manifest_LDADD = $(share_test_ldadd)

tests_unit_share_test_routes_SOURCES = tests/unit/share/test_routes.c $(http_test_ask)
tests_unit_share_test_routes_LDADD = $(share_test_ldadd)

tests_unit_share_test_service_SOURCES = tests/unit/share/test_service.c $(http_test_ask)
tests_unit_share_test_service_LDADD = $(share_test_ldadd)

tests_unit_share_test_status_SOURCES = tests/unit/share/test_status.c tests/unit/unit.h
tests_unit_share_test_status_LDADD = $(share_test_ldadd)

tests_unit_share_test_place_SOURCES = tests/unit/share/test_place.c tests/unit/unit.h \
	tests/unit/tools/scratch.h
tests_unit_share_test_place_LDADD = $(share_test_ldadd)
tests_unit_share_test_place_LDFLAGS = $(AM_LDFLAGS) -no-install -Wl,--wrap=geteuid
