# SPDX-License-Identifier: BSD-2-Clause
# The simulator: tests/sim/dhtsim --seeds 1..1000 -j 2
noinst_LIBRARIES += libsim.a
libsim_a_SOURCES = \
	tests/sim/ask.c \
	tests/sim/audit.c tests/sim/audit.h \
	tests/sim/basic.c tests/sim/basic.h \
	tests/sim/chance.c tests/sim/chance.h \
	tests/sim/chaos.c tests/sim/chaos.h \
	tests/sim/clock.c tests/sim/clock.h \
	tests/sim/crowd.c tests/sim/crowd.h \
	tests/sim/disk.c tests/sim/disk.h \
	tests/sim/fleet.c tests/sim/fleet.h \
	tests/sim/garbage.c tests/sim/garbage.h \
	tests/sim/group.h \
	tests/sim/keep.c tests/sim/keep.h \
	tests/sim/net.c tests/sim/net.h \
	tests/sim/admin.c tests/sim/admin.h \
	tests/sim/oracle.c tests/sim/oracle.h tests/sim/oracle_provider.c \
	tests/sim/outage.c tests/sim/outage.h \
	tests/sim/place.c tests/sim/place.h \
	tests/sim/plan.c tests/sim/plan.h \
	tests/sim/post.c tests/sim/post.h \
	tests/sim/promises.c tests/sim/promises.h \
	tests/sim/visitor.c tests/sim/visitor.h \
	tests/sim/run.c tests/sim/run.h \
	tests/sim/selfcheck.c tests/sim/selfcheck.h \
	tests/sim/service.c tests/sim/service.h \
	tests/sim/shell.c tests/sim/shell.h \
	tests/sim/shorten.c tests/sim/shorten.h \
	tests/sim/sim.c tests/sim/sim.h \
	tests/sim/spy.c tests/sim/spy.h \
	tests/sim/witness.c tests/sim/witness.h
sim_ldadd = libsim.a $(corecheck_ldadd)

# The core with the checks of its invariants. The unit tests and the fuzzers use them too.
noinst_LIBRARIES += libcorecheck.a
libcorecheck_a_SOURCES = \
	tests/unit/server/core/coordinate/coordinator_check.c \
	tests/unit/server/core/coordinate/coordinator_check.h \
	tests/unit/server/core/member/members_check.c \
	tests/unit/server/core/member/members_check.h \
	tests/unit/server/core/repair/repair_check.c \
	tests/unit/server/core/repair/repair_check.h \
	tests/unit/server/core/subscribe/subscriptions_check.c \
	tests/unit/server/core/subscribe/subscriptions_check.h \
	tests/unit/server/core/watch/watch_check.c \
	tests/unit/server/core/watch/watch_check.h
corecheck_ldadd = libcorecheck.a $(core_ldadd)

EXTRA_PROGRAMS += tests/sim/dhtsim
CLEANFILES += tests/sim/dhtsim
tests_sim_dhtsim_SOURCES = tests/sim/main.c
tests_sim_dhtsim_LDADD = $(sim_ldadd)

# The planted bugs, which are built in a copy of the sources.
EXTRA_DIST += tests/sim/mutant.h tests/sim/mutants.list tests/sim/mutants.md tests/sim/mutants.py \
	tests/sim/plant.py

# A few seeds, and those that once failed.
EXTRA_DIST += tests/sim/seeds tests/sim/run-seeds.sh
replay_tests += tests/sim/run-seeds.sh
tests/sim/run-seeds.log: tests/sim/dhtsim

# What the simulator measures (bench/cluster), in short.
EXTRA_DIST += tests/sim/run-cluster.sh
replay_tests += tests/sim/run-cluster.sh
tests/sim/run-cluster.log: bench/cluster

if HAVE_CMOCKA
check_PROGRAMS += tests/sim/all
tests_sim_all_SOURCES = $(unit_main) tests/sim/test_oracle.c tests/sim/test_parts.c \
	tests/sim/test_runs.c
tests_sim_all_LDADD = $(sim_ldadd) $(CMOCKA_LIBS)
endif
