# SPDX-License-Identifier: BSD-2-Clause
EXTRA_PROGRAMS += bench/cluster bench/echo bench/load bench/pace bench/ring bench/table \
	bench/tracker
bench_cluster_SOURCES = bench/cluster.c \
	bench/meter.c bench/meter.h \
	bench/scale.c bench/scale.h \
	bench/world.c bench/world.h
bench_cluster_LDADD = $(sim_ldadd)
bench_echo_SOURCES = bench/echo.c
bench_load_SOURCES = bench/load.c bench/traffic.c bench/traffic.h
bench_pace_SOURCES = bench/pace.c bench/traffic.c bench/traffic.h
bench_ring_SOURCES = bench/ring.c
bench_ring_LDADD = $(core_ldadd)
bench_table_SOURCES = bench/table.c
bench_table_LDADD = $(core_ldadd)
bench_tracker_SOURCES = bench/tracker.c bench/swarms.c bench/swarms.h \
	bench/traffic.c bench/traffic.h
EXTRA_DIST += bench/client.py
EXTRA_DIST += bench/folder.py bench/serving.py bench/run.py bench/storage.py \
	bench/tracker.py
CLEANFILES += bench/cluster bench/echo bench/load bench/pace bench/ring bench/table bench/tracker

.PHONY: bench bench-cluster bench-folder bench-http bench-storage bench-tracker

# Runs a command, and writes what it prints into the target's section of bench/RESULTS.md.
record = BUILDDIR='$(abs_top_builddir)' python3 -B $(top_srcdir)/bench/results.py $@
EXTRA_DIST += bench/MODELS.md bench/RESULTS.md bench/isolate.py bench/results.py bench/servers.py

# Requests beside their baselines: as root, a quarter of an hour. AGAINST is another build's folder.
# BENCH has further options of run.py, such as '--rows refresh,get --storage off --seconds 0.2'.
bench: bench/echo bench/load bench/tracker dhtd dht dhtctl
	other='$(AGAINST)'; python3 -B $(top_srcdir)/bench/run.py --build $(abs_top_builddir) \
		$${other:+--against "$$other"} $(BENCH)

# libdht, Python and the commands, beside Valkey: as root, up to five minutes. AGAINST is another
# build's folder. BENCH has options of interfaces.py, such as '--rows Python --rounds 20'.
# Debian 12 has no server that gives a field its own lifetime, so VALKEY is made from conda-forge.
.PHONY: bench-interfaces
VALKEY = $(abs_top_builddir)/valkey
EXTRA_PROGRAMS += bench/calls
CLEANFILES += bench/calls
EXTRA_DIST += bench/calls.py bench/interfaces.py
bench_calls_SOURCES = bench/calls.c
bench_calls_CPPFLAGS = $(AM_CPPFLAGS) -isystem $(VALKEY)/include
bench_calls_LDFLAGS = $(AM_LDFLAGS) -pthread -R $(VALKEY)/lib -Wl,--enable-new-dtags
bench_calls_LDADD = libdht.la $(VALKEY)/lib/libhiredis.so
bench-interfaces: dhtd dht dhtctl
	test -e $(VALKEY)/bin/valkey-server || micromamba create -y -q -p $(VALKEY) \
		--override-channels -c conda-forge 'valkey-server>=9' libhiredis python redis-py hiredis
	$(MAKE) $(AM_MAKEFLAGS) bench/calls
	other='$(AGAINST)'; python3 -B $(top_srcdir)/bench/interfaces.py --build $(abs_top_builddir) \
		--valkey $(VALKEY) $${other:+--against "$$other"} $(BENCH)

# The table and the ring alone: bytes and nanoseconds.
.PHONY: bench-table
bench-table: bench/ring bench/table
	$(record) sh -ec 'bench/table; bench/ring 64,1000'

# Files and redirects, beside nginx.
bench-http: dhtd dht dht-share
	$(record) python3 -B $(top_srcdir)/bench/serving.py --build $(abs_top_builddir)

# Simulated clusters of 3 to 1000 servers: up to an hour, and 10 GB of memory.
bench-cluster: bench/cluster
	$(record) bench/cluster

# Reading back, beside redis-server, and refreshes with and without a disk: a quarter of an hour.
# BENCH has further options of storage.py.
bench-storage: bench/pace dhtd dhtctl tests/system/harness/faulty.la
	$(record) sh -ec 'for part in reload refresh sync; do \
		python3 -B $(top_srcdir)/bench/storage.py $$part --build $(abs_top_builddir) $(BENCH); done'

# The bytes that renewals make a server write: a quarter of an hour. BENCH has options of wear.py.
.PHONY: bench-wear
EXTRA_PROGRAMS += bench/renew
CLEANFILES += bench/renew
EXTRA_DIST += bench/wear.py
bench_renew_SOURCES = bench/renew.c
bench_renew_LDADD = libdht.la
bench-wear: bench/renew dhtd dhtctl
	$(record) python3 -B $(top_srcdir)/bench/wear.py --build $(abs_top_builddir) $(BENCH)

# Restarts under load in a booted Debian: as root, with the packages that ./check has built.
.PHONY: bench-restart
EXTRA_DIST += bench/restart.py
bench-restart:
	DHT_DEBS=$${DHT_DEBS:-$(abs_top_srcdir)/build-check/deb} \
		$(record) python3 -B $(top_srcdir)/bench/restart.py

# 100,000 files over five lifetimes: ten minutes, or three with BENCH='--ttl 30'.
bench-folder: dhtd dht dhtctl
	$(record) python3 -B $(top_srcdir)/bench/folder.py --build $(abs_top_builddir) $(BENCH)

# What the second release costs in reads, on the network, and for many files: as root.
# Then compression and deltas. AGAINST is another build's folder, BENCH has options of updates.py.
.PHONY: bench-releases bench-updates
EXTRA_DIST += bench/pairs.py bench/releases.py bench/updates.py
bench-releases: dhtd dht dht-share
	other='$(AGAINST)'; $(record) python3 -B $(top_srcdir)/bench/releases.py \
		--build $(abs_top_builddir) $${other:+--against "$$other"}
	$(MAKE) $(AM_MAKEFLAGS) bench-updates

bench-updates: dhtd dht dht-share
	other='$(AGAINST)'; $(record) python3 -B $(top_srcdir)/bench/updates.py \
		--build $(abs_top_builddir) $${other:+--against "$$other"} $(BENCH)

# One file to many machines at once, beside curl and libtorrent: as root, about an hour.
.PHONY: bench-rollout
EXTRA_DIST += bench/rollout.py bench/rollout_case.py bench/rollout_damage.py \
	bench/rollout_edge.py bench/rollout_faults.py bench/rollout_racks.py bench/links.py \
	bench/torrent_peer.py
bench-rollout: dhtd dht dht-share
	$(record) python3 -B $(top_srcdir)/bench/rollout.py --build $(abs_top_builddir) $(BENCH)

# Rollouts of a minute with the faults of real fleets: as root, ten minutes.
.PHONY: bench-faults
bench-faults: dhtd dht dht-share
	$(record) python3 -B $(top_srcdir)/bench/rollout.py --build $(abs_top_builddir) --jobs 9 \
		$(BENCH) faults

# Lookups while one of three servers is unplugged, and what hedging costs: as root, two minutes.
.PHONY: bench-failover
EXTRA_DIST += bench/failover.py
bench-failover: dhtd dht dhtctl libdht.la
	other='$(AGAINST)'; $(record) python3 -B $(top_srcdir)/bench/failover.py \
		--build $(abs_top_builddir) $${other:+--against "$$other"}

# dht fetch without a limit of the network, beside curl, and what a share key costs: as root,
# twenty minutes, 25 GB of disk.
# AGAINST is another build's folder, BENCH has options of wire.py.
.PHONY: bench-wire
EXTRA_DIST += bench/wire.py bench/keyed.py
bench-wire: dhtd dht dht-share
	other='$(AGAINST)'; $(record) python3 -B $(top_srcdir)/bench/wire.py \
		--build $(abs_top_builddir) $${other:+--against "$$other"} $(BENCH)

# dht machines and the list of channels with 1,000 simulated machines: as root, a minute.
.PHONY: bench-machines
EXTRA_DIST += bench/fleet_lists.py
bench-machines: dhtd dht dht-share
	$(record) python3 -B $(top_srcdir)/bench/fleet_lists.py --build $(abs_top_builddir)

# Rollouts to 1,000 simulated machines: several minutes.
.PHONY: bench-fleet
EXTRA_PROGRAMS += bench/fleet
CLEANFILES += bench/fleet
fleet_model = tests/unit/share/line/fleet.c tests/unit/share/line/fleet_links.c \
	tests/unit/share/line/fleet_head.c tests/unit/share/line/fleet_trace.c \
	tests/unit/share/line/fleet.h
bench_fleet_SOURCES = bench/fleet.c $(fleet_model)
bench_fleet_LDADD = $(share_ldadd)
bench-fleet: bench/fleet
	$(record) bench/fleet

# A slow and a dead machine at each place of a small simulated fleet: about a minute.
.PHONY: bench-places
EXTRA_PROGRAMS += bench/places
CLEANFILES += bench/places
bench_places_SOURCES = bench/places.c $(fleet_model) tests/unit/share/line/fleet_places.c
bench_places_LDADD = $(share_ldadd)
bench-places: bench/places
	$(record) bench/places

# Downloads of a minute in that fleet, with one fault and with two: about three minutes.
.PHONY: bench-troubles
EXTRA_PROGRAMS += bench/troubles
CLEANFILES += bench/troubles
bench_troubles_SOURCES = bench/troubles.c $(fleet_model) tests/unit/share/line/fleet_places.c \
	tests/unit/share/line/fleet_trouble.c
bench_troubles_LDADD = $(share_ldadd)
bench-troubles: bench/troubles
	$(record) bench/troubles

# How long other clients wait beside BitTorrent clients.
bench-tracker: bench/pace bench/tracker dhtd
	$(record) python3 -B $(top_srcdir)/bench/tracker.py --build $(abs_top_builddir)
