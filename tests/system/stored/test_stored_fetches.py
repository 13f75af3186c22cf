# SPDX-License-Identifier: BSD-2-Clause
"""The lists that each release has written are read, and its interrupted fetches go on where they
have stopped: see README.md."""
import lab
import provider
import samples
from channels import contents
from file_lists import ReleaseTest, sha
from updating import mode

REST = len(samples.PARTIAL) - samples.ARRIVED


class Fetches(ReleaseTest):
    def setUp(self):
        self.server = self.other_server()  # it knows no provider of an earlier case
        super().setUp()

    @samples.each("list")
    def test_list(self, sample):
        text = (sample.unpack(self.source) / "SHA256SUMS").read_bytes()
        self.share()
        self.is_shared(self.source)
        self.fetch(sha(text))
        self.assertEqual(contents(self.target), {**samples.LISTED, "SHA256SUMS": text})
        self.assertEqual((mode(self.target / "run"), mode(self.target / "no bytes")),
                         (0o755, 0o644))
        self.assertEqual(self.index(), sha(text), "the folder keeps its hash")

    @samples.each("list-closed", since=(1, 5))
    def test_list_from_a_closed_folder(self, sample):
        """The provider's copy is public, so only the list says that the target must be closed."""
        text = (sample.unpack(self.source) / "SHA256SUMS").read_bytes()
        self.share()
        self.is_shared(self.source)
        self.fetch(sha(text))
        self.assertEqual(contents(self.target), {**samples.LISTED, "SHA256SUMS": text})
        self.assertEqual(mode(self.target), 0o700)

    def has_sent_the_rest(self, source):
        self.assertEqual(source.gets(), [samples.ARRIVED])
        lab.wait_for(lambda: source.sent == REST, "the provider has counted its bytes")

    @samples.each("fetch")
    def test_fetch(self, sample):
        self.target.mkdir()
        folder, self.target = sample.unpack(self.target), self.target / "file"
        source = self.offer(provider.Provider, samples.PARTIAL)
        run = lab.dht(*self.words(source.hash))
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertTrue(contents(folder) == {"file": samples.PARTIAL}, sorted(contents(folder)))
        self.has_sent_the_rest(source)

    def finish_update(self, sample):
        """Nobody offers the files that had arrived whole, so they cannot be downloaded again."""
        listed = sample.unpack(self.folder) / "list"
        self.fetch(listed, "--delete")
        found = contents(self.target)
        self.assertTrue(found == {**samples.AFTER, "SHA256SUMS": listed.read_bytes()},
                        sorted(found))
        keys = 0o700 if sample.version >= (0, 4) else 0o755  # 0.3.0 lists nothing as private
        self.assertEqual([mode(self.target / name) for name in ("keys", "keys/key", "opened")],
                         [keys, 0o644, 0o755])

    @samples.each("update")
    def test_update(self, sample):
        source = self.offer(provider.Provider, samples.PARTIAL)
        self.finish_update(sample)
        self.has_sent_the_rest(source)

    @samples.each("switch")
    def test_switch(self, sample):
        self.finish_update(sample)


lab.main()
