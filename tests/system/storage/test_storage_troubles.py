# SPDX-License-Identifier: BSD-2-Clause
"""The storage folder or its file is missing, deleted or replaced while a server runs."""
import json
import os
import pathlib
import shutil
import tempfile

import lab
import troubles


class Folder(troubles.Trouble):
    def test_missing_at_first(self):
        place = self.place()
        place.path.rmdir()
        place.start()
        place.wait_fault("No such file")
        place.server.wait_line(r"storage: .*No such file")
        self.serves(place)
        place.path.mkdir()
        self.is_well(place)

    def test_an_export_says_that_the_file_is_not_loaded(self):
        place = self.with_records(mode="batch")
        away = place.path.rename(place.path.with_name("away"))
        export = ("-s", place.start().folder / "control", "export")
        self.announce(place, count=3)
        self.assertIn("any stored records are not loaded", " ".join(place.status()["notes"]))
        backup = place.home / "backup"
        backup.write_text("yesterday's")
        for run in lab.dhtctl(*export, backup), lab.dhtctl(*export):
            self.assertEqual(run.returncode, 1, run.stderr)
            self.assertIn("has not loaded its stored records", run.stderr)
        self.assertEqual(backup.read_text(), "yesterday's")
        self.assertRegex(run.stdout.splitlines()[-1], r'"records": ?3,')
        run = lab.dhtctl("-o", "json", *export)
        self.assertEqual(json.loads(run.stderr)["error"]["code"], "notLoaded")
        self.assertEqual(json.loads(run.stdout.splitlines()[-1])["records"], 3)
        away.rename(place.path)
        place.wait_mended()
        self.assertEqual(place.status()["notes"], [])
        self.assertEqual(lab.dhtctl(*export, backup).returncode, 0)
        self.assertRegex(backup.read_text().splitlines()[-1], r'"records": ?23,')

    def test_deleted(self):
        place = self.place()
        place.start()
        self.announce(place)
        place.lose()
        self.serves(place)
        place.wait_fault("No such file")
        place.path.mkdir()
        self.is_well(place)

    def test_only_the_file_deleted(self):
        """The file is deleted while there is nothing to write. After a stop the disk must still
        have everything, also when only the stop notices."""
        for interval, noticed in (("100ms", True), ("100ms", False), ("1h", False)):
            with self.subTest(interval=interval, noticed=noticed):
                self.known = []
                place = self.place("batch", interval=interval)
                place.start()
                self.announce(place)
                lab.wait_for(lambda p=place: p.status()["storage"]["fileBytes"], "the first write")
                place.server.wait_written(0.1)
                (place.path / "state").unlink()
                if noticed:
                    place.server.wait_line("cannot find the file in")
                place.server.stop()
                self.assertIn("cannot find the file in", place.server.log())
                self.assertNotIn("loses", place.server.log())
                place.start()
                self.assertEqual(self.missing(place), 0)
                self.assertEqual(list(place.path.glob("*aside*")), [])

    def test_stopped_meanwhile(self):
        """The log says when a stop loses records, even if it named the cause a moment ago; and only
        then."""
        place = self.place("batch", interval="100ms")
        place.start()
        self.announce(place)
        place.server.stop()
        self.assertNotIn("loses", place.server.log())
        place.start()
        place.lose()
        self.announce(place)
        place.wait_fault("No such file")
        place.server.stop()
        self.assertIn("this stop loses what could not be written", place.server.log())

    def test_another_reason(self):
        """The log has the new reason at once."""
        place = self.place()
        place.start()
        place.lose()
        self.announce(place, want=(4,))
        place.wait_fault("No such file")
        place.path.write_bytes(b"")
        place.server.wait_line(r"cannot .*Not a directory \(requests are still answered")
        place.path.unlink()
        place.path.mkdir()
        self.is_well(place)

    def test_words_that_are_cut(self):
        """The message is cut in the middle of a letter, at either of its bytes."""
        for more in ("", "x"):
            base = tempfile.mkdtemp(prefix="dht-lab-")
            self.addCleanup(shutil.rmtree, base, ignore_errors=True)
            place = self.place(path=pathlib.Path(base) / (more + "ä" * 120))
            place.start()
            place.lose()
            self.announce(place, want=(4,))
            lab.wait_for(place.fault, "a fault")
            self.assertTrue(place.status()["reasons"])

    def test_replaced(self):
        place = self.place()
        place.start()
        self.announce(place)
        moved = place.path.with_name("moved")
        place.path.rename(moved)
        place.path.mkdir()
        self.serves(place)
        # The new file has its name before the folder is synced, and until then announcements are
        # refused.
        place.server.wait_line("all is written again")
        self.assertTrue((place.path / "state").exists())
        self.is_well(place)
        self.assertTrue((moved / "state").exists())

    def test_another_file_is_put_there(self):
        other = self.with_records(cluster={"name": "another"})
        theirs = troubles.digest(other.path / "state")
        self.known = []
        place = self.place()
        place.start()
        self.announce(place)
        os.replace(other.path / "state", place.path / "state")
        self.serves(place)
        place.server.wait_line("it appeared while dhtd was writing a new state file; "
                               "renamed to state.aside-1")
        self.is_well(place)
        self.assertEqual(troubles.digest(place.path / "state.aside-1"), theirs)


if __name__ == "__main__":
    lab.main()
