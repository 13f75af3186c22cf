# SPDX-License-Identifier: BSD-2-Clause
"""The records that a server has acknowledged outlive it, as far as storage.mode promises.

DHT_KILLS sets how often it is killed in mode "sync" (4, under stress 15); in mode "batch" it is
a tenth of that, but at least 2 (under stress 4).
"""
import re
import socket
import statistics
import sys
import time
import unittest

import faulty
import kept
import lab
import raw

KILLS = lab.size(4, 15, "DHT_KILLS")
RATE = lab.size(5000 if lab.TIMING else 1000, 5000)
TTL = 90 if KILLS > 15 else 3600  # seconds: a long run needs the room
LOOK_BACK = 60  # the test does not look for older records
MANY = lab.size(200000 if lab.TIMING else 20000, 200000)
FITS_NOT = lab.size(60000, 150000)


class Killed(unittest.TestCase):
    def setUp(self):
        self.rng = lab.rng()

    def place(self, *arguments, **more):
        place = kept.Kept(*arguments, **more)
        self.addCleanup(place.end)
        return place

    def one_life(self, place, load, seconds):
        """Puts a server under load for so long, kills it meanwhile and starts it again. Returns
        when it was killed."""
        load.run(seconds)
        load.announce()
        when = time.monotonic()  # before the kill: this test may wake long after it
        place.kill()
        load.drain()
        place.start()
        load.drain()
        return when

    def test_sync_loses_nothing(self):
        place = self.place("sync")
        place.start()
        load = kept.Load(place.address, RATE, TTL)
        self.addCleanup(load.close)
        lost, looked, started = 0, 0, time.monotonic()
        for _ in range(KILLS):
            began = time.monotonic()
            when = self.one_life(place, load, self.rng.uniform(0.05, 0.6) if load.sent else 1)
            since = when - LOOK_BACK if self.rng.random() < 0.1 else began - 1
            missing, count = load.missing(since)
            lost, looked = lost + len(missing), looked + count
        print(f"mode sync, {KILLS} kills in {time.monotonic() - started:.0f} s: {len(load.sent)} "
              f"announced, {len(load.acked)} acknowledged, {len(load.refused)} refused; {looked} "
              f"looked for, {lost} lost", file=sys.stderr)
        self.assertEqual(lost, 0)
        self.assertEqual(list(place.path.glob("*aside*")), [])
        self.assertGreater(looked, 0)
        if lab.TIMING:
            self.assertGreater(len(load.acked), len(load.sent) / 3)

    def test_an_interval_that_becomes_shorter(self):
        place = self.place("batch", "1h")
        place.start()
        lab.wait_for(lambda: place.status()["storage"]["fileBytes"], "the first write")
        keys = [lab.fresh_hash() for _ in range(20)]
        with lab.Client(place.address) as client:
            self.assertEqual(kept.announce(client, keys), 0)
        place.settings["storage"]["interval"] = "100ms"
        place.server.conf.write_text(lab.config_text(place.settings))
        run = lab.dhtctl("-s", place.server.folder / "control", "reload")
        self.assertEqual(run.returncode, 0, run.stderr)
        place.server.wait_written(0.1)
        place.kill()
        place.start()
        with lab.Client(place.address) as client:
            self.assertEqual(kept.found_of(client, keys), set(keys))

    def test_batch_loses_an_interval(self):
        interval, ages, counts = 0.5, [], []
        kills = max(4 if lab.STRESS or lab.TIMING else 2, KILLS // 10)
        place = self.place("batch", f"{interval * 1000:.0f}ms")
        place.start()
        load = kept.Load(place.address, RATE, TTL)
        self.addCleanup(load.close)
        for _ in range(kills):
            load.run(0.1)
            sure = set(load.acked)
            place.server.wait_written(interval)
            when = self.one_life(place, load, self.rng.uniform(interval, 3 * interval))
            missing, _ = load.missing(when - LOOK_BACK)
            self.assertEqual(sure & set(missing), set(), "they were an interval old")
            oldest = min((load.acked[n] for n in missing), default=when)
            # A server that stood still before the kill could not write in that time.
            ages.append(max(0, min(when, max(load.acked.values(), default=when)) - oldest))
            counts.append(len(missing))
            for n in missing:  # they are gone for good
                del load.acked[n]
        print(f"mode batch, interval {interval} s, {kills} kills: the oldest that was lost was "
              f"p50 {statistics.median(ages):.3f} s, max {max(ages):.3f} s old; p50 "
              f"{statistics.median(counts):.0f}, max {max(counts)} lost", file=sys.stderr)
        # Once the disk may have been slow.
        lab.timed("the oldest record that a kill loses", sorted(ages)[-2], 2 * interval)


class Told(unittest.TestCase):
    """The server reports as many records read back as there are."""

    def test_read_back(self):
        place = kept.Kept("batch", "50ms")
        self.addCleanup(place.end)
        place.start()
        keys = [lab.fresh_hash() for _ in range(20)]
        for ttl in (100, 200, 300):
            with lab.Client(place.address) as client:
                self.assertEqual(kept.announce(client, keys, ttl), 0)
            place.server.wait_written(0.05)  # so that they are in a batch of their own
        place.server.stop()
        place.start()
        place.server.wait_line(r"storage: 20 records read back")
        status = place.status()
        self.assertEqual((status["records"], status["storage"]["readBack"]), (20, 20))

    def test_more_than_fits(self):
        """When more is stored than records.max_memory allows, the old file is set aside
        unchanged."""
        place = kept.Kept("batch", "50ms")
        self.addCleanup(place.end)
        place.start()
        with lab.Client(place.address) as client:
            for _ in range(FITS_NOT // 50):
                self.assertEqual(kept.announce(client, [lab.fresh_hash() for _ in range(50)]), 0)
        place.server.wait_written(0.05)  # a stop has little time to write
        place.server.stop()
        place.settings["records"] = {"max_memory": "1M"}
        why = "it has more than records.max_memory allows, and only a part was read back"
        place.start()
        place.server.wait_line(f"{why}; renamed to state.aside-1")
        status = place.status()
        self.assertEqual(status["storage"]["setAside"], f"state.aside-1: {why}")
        self.assertTrue(20000 < status["records"] < FITS_NOT, status["records"])
        self.assertLess(status["memoryBytes"], 6 << 20)
        place.server.wait_written(0.05)
        place.server.stop()
        del place.settings["records"]
        place.start()
        self.assertEqual(place.status()["records"], status["records"])
        place.server.stop()
        self.assertEqual([p.name for p in place.path.glob("*aside*")], ["state.aside-1"])
        (place.path / "state.aside-1").rename(place.path / "state")
        place.start()
        self.assertEqual(place.status()["records"], FITS_NOT)


class Lifetimes(unittest.TestCase):
    """A record's life goes on while its server or machine is off."""

    TTLS = (3, 60, 600)

    def place(self, mode, kind=kept.Kept):
        place = kind(mode, "200ms")
        self.addCleanup(place.end)
        place.start()
        return place

    @staticmethod
    def ends(place, keys):
        """The seconds that each record still has to live; None: it is not there."""
        with lab.Client(place.address) as client:
            transaction = raw.txid()
            answer = client.ask(raw.lookup(transaction, keys))
            return [section.providers[0].ttl if section.providers else None
                    for section in raw.sections_of(answer, transaction)]

    def fill(self, place):
        """Announces a record for each TTL, and one more that it withdraws. Returns the keys, and
        when that was done."""
        keys = [lab.fresh_hash() for _ in range(len(self.TTLS) + 1)]
        self.began = time.monotonic()
        with lab.Client(place.address) as client:
            for key, ttl in zip(keys, self.TTLS + (600,)):
                self.assertEqual(kept.store(client, [key], ttl), 0)
        self.withdraw(place, keys[-1])
        return keys, time.monotonic()

    def withdraw(self, place, key):
        with lab.Client(place.address) as client:
            transaction = raw.txid()
            answer = client.ask(raw.withdraw(transaction, [key], kept.PROVIDER, kept.PORT))
            self.assertEqual(raw.done_of(answer, transaction)[1], [0])

    def right(self, place, keys, since, more=0):
        """Checks that all is as if the server had run all the time, and `more` seconds longer."""
        least = time.monotonic() - since + more
        found = self.ends(place, keys)
        most = time.monotonic() - self.began + more
        self.assertIsNone(found[-1], "it was withdrawn")
        for ttl, left in zip(self.TTLS, found):
            if least > ttl + 0.3:  # the table's tick, and what a start takes off
                self.assertIsNone(left)
            elif most < ttl - 1:
                self.assertTrue(ttl - most - 1.1 <= left <= ttl - least + 1.1, (ttl, left, most))

    def test_over_a_stop(self):
        for mode in ("batch", "sync"):
            place = self.place(mode)
            keys, since = self.fill(place)
            self.assertEqual(place.server.stop()[0], 0)
            time.sleep(1.2)  # so that the lives go on while it is off
            place.start()
            self.right(place, keys, since)
            place.server.stop()
            time.sleep(max(0, since + self.TTLS[0] + 0.4 - time.monotonic()))
            place.start()
            self.right(place, keys, since)

    def test_over_a_boot(self):
        """After a boot only the wall clock says how much time has passed, and it may have been
        set."""
        faulty.skip_unless_possible()
        place = self.place("sync", faulty.Faulty)
        keys, since = self.fill(place)
        for ahead in (0, 1, 30, 100):
            place.kill()
            place.boot_anew(ahead * 1000)
            place.start()
            self.right(place, keys, since, ahead)
        self.assertEqual(list(place.path.glob("*aside*")), [])

    def test_a_boot_without_the_time(self):
        """A machine may learn the time only a while after its boot. Then the records come back, but
        not those that were withdrawn meanwhile."""
        faulty.skip_unless_possible()
        place = self.place("batch", faulty.Faulty)
        more = lab.fresh_hash()
        with lab.Client(place.address) as client:
            self.assertEqual(kept.announce(client, [more]), 0)
        keys, since = self.fill(place)
        place.server.stop()
        taken = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(taken.close)
        taken.bind((place.address, 8471))  # in no cluster it need not remember each withdrawal
        for _ in range(2):  # a stop meanwhile changes nothing
            place.kill()
            place.boot_anew(-3600 * 1000)
            place.start()
            place.wait_fault("the file is newer than the system clock")
            self.assertEqual(self.ends(place, keys), [None] * len(keys))
            place.server.stop()
            place.start()
        self.withdraw(place, more)
        place.control.wall_ms = 0
        place.wait_mended()
        self.right(place, keys, since)
        self.assertEqual(self.ends(place, [more]), [None])
        self.assertEqual(list(place.path.glob("*aside*")), [])

    def test_a_clock_that_stays_behind(self):
        faulty.skip_unless_possible()
        place = self.place("batch", faulty.Faulty)
        keys, _ = self.fill(place)
        place.server.stop()
        place.boot_anew(-3600 * 1000)
        began = time.monotonic()
        place.start()
        place.wait_fault("the file is newer than the system clock")
        place.control.boot_ms, opened = 100 * 1000, place.calls(faulty.OPEN)
        lab.wait_for(lambda: place.calls(faulty.OPEN) > opened, "it tries again")
        place.server.wait_written(0)
        fault = place.fault()
        if time.monotonic() - began < 20:  # it waits for two minutes
            self.assertIn("the file is newer than the system clock", fault)
        place.control.boot_ms = 121 * 1000
        place.server.wait_line("the file is newer than the system clock; renamed to state.aside-1")
        place.wait_mended()
        self.assertEqual(self.ends(place, keys), [None] * len(keys))

    def test_a_clock_that_is_set(self):
        """Setting the wall clock has no effect, neither while the server runs nor when it starts
        again in the same boot."""
        faulty.skip_unless_possible()
        place = self.place("sync", faulty.Faulty)
        keys, since = self.fill(place)
        for ahead in (3600, -3600, 86400 * 400, 0, -86400 * 2, 0):
            place.control.wall_ms = ahead * 1000
            self.right(place, keys, since)
            place.kill()
            place.start()
            self.right(place, keys, since)
        self.assertEqual(list(place.path.glob("*aside*")), [])

    def test_a_boot_that_only_systemd_names(self):
        """Under dht.service the kernel's boot id is hidden, and systemd passes it on."""
        faulty.skip_unless_possible()
        place = self.place("sync", faulty.Faulty)
        place.boot_anew()
        place.start()
        keys, since = self.fill(place)
        for ahead in (-60, 3600):
            place.control.wall_ms = ahead * 1000
            place.kill()
            place.start()
            self.right(place, keys, since)
            with lab.Client(place.address) as client:  # this also writes the clocks to the disk
                self.assertEqual(kept.store(client, [lab.fresh_hash()]), 0)
        self.assertEqual(list(place.path.glob("*aside*")), [])
        place.boot_anew()
        place.kill()
        place.start()
        place.server.wait_line("the file is newer than the system clock")

    def test_a_stop_of_many(self):
        """A stop takes no longer than usual, however much there is to write."""
        place = self.place("batch")
        with lab.Client(place.address) as client:
            requests = (raw.announce(raw.txid(), [lab.fresh_hash() for _ in range(25)],
                                     kept.PROVIDER, kept.PORT, 600) for _ in range(MANY // 25))
            for _ in client.ask_all(requests):
                pass
        status, seconds = place.server.stop()
        self.assertEqual(status, 0)
        in_time = not re.search("this stop loses|still under way", place.server.log())
        started = time.monotonic()
        place.start()
        back = place.status()["records"]
        print(f"{MANY} records: stopped in {seconds:.2f} s, {back} were there again after "
              f"{time.monotonic() - started:.2f} s", file=sys.stderr)
        lab.timed(f"a stop with {MANY} records", seconds, 5)
        if in_time or lab.TIMING:  # a stop that a slow disk cuts short says so
            self.assertEqual(back, MANY)


if __name__ == "__main__":
    lab.main(timed_cases=["Killed", "Lifetimes.test_a_stop_of_many"])
