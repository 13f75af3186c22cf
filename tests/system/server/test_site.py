# SPDX-License-Identifier: BSD-2-Clause
"""The web site of `make html` in a real browser."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import browser
import lab

sys.path.append(str(lab.TOP / "tests/boot"))
import manual  # noqa: E402

PHONE = 360  # CSS pixels
# Shows a block, and returns a point on its first character and one behind its last line.
CORNERS = """
    getSelection().removeAllRanges();
    const block = document.querySelectorAll("pre")[arguments[0]];
    block.scrollIntoView({block: "center"});
    const box = block.getBoundingClientRect();
    return [[box.left + 14, box.top + 20], [box.right - 4, box.bottom - 4]]
        .map(point => point.map(Math.round));"""
ADD_FIELD = """
    const field = document.body.appendChild(document.createElement("textarea"));
    field.focus({preventScroll: true});"""
TAKE_FIELD = """
    const field = document.querySelector("textarea");
    field.remove();
    return field.value;"""
SELECTIONS = """
    return [...document.querySelectorAll("pre")].map(block => {
        getSelection().selectAllChildren(block);
        return getSelection().toString();
    });"""


def typed(block: manual.Block) -> str:
    """What the tests of the manual type for a block, without comments. A file is taken whole."""
    if not block.text.startswith(manual.PROMPTS):
        return block.text.strip()
    return "\n".join(re.sub(r"  +# .*\Z", "", command.text) for command in block.commands())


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

    def copy(self, number: int, backwards: bool) -> str:
        """Drags the mouse over a block, copies the selection, and returns what a paste gives."""
        corners = self.browser.run(CORNERS, number)
        self.browser.drag(*(corners[::-1] if backwards else corners))
        self.browser.press_with_control("c")
        self.browser.run(ADD_FIELD)
        self.browser.press_with_control("v")
        return self.browser.run(TAKE_FIELD).strip()

    def test_a_copy_of_each_block_of_the_tutorials_has_only_its_commands(self) -> None:
        self.browser.look(1200, 900)
        for name, backwards in (("server-tutorial", False), ("server-tutorial", True),
                                ("tutorial", False)):
            self.browser.open((self.folder / f"doc/{name}.html").as_uri())
            blocks = manual.blocks(f"doc/{name}.md")
            self.assertEqual(self.browser.run("return document.querySelectorAll('pre').length"),
                             len(blocks))
            self.assertTrue(any(one.shown for block in blocks for one in block.commands()))
            for number, block in enumerate(blocks):
                with self.subTest(str(block), backwards=backwards):
                    self.assertEqual(self.copy(number, backwards), typed(block))

    def test_a_selection_of_any_session_in_the_manual_has_only_its_commands(self) -> None:
        self.browser.look(1200, 900)
        sessions = [block for block in manual.blocks() if block.text.startswith(manual.PROMPTS)]
        for document in sorted({block.document for block in sessions}):
            page = document.replace("README", "index").removesuffix(".md") \
                if document.endswith(".md") else f"man/{document}"
            self.browser.open((self.folder / f"{page}.html").as_uri())
            selections = [text.strip() for text in self.browser.run(SELECTIONS)]
            for block in (one for one in sessions if one.document == document):
                with self.subTest(str(block)):
                    self.assertIn(typed(block), selections)

    def test_prompts_and_output_look_different_from_commands(self) -> None:
        for scheme in ("light", "dark"):
            self.browser.look(1200, 900, scheme)
            self.browser.open((self.folder / "doc/server-tutorial.html").as_uri())
            colours = self.browser.run("""return [".session", ".prompt", ".output"].map(
                kind => getComputedStyle(document.querySelector(kind)).color)""")
            self.assertEqual(len(set(colours)), 3, colours)

    def test_a_reader_finds_one_commands_option_through_the_index(self) -> None:
        self.browser.look(1200, 800)
        self.browser.open((self.folder / "index.html").as_uri())
        self.browser.click('.menu a[href="man/entries.html"]')
        lab.wait_for(lambda: "Index" in self.browser.run("return document.title"), "the index")
        self.browser.click('#option--wait + dd a[href$="publish--wait"]')
        lab.wait_for(lambda: self.browser.run("return !!document.querySelector(':target')"),
                     "the entry")
        self.assertEqual(self.browser.run("""
            const option = document.querySelector(":target");
            return [option.closest("dd").previousElementSibling, option].map(
                term => term.querySelector("code").textContent)"""), ["publish", "--wait"])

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
        guide = (lab.TOP / "doc/channels.md").read_text().partition("\n")[0].removeprefix("# ")
        for goal, title in (("man/index.html", "dht's manual pages"),
                            ("dht-share.1.html", "dht-share(1)"), ("../doc/channels.html", guide)):
            self.browser.click(f'a[href="{goal}"]')
            lab.wait_for(lambda title=title: title in self.browser.run("return document.title"),
                         title)
        last = ".contents li:last-child a"
        self.browser.click(last)
        link, heading = self.browser.run(
            "return [...arguments].map(one => document.querySelector(one).textContent)",
            last, ":target")
        self.assertEqual(heading, link)


if __name__ == "__main__":
    browser.main()
