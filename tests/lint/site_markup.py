# SPDX-License-Identifier: BSD-2-Clause
"""The rules by which man/website marks sessions, finds entries and links options, on samples."""
import html
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "man"))
import make_site
from website import blocks, download, entries, markup, mentions, news

PAGES = {"dht.1": r""".Sh DESCRIPTION
.Bl -tag -width Ds
.It Fl o , Fl \-output Ar format
.El
.Sh COMMANDS
.Bl -tag -width Ds
.It Cm fetch Ar HASH
.It Cm keys Op Cm list | add
.Bl -tag -width Ds
.It Cm add
.El
.El
""", "dht-share.1": r""".Sh COMMANDS
.Bl -tag -width Ds
.It Cm fetch Oo Fl \-wait Ar T Oc Op Fl \-only-here
Download a file.
Then end.
.Bl -tag -width Ds
.It Fl o Ar FILE
.It Fl \-wait Ar T
.El
.It Cm publish
.Bl -tag -width Ds
.It Fl \-wait Ar T
.It Fl \-batch Ar N
.El
.El
""", "dht.conf.5": """.Sh SETTINGS
.Bl -tag -width Ds
.It Ic records.max_ttl
.It Ic tracker.port
.El
""", "dht-client.ini.5": """.Sh SETTINGS
.Bl -tag -width Ds
.It Ic server No = Ar HOST
.El
"""}


def copied(text: str, language: str = "console") -> str:
    """What is selectable in a block."""
    kind = f' class="language-{language}"' if language else ""
    body = blocks.with_sessions(f"<pre><code{kind}>{html.escape(text)}</code></pre>")
    assert markup.plain(body) == text
    return markup.plain(re.sub(r"(?s)<span.*?</span>", "", body))


class Sessions(unittest.TestCase):
    def test_a_command_goes_on_while_the_shell_waits(self) -> None:
        for command in ("a", "a \\\n  b", "a \\\\", "a |\n  b", "a &&\n  b ||\n  c", "a &",
                        "a 'b\n# c\n$ d'", 'a "it\'s\nb"', "a=$(b\nc)", "for a in b\ndo c\ndone",
                        "cat <<'END'\n#!/bin/sh\n# it's\n$ a <b> # c\n\nEND", "a <<<b",
                        "cat <<-A | b\n\tc\n\tA", "a '#' \"b # c\" $# d#e", "a <FILE>"):
            for language in ("console", ""):
                with self.subTest(command, language=language):
                    self.assertEqual(copied(f"# {command}\nit's > out\n$ z\n...\n", language),
                                     f"{command}\nz\n")

    def test_comments_and_output_are_left_out(self) -> None:
        self.assertEqual(copied("# a 'b # c'  # it's # d\n# A note\n# HELP e\n$ F=1 g\n"),
                         "a 'b # c'\nF=1 g\n")
        self.assertEqual(copied("only output\n"), "")

    def test_a_file_or_a_script_is_copied_whole(self) -> None:
        for text, language in (("# a comment\nb: 1\n", "yaml"), ("# A comment\nb = 1\n", ""),
                               ("a  # b\n# c\n", ""), ("#cloud-config\na:\n", "")):
            self.assertEqual(copied(text, language), text)

    def test_a_command_without_an_end_is_reported(self) -> None:
        with self.assertRaisesRegex(blocks.UnfinishedCommand, "echo"):
            copied("$ echo 'a\noutput\n")


class Entries(unittest.TestCase):
    all: list[entries.Entry]

    @classmethod
    def setUpClass(cls) -> None:
        manuals = []
        with tempfile.NamedTemporaryFile("w") as file:
            for name, text in PAGES.items():
                pathlib.Path(file.name).write_text(f".Dd\n.Dt X 1\n.Os\n{text}")
                manuals.append(entries.Manual(f"man/{name}.html",
                                              make_site.manual_as_html(file.name)))
        cls.all = entries.merged(manuals)

    def goals(self, text: str) -> list[str]:
        """The anchors to which a guide's code spans lead. Three backquotes enclose a block."""
        body = re.sub(r"```(.*?)```", r"</p>\n<pre>\1</pre>\n<p>", f"<p>{text}</p>")
        body = re.sub(r"`(.*?)`", r"<code>\1</code>", body)
        linked = mentions.Mentions(self.all, [body]).linked("doc/a.html", body, with_options=True)
        self.assertEqual(markup.plain(linked), markup.plain(body))
        return re.findall(r'href="\.\./man/[^"]*#([^"]*)"', linked)

    def test_each_command_is_found_once(self) -> None:
        self.assertEqual([(one.name, one.place, one.about) for one in self.all
                          if one.kind == "command"],
                         [*((f"dht keys{word}", "man/dht.1.html#dht-keys", "")
                            for word in ("", " list", " add")),
                          ("dht fetch", "man/dht-share.1.html#dht-fetch", "Download a file."),
                          ("dht publish", "man/dht-share.1.html#dht-publish", "")])

    def test_an_option_leads_to_the_entry_of_its_command(self) -> None:
        fetch, publish = "dht-fetch--wait", "dht-publish--wait"
        both = "```dht fetch --wait 1m``````dht publish --wait 1m```<h2></h2>"
        for text, goals in (
                ("`dht fetch --wait 1m -o a --only-here`", [fetch, "dht-fetch-o", "dht-fetch"]),
                ("`sudo dht -o json publish --wait=1m`", ["dht--output", publish]),
                ("`kubectl exec -o a -- dht fetch --wait 1m`", [fetch]),
                ("```dht publish --wait 1m```Give `dht fetch` the option `--wait`.", [fetch]),
                (f"{both}Use `--wait` with --batch.", [publish]),
                (f"{both}Pass `--batch 1`.", ["dht-publish--batch"]),
                ("```dht fetch --wait 1m```Far away. `--wait`:```dht publish --wait 1m```",
                 [publish]),
                (f"{both}The publisher honours `--wait`.", [publish]),
                (f"{both}Run `dht fetch`. It honours `--wait`.", [fetch]),
                (f"{both}Pass `--wait`.", ["option--wait"])):
            with self.subTest(text):
                self.assertEqual(self.goals(text), goals)

    def test_another_programs_option_has_no_link(self) -> None:
        for text in ("`helm upgrade dht --wait`", "`gpg --batch`", "`--unknown`", "`--batch`",
                     "Install dht. Give apt `-o A=b`.", "`dht fetch`: `--wait --unknown`",
                     "```helm install --wait```After `dht fetch`. Helm's `--wait` waits."):
            with self.subTest(text):
                self.assertEqual(self.goals(text), [])

    def test_a_setting_leads_to_its_entry(self) -> None:
        for text, goals in (("`records.max_ttl`, `max_ttl = 1`", ["records.max_ttl"] * 2),
                            ("`port` in JSON, the `server`, `tracker.other`", []),
                            ("```tracker: { port = 1; };```Set `port`.", ["tracker.port"]),
                            ("Set `server` in client.ini.", ["server"])):
            with self.subTest(text):
                self.assertEqual(self.goals(text), goals)


class Pages(unittest.TestCase):
    def test_news(self) -> None:
        text = "dht 2.0\n\n  Fixed\n\n  * A <b> and\n    * --c.\n  * d.md\n\n  * gone.md\n"
        self.assertEqual(
            news.as_html(text, ["d.md"]).replace("\n", ""),
            "<h1>News</h1><h2>dht 2.0</h2><h3>Fixed</h3><ul><li>A &lt;b&gt; and * <code>--c</code>."
            '</li><li><a href="d.md">d.md</a></li><li>gone.md</li></ul>')

    def test_an_address_stays_one_word_in_a_command(self) -> None:
        page = download.as_html("2.0", download.Addresses(
            source="", git="https://a.example/b;c", release="", apt="https://a.example/<b>"))
        self.assertIn("git clone --branch v2.0 'https://a.example/b;c' dht", markup.plain(page))
        self.assertIn("url='https://a.example/<b>'", markup.plain(page))


if not shutil.which("mandoc"):
    print("SKIP: mandoc is not installed")
    sys.exit(77)
unittest.main()
