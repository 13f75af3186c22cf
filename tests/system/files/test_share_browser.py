# SPDX-License-Identifier: BSD-2-Clause
"""What a web page of another site can do with `dht share` from somebody's browser: nothing. Needs
Chromium."""
import hashlib
import json
import os
import shutil
import subprocess
import unittest
import urllib.request

import lab
import webserver

SHARE = (lab.LINKED if (lab.LINKED / "dht-share").exists() else lab.BUILD) / "dht-share"
CHROMIUM = shutil.which("chromium")
NAME = "evil.test"  # of the other site, which gives it the address of `dht share`
TEXT = b"private\n"
SHA256, INVENTED = hashlib.sha256(TEXT).hexdigest(), "ab" * 32

# Writes what came of each try into the page: whether the answer could be read.
PAGE = """<!doctype html><pre id=told></pre><script>
const body = JSON.stringify({hashes: ["%(invented)s"], port: 80}), told = [];
const json = {"Content-Type": "application/json"};
async function attempt(name, path, more) {
    try { told.push([name, (await (await fetch(path, more)).text()).length > 0]); }
    catch (error) { told.push([name, false]); }
}
(async () => {
    await attempt("own", "/");
    for (const at of ["http://%(share)s:8480", "http://%(name)s:8480"]) {
        await attempt("file", at + "/sha256/%(sha256)s");
        await attempt("opaque", at + "/sha256/%(sha256)s", {mode: "no-cors"});
        await attempt("providers", at + "/v1/providers/%(sha256)s");
        await attempt("json", at + "/v1/announce", {method: "POST", headers: json, body});
        await attempt("text", at + "/v1/announce", {method: "POST", mode: "no-cors", body});
        navigator.sendBeacon(at + "/v1/announce", body);
    }
    document.getElementById("told").textContent = JSON.stringify(told);
})();
</script>"""


class Site(webserver.Handler):
    """The other site."""
    page = b""

    def do_GET(self):
        self.reply(200, self.page, Content_Type="text/html")


@unittest.skipUnless(CHROMIUM, "there is no chromium")
class Browser(lab.FolderTest):
    def setUp(self):
        super().setUp()
        self.share = lab.address()
        (self.folder / "shared").mkdir()
        (self.folder / "shared/file").write_bytes(TEXT)
        process = lab.start_dht("-S", self.server.address, "share", "--listen",
                                f"{self.share}:8480", self.folder / "shared", program=SHARE)
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        lab.wait_for(self.is_shared, "the file is shared")

    def is_shared(self):
        url = f"http://{self.share}:8480/sha256/{SHA256}?hop=1"
        try:
            with urllib.request.urlopen(url, timeout=lab.PATIENCE) as answer:
                return answer.read() == TEXT
        except OSError:
            return False

    def browse(self, url):
        """Opens a page, and returns its text once its scripts have ended."""
        command = [CHROMIUM, "--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
                   "--disable-background-networking", "--disable-component-update",
                   "--disable-sync", f"--user-data-dir={self.folder / 'browser'}",
                   f"--host-resolver-rules=MAP {NAME} {self.share}, MAP * ~NOTFOUND, EXCLUDE 127.*",
                   "--virtual-time-budget=20000", "--dump-dom", url]
        if os.geteuid() == 0:
            command.append("--no-sandbox")
        run = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                             timeout=lab.PATIENCE, env=lab.clean_environment(HOME=str(self.folder)),
                             check=True)
        return run.stdout

    def test_a_page_of_another_site(self):
        Site.page = (PAGE % {"share": self.share, "name": NAME, "sha256": SHA256,
                             "invented": INVENTED}).encode()
        site = webserver.Server((lab.address(), 0), Site).start(self)
        text = self.browse(f"http://{site.at}/")
        told = json.loads(text.partition("<pre id=\"told\">")[2].partition("</pre>")[0])
        self.assertEqual(told.pop(0), ["own", True])
        self.assertEqual([name for name, read in told if read], [], told)
        self.assertEqual(len(told), 10)
        self.assertIn("nobody has", lab.dht("-S", self.server.address, "get", INVENTED).stderr)

    def test_a_name_that_leads_here(self):
        """The other site's name has got our address, so the browser takes us for that site."""
        text = self.browse(f"http://{NAME}:8480/v1/providers/{SHA256}")
        self.assertIn("Requests from web pages of other sites are refused.", text)
        text = self.browse(f"http://{self.share}:8480/v1/providers/{SHA256}")
        self.assertIn(SHA256, text)


if __name__ == "__main__":
    lab.main()
