# SPDX-License-Identifier: BSD-2-Clause
# Not part of `make check`: these need root, packages that were built before, and some minutes.
# tests/stages.sh says which stage of ./check runs each.
EXTRA_DIST += \
	tests/boot/bench_control.py \
	tests/boot/containerfile.py \
	tests/boot/days.py \
	tests/boot/debian.py \
	tests/boot/differences \
	tests/boot/flaws.py \
	tests/boot/freeze.py \
	tests/boot/images.py \
	tests/boot/json_shape.py \
	tests/boot/lab.py \
	tests/boot/load.py \
	tests/boot/manual.py \
	tests/boot/namespaces.py \
	tests/boot/origins.py \
	tests/boot/packages.py \
	tests/boot/releases.py \
	tests/boot/swarm.py \
	tests/boot/terminal.py \
	tests/boot/test_batches.py \
	tests/boot/test_boot.py \
	tests/boot/test_changeover.py \
	tests/boot/test_channels.py \
	tests/boot/test_containerd.py \
	tests/boot/test_day_changes.py \
	tests/boot/test_day_losses.py \
	tests/boot/test_day_reboots.py \
	tests/boot/test_docker.py \
	tests/boot/test_fleet.py \
	tests/boot/test_follower_unit.py \
	tests/boot/test_follower_upgrade.py \
	tests/boot/test_image.py \
	tests/boot/test_installed.py \
	tests/boot/test_last_release.py \
	tests/boot/test_load_balancer.py \
	tests/boot/test_manual.py \
	tests/boot/test_new_key.py \
	tests/boot/test_package.py \
	tests/boot/test_podman.py \
	tests/boot/test_readme.py \
	tests/boot/test_recipes.py \
	tests/boot/test_restart.py \
	tests/boot/test_setup.py \
	tests/boot/test_share.py \
	tests/boot/test_share_key.py \
	tests/boot/test_smoke.py \
	tests/boot/test_swarm.py \
	tests/boot/test_tutorial.py \
	tests/boot/test_upgrade.py \
	tests/boot/test_watchdog.py \
	tests/boot/torrent_session.py \
	tests/boot/user_batches.py \
	tests/boot/user_day.py \
	tests/boot/user_http.py \
	tests/boot/user_units.py
