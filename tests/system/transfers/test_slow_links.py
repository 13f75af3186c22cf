# SPDX-License-Identifier: BSD-2-Clause
"""What a fetch costs on a slow or a long link, and while it waits. bench/rollout_edge.py measures
the same on shaped links."""
import threading
import time

import lab
import provider
import seeded
from file_lists import SMALL, SourcesTest, fill


class CutOnce(provider.Provider):
    """Whichever provider is asked first breaks off in the middle, after sending `start_data`."""

    def answer(self, handler, start):
        self.starts.append(start)
        if len(self.starts) > 1:
            super().answer(handler, start)
            return
        self.begin(handler, 0, self.length)
        handler.wfile.write(self.start_data)
        handler.close_connection = True


class SmallFiles(SourcesTest):
    def starts_after_cut(self, is_right):
        data, starts = seeded.data(SMALL), []
        for _ in range(2):
            one = self.offer(CutOnce, data)
            one.starts, one.start_data = starts, (data if is_right else data[1:])[:SMALL // 2]
        self.assertNotIn("wrong bytes", self.fetch(self.listed(data)).stderr)
        self.assertTrue((self.target / "file").read_bytes() == data)
        return starts

    def test_the_next_provider_sends_only_the_rest(self):
        self.assertEqual(self.starts_after_cut(True), [0, SMALL // 2])

    def test_it_is_not_blamed_for_a_wrong_start(self):
        self.assertEqual(self.starts_after_cut(False), [0, SMALL // 2, 0])

    def test_they_are_requested_without_a_proof_from_a_far_provider(self):
        class Far(provider.Provider):
            def prove(self, handler):
                asked.wait(lab.PATIENCE)

            def answer(self, handler, start):
                asked.set()
                super().answer(handler, start)

        asked = threading.Event()
        self.addCleanup(asked.set)
        self.gets(self.offer(Far, seeded.data(SMALL)).data, True)


class SlowLink(SourcesTest):
    @lab.stress
    def test_the_second_of_equally_slow_providers_is_kept(self):
        class Slow(provider.Provider):
            def answer(self, handler, start):
                self.begin(handler, start, SMALL)
                for at in range(start, SMALL, 2000):
                    handler.send(at, min(at + 2000, SMALL))
                    time.sleep(0.1)

        for is_listed in (False, True):
            data = seeded.data(SMALL)
            providers = [self.offer(Slow, data) for _ in range(4)]
            self.gets(data, is_listed)
            self.assertEqual(sum(len(one.gets()) for one in providers), 2)


class LostFiles(SourcesTest):
    COUNT = 3000

    def setUp(self):
        """The provider has the list, but not its files."""
        super().setUp()
        self.files = {f"data/{i:04}": seeded.data(20) for i in range(self.COUNT)}
        fill(self.source, self.files)
        self.name = self.index()
        self.away = (self.source / "data").rename(self.folder / "away")
        self.share()

    def test_the_head_of_the_line_is_not_asked_for_each(self):
        self.fetch(self.name, status=7)
        beside_list = self.metric("sent_bytes_total") - (self.source / "SHA256SUMS").stat().st_size
        self.assertLess(beside_list, 100 * self.COUNT)

    def test_only_a_sample_is_retried_until_the_files_are_back(self):
        class Empty(provider.Provider):
            def prove(self, handler):
                handler.head(404, 0)

            def answer(self, handler, start):
                handler.reply(404)

        # One that is announced in vain ends each wait at once. The samples begin at 0 and 64.
        first, second, last = (self.offer(Empty, self.files[f"data/{i:04}"])
                               for i in (40, 70, self.COUNT - 1))
        fetch = self.start("--list", self.name, "--wait", "1h")
        lab.wait_for(lambda: len(second.gets()) == 2, "the second sample is tried")
        self.assertEqual((len(first.gets()), len(last.gets())), (2, 1))
        self.away.rename(self.source / "data")
        self.assertEqual(fetch.wait(lab.PATIENCE), 0)
        self.is_copied()


if __name__ == "__main__":
    lab.main()
