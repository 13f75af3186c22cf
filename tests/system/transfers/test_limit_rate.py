# SPDX-License-Identifier: BSD-2-Clause
"""dht fetch --limit-rate and share.upload_rate.

A limit sets a least time, which a busy machine only makes longer. So that is what the cases check.
bench/rollout.py measures how close a rollout comes to it."""
import concurrent.futures
import contextlib
import hashlib
import time
import urllib.request

import lab
import seeded
from machines import MachinesTest, Peer

SIZE = MachinesTest.SIZE
SLACK = 0.8  # an idle limit has saved up a little, and the last chunk is not waited for


class LimitTest(MachinesTest):
    @contextlib.contextmanager
    def takes(self, seconds):
        began = time.monotonic()
        yield
        self.assertGreater(time.monotonic() - began, SLACK * seconds)
        lab.timed("a limited transfer", time.monotonic() - began, 1.2 * seconds + 0.5)

    def small_files(self, **more):
        """Shares 32 files of 32 KiB. Returns the path of their list."""
        files = {f"small{i}": seeded.data(32 << 10) for i in range(32)}
        Peer(self, files=files, **more)
        (self.folder / "list").write_text("".join(
            f"{hashlib.sha256(data).hexdigest()}  {name}\n" for name, data in files.items()))
        return self.folder / "list"


class LimitRate(LimitTest):
    def test_from_a_machine_and_from_a_url(self):
        web, first, second = self.web(lambda r: r.file(self.data)), Peer(self), Peer(self)
        with self.takes(1):
            first.fetch("--limit-rate", "2M", "--from", web.url)
            first.finish()
        with self.takes(0.8):
            second.fetch("--limit-rate", "2.5m", "--wait", "1m")
            second.finish()

    def test_all_files_of_a_list_share_it(self):
        listed = self.small_files()
        with self.takes(1):
            notes = self.ends(self.fetch("--list", listed, "-o", self.folder / "got",
                                         "--limit-rate", "1M"))
        self.assertNotIn("wrong bytes", notes)
        self.assertEqual(len(list((self.folder / "got").glob("small*"))), 32)

    def test_it_does_not_slow_down_those_behind(self):
        """The machines with a limit would need a quarter of an hour."""
        Peer(self, files={"file": self.data})
        *limited, free = (Peer(self) for _ in range(3))
        for one in limited:
            one.fetch("--limit-rate", "2K")
            lab.wait_for(lambda one=one: one.status().get("bytes"), "it is in the line")
        free.fetch()
        free.process.wait(lab.PATIENCE)
        free.finish()

    def test_a_wrong_rate(self):
        for rate in ("fast", "10Mbit", "100", "-1"):
            self.assertIn("--limit-rate", self.ends(self.fetch(self.hash, "--limit-rate", rate), 2))


class UploadRate(LimitTest):
    def test_a_small_rate_without_a_unit_gets_a_warning(self):
        file = self.folder / "share.conf"
        for rate, warns in (("50", True), ("0", False), ("1K", False)):
            file.write_text(f'share: {{ upload_rate = "{rate}"; }};')
            run = lab.dht("share", "--print-config", "--config", file)
            self.assertEqual((run.returncode, "has no unit" in run.stderr), (0, warns), rate)

    def test_all_clients_share_it(self):
        origin = Peer(self, files={"file": self.data}, settings={"upload_rate": "4M"})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def get(start):
            request = urllib.request.Request(f"http://{origin.at}/sha256/{self.hash}",
                                             headers={"Range": f"bytes={start}-"})
            with opener.open(request, timeout=lab.PATIENCE) as answer:
                return answer.read() == self.data[start:]

        with self.takes(1), concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertTrue(all(pool.map(get, (0, SIZE // 2, SIZE // 2))))

    def test_small_files_are_limited_too(self):
        listed = self.small_files(settings={"upload_rate": "1M"})
        with self.takes(1):
            self.ends(self.fetch("--list", listed, "-o", self.folder / "got"))

    def test_it_paces_the_whole_line(self):
        Peer(self, files={"file": self.data}, settings={"upload_rate": "1M"})
        machines = [Peer(self) for _ in range(3)]
        with self.takes(2):
            for one in machines:
                one.fetch()
            for one in machines:
                one.finish()

    def test_a_line_stays_as_it_is_at_a_crawl(self):
        """In the long form, for longer than a member waits for a stalled machine."""
        Peer(self, files={"file": self.data}, settings={"upload_rate": "4K"})
        machines = [Peer(self) for _ in range(3)]
        for one in machines:
            one.fetch()
            lab.wait_for(lambda one=one: one.status().get("rateLimit") == 4096, "it has the limit")
        if lab.STRESS:
            time.sleep(15)
            self.assertEqual([one.status()["number"] for one in machines], [1, 2, 3])


class NotTooSlow(LimitTest):
    """Without a limit, a provider is dropped after 5 s below 100 kB/s."""
    SIZE = 200 << 10

    def test_a_limited_transfer_needs_one_request(self):
        other = seeded.data(self.SIZE)
        free = Peer(self, files={"file": self.data},
                       settings={"metrics": [f"{lab.address()}:8481"]})
        limited = Peer(self, files={"file": other},
                          settings={"upload_rate": "32K", "metrics": [f"{lab.address()}:8481"]})
        with self.takes(6):
            fetches = [self.fetch(self.hash, "-o", self.folder, "--limit-rate", "32K"),
                       self.fetch(hashlib.sha256(other).hexdigest(), "-o", self.folder)]
            for process in fetches:
                self.assertEqual(self.ends(process), "")
        for one in (free, limited):
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with opener.open(f"http://{one.settings['metrics'][0]}/metrics") as answer:
                self.assertIn('requests_total{result="here"} 1\n', answer.read().decode())


lab.main()
