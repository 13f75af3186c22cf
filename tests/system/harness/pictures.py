# SPDX-License-Identifier: BSD-2-Clause
"""Makes the pictures in doc/ anew: dhtd's page, with a cluster of three that has something to do.

    python3 pictures.py        takes two minutes, and needs Chromium and pngquant
    python3 pictures.py 40 DIR the same with 40 servers, into another folder
"""
import hashlib
import math
import pathlib
import random
import subprocess
import sys
import threading
import time

import browser
import fleet
import lab
import raw
import tracker

DOC = lab.TOP / "doc"
PORT = 9470
BUSY_S = 100  # so that the charts have something to show
KEYS = [hashlib.sha256(b"%d" % n).digest() for n in range(5000)]
SHOWN = hashlib.sha256(b"shown").digest()  # three machines have it
# Name, width, height (0: the whole page) and colours.
PICTURES = [("wide-light", 1200, 0, "light"), ("wide-dark", 1200, 0, "dark"),
            ("phone-light", 360, 800, "light"), ("phone-dark", 360, 800, "dark")]


def requests(rng):
    """What clients ask for: mostly who has a hash, and now and then something wrong."""
    while True:
        key = KEYS[int(rng.betavariate(1, 9) * len(KEYS))]
        provider = f"192.0.2.{rng.randrange(1, 255)}"
        yield rng.choices([
            raw.lookup(raw.txid(), [key]), raw.get(key),
            raw.announce(raw.txid(), [key], provider, 8480, rng.randrange(600, 1800)),
            raw.withdraw(raw.txid(), [key], provider, 8480), raw.ping(raw.txid()),
            raw.get(key)[:-1]], [60, 15, 18, 3, 3, 0.2])[0]


def keep_busy(server, seed, stop):
    rng = random.Random(seed)
    began = time.monotonic()
    with lab.Client(server.address) as client:
        for request in requests(rng):
            if stop.is_set():
                return
            client.send(request)
            client.receive(0.05)
            wave = math.sin((time.monotonic() - began) / 9 + seed) + rng.random()
            time.sleep(rng.expovariate(130 + 50 * wave))


def keep_tracking(server, seed, stop):
    """BitTorrent clients: a few torrents are large, and most are small."""
    rng = random.Random(seed)
    with tracker.Tracker(server.address, "127.200.0.1") as client:
        while not stop.wait(rng.expovariate(10)):
            torrents = [KEYS[int(len(KEYS) ** rng.random()) - 1][:20] for _ in range(8)]
            client.announce_all(
                tracker.announce_body(torrent, rng.randrange(1024, 65536), want=0,
                                      left=int(rng.random() < 0.3),
                                      ip=0xc6120000 + rng.randrange(1 << 17))
                for torrent in torrents)
            client.scrape(torrents[0])


def take(window, url, key, folder):
    time.sleep(BUSY_S)
    window.look(1200, 1000)
    window.open(url)
    time.sleep(7)  # for the rates in its tables
    for name, width, height, scheme in PICTURES:
        if name == "phone-dark":
            window.run("location.hash = arguments[0]", key.hex())
            time.sleep(1)
        height = height or window.run("return document.body.offsetHeight")
        window.look(width, height, scheme)
        time.sleep(1)
        small = subprocess.run(["pngquant", "--strip", "--speed=1", "64", "-"], check=True,
                               input=window.picture(), stdout=subprocess.PIPE).stdout
        (folder / f"page-{name}.png").write_bytes(small)
        print(f"page-{name}.png: {len(small)} bytes")


def main(count=3, folder=DOC):
    cluster = fleet.Fleet(0, {"cluster": {"name": "mirrors"}, "tracker": {"enabled": True}})
    stop = threading.Event()
    try:
        for i in range(int(count)):
            at = lab.address()
            cluster.add({"listen": {"address": at}, "metrics": {"listen": f"{at}:{PORT}"},
                         "cluster": {"zone": f"rack {'abc'[i % 3]}"}})
        cluster.wait_members(int(count))
        for seed, server in enumerate(cluster.servers[:3]):
            with lab.Client(server.address) as client:
                client.ask(raw.announce(raw.txid(), [SHOWN], f"192.0.2.{seed + 31}", 8480, 1800))
            for work in keep_busy, keep_tracking:
                threading.Thread(target=work, args=(server, seed, stop), daemon=True).start()
        window = browser.Browser()
        try:
            take(window, f"http://{cluster.servers[0].address}:{PORT}/", SHOWN,
                 pathlib.Path(folder))
        finally:
            window.end()
    finally:
        stop.set()
        cluster.end()


if __name__ == "__main__":
    main(*sys.argv[1:])
