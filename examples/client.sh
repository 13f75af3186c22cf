#!/bin/bash
# SPDX-License-Identifier: BSD-2-Clause
# bash client.sh SERVER announce|lookup|withdraw HASH [PORT], from PROTOCOL.md alone. Needs xxd.
here=$(printf '%04x%032x' "${4:-0}" 0) # PORT, and a zero IP for our source address
case $2 in
lookup) type=10 data=000000000000 ;;    # MAX and CURSOR
announce) type=12 data=00000000$here ;; # TTL 0: the server's default
withdraw) type=13 data=$here ;;
esac
txid=$(xxd -l 8 -p /dev/urandom)
body=$txid$data$(printf '01%02x' $((${#3} / 2)))$3 # a list of one hash
exec 3<>"/dev/udp/$1/8470" || exit

for wait in 0.5 0.75 1.1 1.7 2.5 3.8; do # until it is answered
	printf '%s%04x%s' "$type" $((${#body} / 2)) "$body" | xxd -r -p >&3
	while answer=$(timeout "$wait" dd bs=2048 count=1 <&3 2>/dev/null | xxd -p | tr -d '\n')
		[[ $answer && ${answer:6:16} != "$txid" ]]; do :; done # a reply to another request
	case $answer in
	'') ;;
	19*) body+=0110${answer:22} ;; # CHALLENGE: resend with the option COOKIE
	*) break ;;
	esac
done

case $answer in
11*) # PROVIDERS
	for ((at = 44; at < ${#answer}; at += 44)); do
		ip=$(sed 's/..../&:/g; s/:$//' <<<"${answer:at:32}")
		if [[ $ip == 0000:0000:0000:0000:0000:ffff:* ]]; then
			v4=$((0x${answer:at+24:8}))
			ip=$((v4 >> 24)).$((v4 >> 16 & 255)).$((v4 >> 8 & 255)).$((v4 & 255))
		fi
		echo "$ip $((0x${answer:at+32:4})) $((0x${answer:at+36:8}))"
	done ;;
14*) echo "status $((0x${answer:32:2}))" ;; # DONE
15*) xxd -r -p <<<"${answer:26}" >&2; exit 1 ;; # ERROR
*) echo 'no answer' >&2; exit 1 ;;
esac
