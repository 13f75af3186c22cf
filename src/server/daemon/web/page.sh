#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
# page.sh page.html: writes the page as C, with a Content-Security-Policy that allows its own style
# and script, and no others. Their tags have no attributes, and stand on lines of their own.
set -eu

# What is between the tags, as browsers see it.
inner() {
	sed -n "/^<$2>\$/,/^<\\/$2>\$/{ s/^<$2>\$//; /^<\\/$2>\$/d; p; }" "$1"
}

# Three hexadecimal digits of the hash are two letters of base64, and the last letter is '='.
hash() {
	inner "$1" "$2" | sha256sum | awk '{
		letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
		letters = letters "0123456789+/"
		digits = substr($1, 1, 64) "00"
		for (i = 1; i < 66; i += 3) {
			n = 0
			for (k = i; k < i + 3; k++)
				n = n * 16 + index("0123456789abcdef", substr(digits, k, 1)) - 1
			text = text substr(letters, int(n / 64) + 1, 1)
			text = text substr(letters, n % 64 + 1, 1)
		}
		print "sha256-" substr(text, 1, 43) "="
	}'
}

style=$(hash "$1" style) script=$(hash "$1" script)
cat <<END
#include "daemon/web/page.h"

const char web_page_policy[] =
	"default-src 'none'; connect-src 'self'; img-src data:; style-src '$style'; "
	"script-src '$script'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
const char web_page[] =
END
sed 's/[\\"?]/\\&/g; s/.*/"&\\n"/' "$1"
echo ';'
echo 'const size_t web_page_length = sizeof(web_page) - 1;'
