# SPDX-License-Identifier: BSD-2-Clause
"""The web site of `make html` in a real browser."""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import browser
import lab

PHONE = 360  # CSS pixels


@unittest.skipUnless(shutil.which("mandoc") and shutil.which("lowdown"), "no mandoc or lowdown")
class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        work = tempfile.TemporaryDirectory(prefix="dht-site-")
        cls.addClassCleanup(work.cleanup)
        cls.folder = pathlib.Path(work.name)
        subprocess.run([sys.executable, "-B", lab.TOP / "man/make_site.py", cls.folder, "1"],
                       check=True)
        cls.browser = browser.Browser()
        cls.addClassCleanup(cls.browser.end)

    def test_each_page_fits_a_phone_and_has_its_pictures(self):
        self.browser.look(PHONE, 700)
        for path in sorted(self.folder.rglob("*.html")):
            with self.subTest(str(path.relative_to(self.folder))):
                self.browser.open(path.as_uri())
                self.assertEqual(self.browser.run("return document.documentElement.scrollWidth"),
                                 PHONE)
                self.assertEqual(self.browser.complaints(), [])

    def test_a_reader_goes_from_the_first_page_to_a_command_and_on_to_a_guide(self):
        self.browser.look(1200, 800)
        self.browser.open((self.folder / "index.html").as_uri())
        for goal, title in (("man/index.html", "dht's manual pages"),
                            ("dht-share.1.html", "dht-share(1)"),
                            ("../doc/channels.html", "Keep a folder at the same release")):
            self.browser.click(f'a[href="{goal}"]')
            lab.wait_for(lambda title=title: title in self.browser.run("return document.title"),
                         title)
        self.browser.click('.contents a[href="#going-back"]')
        self.assertEqual(self.browser.run("return document.querySelector(':target').textContent"),
                         "Going back")


if __name__ == "__main__":
    browser.main()
