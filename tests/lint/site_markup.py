# SPDX-License-Identifier: BSD-2-Clause
"""The rules by which man/website marks sessions, on samples."""
import html
import pathlib
import re
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "man"))
from website import blocks, markup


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


unittest.main()
