# SPDX-License-Identifier: BSD-2-Clause
"""dht progress CHANNEL shows each machine's host name, and the label of its release."""
import json
import re
import socket

import lab
from batches import BatchTest
from channels import FOLLOWER

SAME_FILES = "an earlier number, but ha(s|ve) the newest release's files"


class NamesTest(BatchTest):
    def name(self, label, *options, status=0, **files):
        self.origin.publish("--label", label, *options, files={"a": label.encode(), **files},
                            status=status)

    def names(self):
        return {row["ip"]: (row.get("host"), row.get("label"))
                for row in json.loads(self.progress().stdout)["machines"]}

    def table(self):
        return self.progress(form="table").stdout


class Names(NamesTest):
    def test_each_machine_has_the_label_of_the_release_that_it_runs(self):
        (behind, ahead), host = self.fleet(2), socket.gethostname()
        self.assertRegex(self.table(), r"^MACHINE +HOST +RELEASE +STATE ")
        self.name("v2", *self.WAIT)
        self.stop(behind)
        for label in ("v3", "v4", "v5"):  # the newest records no longer name v2
            self.name(label, *self.WAIT, "--ignore", behind.ip)
        self.assertEqual(self.names(), {behind.ip: (host, "v2"), ahead.ip: (host, "v5")})
        self.assertRegex(self.table(), rf"{behind.at} +{re.escape(host)} +2 +v2 +interrupted")
        self.assertNotRegex(self.table(), SAME_FILES)
        for node, label in ((behind, "v2"), (ahead, "v5")):
            self.assertEqual(
                {name: value for name, value in node.metrics().items() if "release_info" in name},
                {f'dht_share_follower_release_info{{channel="{self.channel}",label="{label}"}}': 1})
        self.assertIn(f"{ahead.at} 5 complete 100% - - -\n", self.progress(form="plain").stdout)

    def test_after_a_revert_it_says_who_has_the_same_files(self):
        self.fleet(2)
        self.name("v2", *self.WAIT)
        self.name("v3", "--batch", 1, *self.WAIT, status=7, bad=b"")
        self.assertEqual([label for _, label in self.names().values()], ["v2", "v2"])
        self.assertRegex(self.table(), f"\n2 machines show {SAME_FILES}\n")
        self.name("v4", *self.WAIT)
        self.assertNotRegex(self.table(), SAME_FILES)

    def test_a_machine_cannot_send_more_than_a_word(self):
        said = {}
        web = self.web(lambda request: request.reply(200, json.dumps({
            "channel": self.channel, **said, "follower": {
                "current": 0, "sequence": 0, "list": 64 * "0",
                "progress": {"state": "waiting"}}}).encode()))
        ip, port = web.server_address
        lab.dht("-S", self.server.address, "put", self.signer.key(0, FOLLOWER), "--ip", ip,
                "--port", port)
        for text, host, label in (("a\x1b[2J\n1 complete", "a?[2J?1?complete", None),
                                  ("a\u202eb%s", "a???b%s", None), ("x" * 65, "x" * 64, None),
                                  ("x" * 64, "x" * 64, "x" * 64), ("", None, None),
                                  (7, None, None)):
            said.update(host=text, currentLabel=text)
            self.assertEqual(self.names(), {ip: (host, label)})
            self.assertRegex(self.table(), rf"\n{web.at} +{re.escape(host or '-')} .* waiting ")


if __name__ == "__main__":
    lab.main()
