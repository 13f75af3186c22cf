# SPDX-License-Identifier: BSD-2-Clause
"""A server keeps nothing on its disk for a while, and then keeps its records again."""
import pathlib
import subprocess
import tempfile

import faulty
import fleet
import lab
import raw
import troubles

KEPT, GONE = b"kept", b"gone"


class Off(lab.LabTest):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="dht-state-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def start(self, mode, **more):
        return self.other_server({"storage": {"path": str(self.folder), "mode": mode}}, **more)

    def ask(self, server, request):
        with lab.Client(server.address) as client:
            return client.ask(request)

    def announce(self, server, *keys):
        transaction = raw.txid()
        answer = self.ask(server, raw.announce(transaction, list(keys), "192.0.2.7", ttl=900))
        self.assertEqual(answer[0], raw.DONE)

    def test_what_was_withdrawn_meanwhile_does_not_come_back(self):
        server = self.start("batch")
        self.announce(server, KEPT, GONE)
        server.stop()
        server = self.start("off")
        server.wait_line(r"/state is out of date from now on: nothing is written while "
                         r'storage\.mode is "off"; renamed to state\.aside-1')
        self.assertTrue(troubles.export_warns(server))
        self.announce(server, GONE)
        answer = self.ask(server, raw.withdraw(raw.txid(), [GONE], "192.0.2.7"))
        self.assertEqual(answer[0], raw.DONE)
        server.stop()
        server = self.start("batch")
        self.assertEqual(fleet.status(server)["records"], 0)
        self.announce(server, KEPT)
        server.stop()
        self.assertEqual(fleet.status(self.start("sync"))["records"], 1)

    def test_a_mistake_is_put_right(self):
        server = self.start("batch")
        self.announce(server, KEPT)
        server.stop()
        self.start("off").stop()
        (self.folder / "state.aside-1").rename(self.folder / "state")
        self.assertEqual(fleet.status(self.start("batch"))["records"], 1)

    def test_what_another_one_uses_stays(self):
        server = self.start("batch")
        self.announce(server, KEPT)
        self.start("off")
        self.assertTrue((self.folder / "state").exists())
        server.stop()
        self.assertEqual(fleet.status(self.start("batch"))["records"], 1)

    def test_it_is_said_before(self):
        """A reload, its dry run and dhtd --check warn of it."""
        server = self.start("batch")
        server.settings["storage"]["mode"] = "off"
        server.conf.write_text(lab.config_text(server.settings))
        warning = "storage.mode: the next start sets aside the records that are stored here"
        for arguments in (("reload", "--dry-run"), ("reload",)):
            self.assertIn(warning, fleet.ctl(server, *arguments)["warnings"][0])
        server.stop()
        run = subprocess.run([lab.DHTD, "--check", "-c", server.conf], stderr=subprocess.PIPE,
                             text=True, timeout=lab.PATIENCE)
        self.assertEqual(run.returncode, 8)
        self.assertIn(f"storage: the next start sets {self.folder}/state aside", run.stderr)
        server = self.start("off")
        server.settings["storage"]["mode"] = "batch"
        server.conf.write_text(lab.config_text(server.settings))
        self.assertIn("storage.mode: the next start begins without the present records",
                      fleet.ctl(server, "reload", "--dry-run")["warnings"][0])

    def test_who_the_members_are_is_kept(self):
        """Servers that dhtctl add-peer has joined find each other after a restart of one, and of
        all."""
        settings = []
        for name in "ab":
            (self.folder / name).mkdir()
            settings.append(lab.merged(fleet.BRISK, {
                "listen": {"address": lab.address()},
                "storage": {"path": str(self.folder / name), "mode": "off"}}))

        def joined(*servers):
            for s in servers:
                lab.wait_for(lambda s=s: fleet.status(s)["members"] == 2, "they are joined")
        a, b = (self.other_server(s) for s in settings)
        fleet.ctl(a, "add-peer", b.address)
        joined(a, b)
        for members in (self.folder / name / "members" for name in "ab"):
            lab.wait_for(members.exists, "it is written")
        a.stop()
        a = self.other_server(settings[0])
        self.assertEqual(fleet.status(a)["known"], 2)
        joined(a, b)
        a.kill()
        b.kill()
        joined(*(self.other_server(s) for s in settings))

    def test_a_folder_that_cannot_be_written_to(self):
        """Without storage that is no fault."""
        for path in ("/proc", "/sys", "/dev/null/none", str(self.folder / "none")):
            server = self.other_server({"storage": {"path": path, "mode": "off"}})
            status = fleet.status(server)
            self.assertEqual((status["health"], status["reasons"], status["notes"]),
                             ("healthy", [], []))
            self.assertNotIn("storage", server.log())
            server.stop()

    def test_a_disk_that_hangs(self):
        """It may be why storage is off. It delays a start by some seconds, and a stop hardly."""
        faulty.skip_unless_possible()
        place = faulty.Faulty("off")
        self.addCleanup(place.end)
        place.fail(faulty.OPEN, delay_ms=faulty.HANGS)
        with lab.within("a start", 10):
            place.start()
        self.assertEqual(place.hits(faulty.OPEN), 1)
        self.assertEqual(fleet.status(place.server)["health"], "healthy")
        self.assertIn("this server starts without the list of members", place.server.log())
        with lab.within("a stop", 5):
            self.assertEqual(place.server.stop()[0], 0)


if __name__ == "__main__":
    lab.main(timed_cases=["Off.test_a_disk_that_hangs"])
