# SPDX-License-Identifier: BSD-2-Clause
"""The cluster's key, replicas and quorum are changed at one server after the other; records are
backed up; a new server opens an old state."""
import hashlib
import lzma
import pathlib
import time

import day
import faulty
import fleet
import kept
import lab

HERE = pathlib.Path(__file__).resolve().parent


class Settings(day.DayTest):
    def test_another_key(self):
        machines = self.cluster(3)
        self.put(machines[0])
        old = fleet.ctl(machines[0], "keys")["keys"][0]["id"]
        new_key = machines[0].home / "new.key"
        new_key.touch(0o600)
        new_key.write_text(fleet.new_key(high=True) + "\n")
        for m in machines:
            self.ctl(m, "keys", "add", "--key-file", new_key)
        new = next(k["id"] for k in fleet.ctl(machines[0], "keys")["keys"] if k["id"] != old)
        for step, key in (("use", new), ("remove", old)):
            for m in machines:
                lab.wait_for(lambda m=m: self.ctl(m, "keys", step, key, allowed=(0, 1)).returncode
                             == 0, f"{m.address}: {step}")
                self.is_told()
        self.all_is_well()
        for m in machines[:lab.size(1, 3)]:
            self.off("stop", m)
            m.start()
            self.wait()
            self.is_told()
        self.put(machines[1])
        self.all_is_well()

    def is_whole(self):
        """Whether each server has copies of all records, after one has imported them."""
        return all(self.copies(key) == len(self.machines) for key in self.there)

    def change(self, **cluster):
        """Changes settings of one server after the other, each with a restart."""
        for m in self.machines:
            m.settings = lab.merged(m.settings, {"cluster": cluster})
            self.off("stop", m)
            m.start()
            self.wait()
            self.is_told()

    def test_other_replicas_and_quorum(self):
        machines = self.cluster(4)
        for m in machines:
            self.put(m)
        self.withdraw(machines[0], self.there[:day.SOME])
        self.all_is_well()
        for replicas, quorum in ((2, 1), (3, 2)):
            with self.subTest(replicas=replicas, quorum=quorum):
                self.change(replicas=replicas, write_quorum=quorum)
                self.all_is_well(replicas)
                self.withdraw(machines[1], self.there[:5])
                self.put(machines[2])

    def test_backup_and_restore(self):
        self.settings = {"cluster": {"repair_interval": "5s"}}
        machines = self.cluster(3)
        for m in machines:
            self.put(m)
        backup = machines[0].home / "backup"
        self.all_is_well()
        self.ctl(machines[0], "export", backup)
        self.withdraw(machines[1], self.there[:10])
        self.ctl(machines[2], "import", backup)
        self.all_is_well()
        self.ctl(machines[0], "export", backup)
        for m in machines:
            m.kill()
            m.wipe()
        for m in machines:
            m.start()
        self.wait()
        self.ctl(machines[1], "import", backup)
        with lab.within("all have copies of an import", 2 * day.SOON):
            lab.wait_for(self.is_whole, "all have compared")
        self.all_is_well()

    def opens_whole(self, name, made_at):
        """The state has 100 records, of which 20 were withdrawn. The clock is set to made_at, a
        minute after the last change."""
        place = faulty.Faulty("batch")
        self.addCleanup(place.end)
        (place.path / "state").write_bytes(lzma.decompress((HERE / name).read_bytes()))
        (place.path / "state").chmod(0o600)
        place.boot_anew(made_at * 1000 - int(time.time() * 1000))
        keys = [hashlib.sha256(b"%d" % number).digest() for number in range(100)]
        for _ in range(2):
            with lab.Client(place.start().address) as client:
                self.assertEqual(kept.found_of(client, keys), set(keys[:80]))
            self.assertIsNone(place.fault())
            self.assertEqual(place.server.stop()[0], 0)

    def test_the_state_of_the_first_release(self):
        self.opens_whole("released-state.xz", 1797909849)

    def test_the_state_of_version_0_2(self):
        self.opens_whole("released-state-0.2.0.xz", 1798315218)


if __name__ == "__main__":
    lab.main(timed_cases=["Settings.test_backup_and_restore"])
