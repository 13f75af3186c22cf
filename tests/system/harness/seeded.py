# SPDX-License-Identifier: BSD-2-Clause
"""The only source of random values for the system tests. The same DHT_TEST_SEED repeats them.

lab.main() reseeds the stream for each case, so a case draws the same values when it runs alone."""
import os
import random

SEED = int(os.environ.get("DHT_TEST_SEED") or "1", 0)

# For choice(), sample() and the like. Another thread needs its own generator: see fork().
stream = random.Random(SEED)


def begin(name):
    """Reseeds the stream from the seed and this name."""
    stream.seed(f"{SEED} {name}")


def fork():
    """A new generator, seeded from the stream."""
    return random.Random(stream.getrandbits(64))


def data(size):
    """Returns `size` random bytes."""
    return stream.randbytes(size)
