# SPDX-License-Identifier: BSD-2-Clause
"""Draws 25 comments, 25 messages and 40 sentences of the manual at random: sample.py SEED

This is no test. Give the output to a reader who does not know the project. Nine of ten texts should
be clear at the first reading; fix the others, and all that are unclear for the same reason.
"""
import random
import re
import sys

import tree

STRING = r'"(?:\\.|[^"\\\n])*"'
TOKEN = re.compile(rf"/\*.*?\*/|'(?:\\.|[^'\\\n])*'|{STRING}(?:[\s\\]*{STRING})*", re.S)
WORD = re.compile(r"\b[a-z]{2,}\b")
BEFORE, AFTER = 3, 5  # lines of code that the reader sees around a text


def texts_in_code():
    """Yields (is a comment, the text with its place and the code around it)."""
    for path in tree.files(["src"], [".c", ".h"]):
        code = path.read_text()
        lines = code.split("\n")
        for match in TOKEN.finditer(code):
            text = match.group()
            if "SPDX" in text or text.count(" ") < 3 or len(WORD.findall(text)) < 4:
                continue
            first = code.count("\n", 0, match.start())
            around = lines[max(first - BEFORE, 0):first + text.count("\n") + 1 + AFTER]
            yield text.startswith("/*"), "\n".join(
                [f"{path.relative_to(tree.SRC)}:{first + 1}", text, "--- in this code:", *around])


def sentences():
    """Yields the manual's sentences of eight words or more, with their place and paragraph."""
    for name, path in sorted(tree.manual_pages().items()):
        section = ""
        for block in tree.rendered(path).split("\n\n"):
            if block[:1].isupper():
                section, _, block = block.partition("\n")
            for sentence in re.split(r"(?<=\.) ", " ".join(block.split())):
                if sentence.endswith(".") and len(WORD.findall(sentence)) >= 8:
                    yield f"{name}, {section}\n{sentence}\n--- in this paragraph:\n{block}"


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    draw = random.Random(sys.argv[1])
    code = list(texts_in_code())
    for kind, count, texts in (("comment", 25, [text for comment, text in code if comment]),
                               ("message", 25, [text for comment, text in code if not comment]),
                               ("sentence", 40, list(sentences()))):
        for number, text in enumerate(draw.sample(texts, count), 1):
            print(f"==== {kind} {number} (of {len(texts)}): {text}\n")


main()
