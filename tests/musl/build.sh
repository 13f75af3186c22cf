#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# Builds dht and libdht with musl, on Debian: build.sh FOLDER
# They see no header but musl's, the kernel's and those of their four libraries.
set -eu

top=$(cd "$(dirname "$0")/../.." && pwd)
arch=$(dpkg-architecture -q DEB_HOST_MULTIARCH)
mkdir -p "$1/include" "$1/lib"
cd "$1"
for header in linux asm-generic "$arch/asm" sodium sodium.h nettle ini.h jansson.h \
	jansson_config.h; do
	ln -sf "/usr/include/$header" include/
done
# Debian 12's musl lacks statx(), and its headers are not valid C23.
PYTHONPATH=$top/tests/boot python3 -B -c \
	'import debian, sys; debian.unpack_unstable(*sys.argv[1:])' "$PWD" musl musl-dev
musl=$(uname -m)-linux-musl
libc=$PWD/usr/lib/$musl
ln -sf "$libc/libc.so" lib/ld-musl
cc="clang-22 --target=$musl -nostdlibinc -isystem $PWD/usr/include/$musl -B$libc"
$cc -D_GNU_SOURCE -fPIC -c -o lib/glibc.o "$top/tests/musl/glibc.c"
for name in sodium nettle inih jansson; do
	cp "/usr/lib/$arch/lib$name.a" lib/
	ar r "lib/lib$name.a" lib/glibc.o
done
# Those libraries are not made to be part of a shared one. The warnings are about musl's macros.
"$top/configure" --disable-server --disable-share --disable-shared --enable-static \
	--enable-werror CC="$cc" CFLAGS='-O1 -Wno-sign-conversion -Wno-sign-compare' \
	CPPFLAGS="-idirafter $PWD/include" \
	LDFLAGS="-L$PWD/lib -L$libc -Wl,--dynamic-linker=$PWD/lib/ld-musl"
make -s -j "$(nproc)"
grep -q ld-musl dht
