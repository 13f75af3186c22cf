# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# ./demo and ./check read this in the top folder, before they install or build anything. It sets the
# environment of their builds, and refuses a tree that cannot be built. A proxy stays, for apt.

# Choose the compiler first, because the next step may put Debian's older gcc before the user's.
if [ -z "${CC:-}" ] && compiler=$(./.ci/compiler 2>/dev/null); then
	CC=$(command -v "$compiler")
	export CC
fi
# Debian's tools come first, because those are the ones that .ci/setup installs.
export PATH="/usr/sbin:/usr/bin:/sbin:/bin:$PATH" LC_ALL=C.UTF-8
export CONFIG_SHELL=/bin/sh # for make's commands and libtool: dash starts sooner than bash
unset LANGUAGE MAKEFLAGS CDPATH POSIXLY_CORRECT
[ -w "${TMPDIR:-/tmp}" ] || unset TMPDIR
umask 022

refuse() {
	printf '%s: %s\n' "${0##*/}" "$*" >&2
	exit 2
}

# Prints the comment at the head of a script, and exits: show_help SCRIPT
show_help() {
	sed -n '4,$ { /^#/!q; s/^# \?//p; }' "$1"
	exit 0
}

# need_folder FOLDER: it is for a build, so this user has to be able to make or change it.
need_folder() {
	mkdir -p "$1" 2>/dev/null || refuse "cannot make $1: copy the tree to a folder of your own"
	[ -w "$1" ] || refuse "cannot write to $1: remove it, or run this as its owner"
}

top=$(pwd -P)
case $top in
*[[:space:]]* | *[]\[\"\#\$%\&\'\(\)*,:\;\<=\>?\\\`\{\|\}]*)
	refuse "make and libtool cannot build in '$top':" \
		'move the tree to a path without spaces or special characters'
	;;
/etc/dht* | /run/dht* | /var/lib/dht*)
	refuse "$top is hidden together with an installed dht: move the tree to another folder"
	;;
esac
[ ! -e config.status ] || refuse 'the tree was configured in place: run "make distclean" first'
