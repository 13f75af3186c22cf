# SPDX-License-Identifier: BSD-2-Clause
"""python3 client.py SERVER announce|lookup|withdraw HASH [PORT], from PROTOCOL.md alone."""
import ipaddress
import os
import socket
import struct
import sys

server, command, key, port = (sys.argv + ["0"])[1:5]
here = struct.pack(">H16x", int(port))  # PORT, and a zero IP for our source address
kind, data = {"lookup": (16, bytes(6)),  # MAX and CURSOR
              "announce": (18, bytes(4) + here),  # TTL 0: the server's default
              "withdraw": (19, here)}[command]
data += bytes([1, len(key) // 2]) + bytes.fromhex(key)  # a list of one hash
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.connect((server, 8470))


def ask(kind, data):
    """Sends a request until it is answered."""
    txid, cookie = os.urandom(8), b""
    for wait in (0.5, 0.75, 1.1, 1.7, 2.5, 3.8):
        udp.send(struct.pack(">BH", kind, len(txid + data + cookie)) + txid + data + cookie)
        udp.settimeout(wait)
        try:
            while (answer := udp.recv(2048))[3:11] != txid:
                pass  # a reply to another request
        except socket.timeout:
            continue
        if answer[0] != 25:
            return answer
        cookie = b"\1\x10" + answer[11:]  # CHALLENGE: resend with the option COOKIE
    sys.exit("no answer")


answer = ask(kind, data)
if answer[0] == 21:  # ERROR
    sys.exit(answer[13:].decode())
if answer[0] == 20:  # DONE
    print("status", answer[16])
if answer[0] == 17:  # PROVIDERS
    for ip, port, ttl in struct.iter_unpack(">16sHI", answer[22:]):
        print(ipaddress.IPv6Address(ip).ipv4_mapped or ipaddress.IPv6Address(ip), port, ttl)
