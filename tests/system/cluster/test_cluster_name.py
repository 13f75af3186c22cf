# SPDX-License-Identifier: BSD-2-Clause
"""What a cluster's name does, and what happens when it differs."""
import fleet
import lab
import raw


class Name(fleet.FleetTest):
    def put(self, server, *hashes):
        with lab.Client(server.address) as client:
            transaction = raw.txid()
            answer = client.ask(raw.announce(transaction, list(hashes), "192.0.2.1", ttl=600))
            self.assertEqual(answer[0], raw.DONE)

    def rename(self, server, name):
        server.settings = lab.merged(server.settings, {"cluster": {"name": name}})
        server.conf.write_text(lab.config_text(server.settings))

    def test_members_of_different_names_name_each_other(self):
        f = self.fleet(2)
        a, b = f.servers
        lab.wait_for(lambda: fleet.status(a)["reasons"] == [], "all is well")
        b.stop()
        self.rename(b, "other")
        again = lab.Server(b.settings)
        self.addCleanup(again.end)
        for here, there, names in ((a, b, ("other", "default")), (b, a, ("default", "other"))):
            want = (f"member {there.address}:8471 has cluster.name '{names[0]}', this server "
                    f"'{names[1]}'")
            lab.wait_for(lambda here=here, want=want: want in fleet.status(here)["reasons"], want)
        again.stop()
        self.rename(b, "default")
        back = lab.Server(b.settings)
        self.addCleanup(back.end)
        f.wait_members(2)
        lab.wait_for(lambda: fleet.status(a)["reasons"] == fleet.status(b)["reasons"] == [],
                     "all is well again")

    def test_a_new_name_is_warned_of(self):
        """The warning comes before the new name is in force, as the next start sets aside what is
        stored."""
        server = lab.Server()
        self.addCleanup(server.end)
        self.put(server, b"abc")
        self.rename(server, "other")
        warning = "cluster.name: the next start sets aside the records that are stored here"
        for arguments in (("reload", "--dry-run"), ("reload",)):
            answer = fleet.ctl(server, *arguments)
            self.assertIn(warning, answer["warnings"][0])
            self.assertEqual(answer["outcome"], "needsRestart")
        server.wait_line(warning)
        run = self.works(server, "reload", "--dry-run")
        self.assertIn(f"dhtctl: warning: {warning}", run.stderr)
        server.stop()
        again = lab.Server(server.settings)
        self.addCleanup(again.end)
        again.wait_line("it belongs to another cluster; renamed to state.aside-1")
        self.assertEqual(fleet.status(server)["records"], 0)

    def test_a_new_folder_is_warned_of(self):
        server = lab.Server()
        self.addCleanup(server.end)
        server.settings = lab.merged(server.settings,
                                     {"storage": {"path": str(server.folder / "other")}})
        server.conf.write_text(lab.config_text(server.settings))
        answer = fleet.ctl(server, "reload", "--dry-run")
        self.assertIn("storage.path: the next start finds only those records that are in the new "
                      "folder", answer["warnings"][0])


if __name__ == "__main__":
    lab.main()
