# SPDX-License-Identifier: BSD-2-Clause
"""Loads the tree's Python module, with this build's libdht."""
import ctypes
import re
import sys

import lab

LIBRARY = lab.LINKED / "libdht.so.0"
WHERE = {"ip": "192.0.2.1", "port": 80}
PATIENT = {"tries": 30}

if re.search(rb"__[at]san_", LIBRARY.read_bytes()):
    print("SKIP: Python cannot load a library that was built with a sanitizer")
    sys.exit(77)
ctypes.CDLL(str(LIBRARY))  # the module then finds this one by its name
sys.path.insert(0, str(lab.TOP / "python"))
dht = __import__("dht")


def hashes(count):
    rng = lab.rng()
    return [rng.randbytes(32) for _ in range(count)]
