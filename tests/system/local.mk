# SPDX-License-Identifier: BSD-2-Clause
# The long ones first: make check -j then ends sooner.
gate_tests = \
	tests/system/test_line.py \
	tests/system/test_encrypt.py \
	tests/system/test_coding.py \
	tests/system/test_publish_follow.py \
	tests/system/test_dhtctl.py \
	tests/system/test_pieces.py \
	tests/system/test_fetch.py \
	tests/system/test_relay.py \
	tests/system/test_releases.py \
	tests/system/test_storage.py \
	tests/system/test_cli.py \
	tests/system/test_stream.py \
	tests/system/test_terminal.py \
	tests/system/test_pulls.py \
	tests/system/test_python.py \
	tests/system/test_released_library.py \
	tests/system/test_limit_rate.py \
	tests/system/test_coding_flaws.py \
	tests/system/test_reload.py \
	tests/system/test_harness.py \
	tests/system/test_mirror.py \
	tests/system/test_share_http.py \
	tests/system/test_control.py \
	tests/system/test_watch.py \
	tests/system/test_lifetime.py \
	tests/system/test_lists.py \
	tests/system/test_new_files.py \
	tests/system/test_loss.py \
	tests/system/test_losses.py \
	tests/system/test_failover.py \
	tests/system/test_addresses.py \
	tests/system/test_base_messages.py \
	tests/system/test_base_peers.py \
	tests/system/test_saved_forms.py \
	tests/system/test_cluster.py \
	tests/system/test_cluster_name.py \
	tests/system/test_init.py \
	tests/system/test_completions.py \
	tests/system/test_config.py \
	tests/system/test_container.py \
	tests/system/test_extended.py \
	tests/system/test_providers.py \
	tests/system/test_folder.py \
	tests/system/test_policy.py \
	tests/system/test_proof.py \
	tests/system/test_protocol.py \
	tests/system/test_rates.py \
	tests/system/test_share.py \
	tests/system/test_share_folders.py \
	tests/system/test_tracker.py \
	tests/system/test_tracker_limits.py \
	tests/system/test_stop.py \
	tests/system/test_web.py

# Sequences of changes and faults, most of them on several machines: ./check scenarios.
scenario_tests = \
	tests/system/test_update_disks.py \
	tests/system/test_channels.py \
	tests/system/test_progress.py \
	tests/system/test_origin_table.py \
	tests/system/test_ranges.py \
	tests/system/test_arrivals.py \
	tests/system/test_bulk.py \
	tests/system/test_batches.py \
	tests/system/test_revert.py \
	tests/system/test_rollback.py \
	tests/system/test_hold.py \
	tests/system/test_two_jobs.py \
	tests/system/test_labels.py \
	tests/system/test_last_screen.py \
	tests/system/test_verdict.py \
	tests/system/test_channel_names.py \
	tests/system/test_channel_records.py \
	tests/system/test_follower.py \
	tests/system/test_follower_changes.py \
	tests/system/test_follower_deletion.py \
	tests/system/test_follower_links.py \
	tests/system/test_follower_names.py \
	tests/system/test_follower_space.py \
	tests/system/test_follow_setup.py \
	tests/system/test_key_changes.py \
	tests/system/test_line_faults.py \
	tests/system/test_line_small.py \
	tests/system/test_slow_pulls.py \
	tests/system/test_slow_follower.py \
	tests/system/test_small_release.py \
	tests/system/test_slow_links.py \
	tests/system/test_sources.py \
	tests/system/test_join.py \
	tests/system/test_forget.py \
	tests/system/test_health.py \
	tests/system/test_updates.py \
	tests/system/test_update_safety.py \
	tests/system/test_user_files.py \
	tests/system/test_hash_cache.py \
	tests/system/test_join_key.py \
	tests/system/test_local_users.py \
	tests/system/test_crash.py \
	tests/system/test_day_machines.py \
	tests/system/test_day_settings.py \
	tests/system/test_deltas.py \
	tests/system/test_far.py \
	tests/system/test_replaced.py \
	tests/system/test_day_away.py \
	tests/system/test_day_restarts.py \
	tests/system/test_members.py \
	tests/system/test_restart.py \
	tests/system/test_nemesis.py \
	tests/system/test_watch_cluster.py \
	tests/system/test_outages.py \
	tests/system/test_ports.py \
	tests/system/test_disk_faults.py \
	tests/system/test_storage_damage.py \
	tests/system/test_storage_full.py \
	tests/system/test_storage_memory.py \
	tests/system/test_new_port.py \
	tests/system/test_disk_stalls.py \
	tests/system/test_disk_start_stop.py \
	tests/system/test_storage_troubles.py \
	tests/system/test_storage_owner.py \
	tests/system/test_storage_off.py \
	tests/system/test_growth.py \
	tests/system/test_frozen.py \
	tests/system/test_drain.py \
	tests/system/test_keys.py \
	tests/system/test_tracker_numbers.py \
	tests/system/test_kill.py \
	tests/system/test_pause.py \
	tests/system/test_replay.py \
	tests/system/test_lost_records.py \
	tests/system/test_clocks.py \
	tests/system/test_private_files.py \
	tests/system/test_share_reload.py \
	tests/system/test_key_clients.py \
	tests/system/test_origin.py \
	tests/system/test_reuse.py \
	tests/system/test_hints.py \
	tests/system/test_translated.py \
	tests/system/test_own_address.py \
	tests/system/test_virtual_ip.py \
	tests/system/test_unread_log.py \
	tests/system/test_journal.py \
	tests/system/test_flood.py \
	tests/system/test_abuse.py \
	tests/system/test_crowd.py \
	tests/system/test_export.py

# All their cases need an earlier release: ./check upgrade.
EXTRA_DIST += tests/system/test_batches_mixed.py tests/system/test_upgrade.py

# What these find depends on programs of other people: ./check browser, ./check others.
browser_tests = \
	tests/system/test_page.py \
	tests/system/test_share_browser.py
others_tests = \
	tests/system/test_ci_job.py \
	tests/system/test_examples.py \
	tests/system/test_prometheus.py \
	tests/system/test_rollout_recipes.py

system_tests += $(gate_tests)

EXTRA_DIST += tests/system/released
EXTRA_DIST += $(gate_tests) $(scenario_tests) $(browser_tests) $(others_tests) \
	tests/system/bare_peer.py \
	tests/system/batches.py \
	tests/system/browser.py \
	tests/system/bulk_provider.py \
	tests/system/cases.py \
	tests/system/channels.py \
	tests/system/coding.py \
	tests/system/crash.py \
	tests/system/day.py \
	tests/system/far.py \
	tests/system/faulty.py \
	tests/system/file_lists.py \
	tests/system/fleet.py \
	tests/system/golden \
	tests/system/isolation.py \
	tests/system/joining.py \
	tests/system/judge.py \
	tests/system/kept.py \
	tests/system/lab.py \
	tests/system/ledger.py \
	tests/system/line_members.py \
	tests/system/machines.py \
	tests/system/mounts.py \
	tests/system/nemesis.py \
	tests/system/network.py \
	tests/system/outputs.py \
	tests/system/own_machine.py \
	tests/system/own_network.py \
	tests/system/pictures.py \
	tests/system/piece_table.py \
	tests/system/provider.py \
	tests/system/pulling.py \
	tests/system/python_module.py \
	tests/system/raw.py \
	tests/system/released-state-0.2.0.xz \
	tests/system/released-state.xz \
	tests/system/renames.py \
	tests/system/seeded.py \
	tests/system/share_keys.py \
	tests/system/sharing.py \
	tests/system/standin.py \
	tests/system/statefile.py \
	tests/system/testbed.py \
	tests/system/tracker.py \
	tests/system/tracking.py \
	tests/system/troubles.py \
	tests/system/tsan-suppressions \
	tests/system/updating.py \
	tests/system/varlink.py \
	tests/system/web_client.py \
	tests/system/webserver.py

# What the tests of the storage need beside the programs: built by make check, run by them.
check_LTLIBRARIES += tests/system/faulty.la
tests_system_faulty_la_SOURCES = tests/system/faulty.c
tests_system_faulty_la_LDFLAGS = $(AM_LDFLAGS) -module -avoid-version -shared -rpath /nowhere
EXTRA_PROGRAMS += tests/system/reload
check_DATA += tests/system/reload
CLEANFILES += tests/system/reload
tests_system_reload_SOURCES = tests/system/reload.c
tests_system_reload_LDADD = $(daemon_ldadd)

# dht-share for the tests of lines and of coding.
EXTRA_PROGRAMS += tests/system/dht-share
check_DATA += tests/system/dht-share
CLEANFILES += tests/system/dht-share
tests_system_dht_share_SOURCES = src/share/main.c tests/system/patient.c
tests_system_dht_share_LDADD = $(share_ldadd)
tests_system_dht_share_LDFLAGS = $(AM_LDFLAGS) -no-install \
	-Wl,--wrap=line_step,--wrap=choice_ends_window,--wrap=choice_coded,--wrap=line_enrol

# All that the system tests need. "all" starts a second make, so nothing may be built beside it.
.PHONY: test-programs
test-programs: all
	$(MAKE) $(AM_MAKEFLAGS) $(check_LTLIBRARIES) $(check_DATA)
