# SPDX-License-Identifier: BSD-2-Clause
"""Each default that a --help shows comes from a constant that the code uses.

In the help of an option, parentheses hold the default. So the source may have no number there, and
other text only if it describes a behaviour, as those in DESCRIPTIONS do."""
import re

import tree

STRING = r'"(?:[^"\\]|\\.)*"'
ROW = re.compile(rf'\{{"([\w-]+)",\s*[^,]+,\s*OPT_\w+,\s*(?:NULL|{STRING}),(.*?)offsetof', re.S)
DESCRIPTIONS = {"never", "none", "no limit", "detect it", "this machine's", "the server's default",
                "as share.encryption", "./HASH", "also: -"}


def main():
    found, count = tree.Findings(), 0
    texts = {path: path.read_text() for path in tree.files(["src"], (".c",))}
    code = re.sub(r"#define \w+", "", "".join(ROW.sub("", text) for text in texts.values()))
    names = set(re.findall(r"\w+", code))
    for path, text in texts.items():
        for row in ROW.finditer(text):
            count += 1
            line = text.count("\n", 0, row.start()) + 1
            constants = re.findall(r"\b(?!OPT_)\w+", re.sub(STRING, " ", row[2]))
            words = "".join(part[1:-1] for part in re.findall(STRING, row[2]))
            for default in re.findall(r"\((.*?)\)", words):
                if re.search(r"\d", default) or not (constants or default in DESCRIPTIONS):
                    found.add(path, line, f"--{row[1]}: ({default}) comes from no constant")
            for unused in set(constants) - names:
                found.add(path, line, f"--{row[1]}: only the help uses {unused}")
    assert count > 0
    found.end(f"{count} options")


main()
