# SPDX-License-Identifier: BSD-2-Clause
"""One turn of a row of interfaces.py, through the module dht or through redis-py.

    calls.py dht|valkey SERVER SERVERS MODE EACH PROVIDERS SECONDS <HASHES

The arguments and the output are those of calls.c. MODE is "import", or "blocking" or "asyncio"
followed by "-get", "-put" or "-tasks".
"""
import sys
import time

HASH_BYTES = 32
HASHES_MAX = 20_000


def dht_calls(server, is_async, writes):
    """Returns a function for one hash, and a function for many."""
    import dht
    client = (dht.AsyncClient if is_async else dht.Client)(server)

    def put(hashes):
        return client.put(hashes, ip="10.0.0.1", port=8000)

    return (put, put) if writes else (client.get, client.get_many)


def valkey_calls(server, is_async, writes):
    import redis.asyncio
    assert redis.utils.HIREDIS_AVAILABLE
    client = (redis.asyncio if is_async else redis).Redis(host=server)
    provider = {"10.0.0.1:8000": ""}

    def one(key, to=client):
        return to.hsetex(key, mapping=provider, ex=1800) if writes else to.hkeys(key)

    def many(keys):
        pipeline = client.pipeline(transaction=False)
        for key in keys:
            one(key, pipeline)
        return pipeline.execute()

    return one, many


def time_import(side):
    start, cpu = time.monotonic(), time.process_time()
    __import__("dht" if side == "dht" else "redis")
    print(1, time.monotonic() - start, time.process_time() - cpu)


def time_calls(side, server, mode, each, providers, seconds):
    # These are not at the top, where they would make time_import() too fast.
    import asyncio
    import itertools

    style, verb = mode.split("-")
    is_async = style == "asyncio"
    one, many = (dht_calls if side == "dht" else valkey_calls)(server, is_async, verb == "put")
    data = sys.stdin.buffer.read(HASHES_MAX * HASH_BYTES)
    hashes = [data[at:at + HASH_BYTES] for at in range(0, len(data), HASH_BYTES)]
    batches = itertools.cycle([hashes[at:at + each] for at in range(0, len(hashes), each)])

    async def call():
        batch = next(batches)
        result = (asyncio.gather(*map(one, batch)) if verb == "tasks" else
                  one(batch[0]) if each == 1 else many(batch))
        if is_async:
            result = await result
        assert verb == "put" or len(result) == (providers if each == 1 else each)

    async def turn():
        await call()  # connects
        start, cpu, count = time.monotonic(), time.process_time(), 0
        while count == 0 or time.monotonic() < start + seconds:
            await call()
            count += each
        # The last number is how many more the servers have answered.
        print(count, time.monotonic() - start, time.process_time() - cpu, each)

    asyncio.run(turn())


def main():
    side, server, _, mode, each, providers, seconds = sys.argv[1:]
    if mode == "import":
        time_import(side)
    else:
        time_calls(side, server, mode, int(each), int(providers), float(seconds))


if __name__ == "__main__":
    main()
