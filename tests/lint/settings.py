# SPDX-License-Identifier: BSD-2-Clause
"""etc/dht.conf and etc/share.conf have every setting of the table that belongs there, commented out
and with its default, and nothing else. Every counter has a unique name and a line that explains it.
"""
import re
import subprocess
import tempfile

import tree

# file → its table
TABLES = {"etc/dht.conf": "src/server/daemon/conf/settings.c",
          "etc/share.conf": "src/share/settings.c"}
# file → the command that checks it
FILES = {"etc/dht.conf": ("dhtd", "--check", "-c"),
         "etc/share.conf": ("dht-share", "share", "--check", "--config")}
COUNTERS = "src/server/core/io/stats.h"

STRING = r'"(?:[^"\\]|\\.)*"'


def unquoted(text):
    """The value of adjoining C string literals."""
    pieces = re.findall(STRING, text)
    return "".join(re.sub(r"\\(.)", r"\1", piece[1:-1]) for piece in pieces)


def table_rows(table):
    """path → (type, default as text) of each row of the table."""
    text = (tree.SRC / table).read_text()
    text = text[text.index("settings[] = {"):]
    text = text[:text.index("\n};")]
    header = (tree.SRC / table).with_suffix(".h").read_text()
    for name, value in re.findall(rf"^#define (\w+) +({STRING})$", header, re.M):
        text = re.sub(rf"\b{name}\b", lambda _, value=value: value, text)
    rows = {}
    for row in re.findall(r'^\t\{("[a-z_.]+", SETTING_.*?)\},$', text, re.M | re.S):
        path, kind = re.match(r'"([a-z_.]+)", SETTING_(\w+)', row).groups()
        initial = re.search(rf"\.initial\s*=\s*((?:{STRING}\s*)+)", row)
        rows[path] = (kind, unquoted(initial.group(1)) if initial else None)
    return rows


def file_values(text):
    """The scalars and lists of a libconfig file: path → (line, value as text)."""
    token = re.compile(rf'({STRING})|(#[^\n]*|//[^\n]*|\s+)|([\w.-]+)|(.)', re.S)
    values, groups, name, parts, at = {}, [], None, None, 1
    for match in token.finditer(text):
        word = match.group(0)
        line, at = at, at + word.count("\n")
        if match.group(2):
            continue
        if parts is not None:
            if word != ";":
                parts.append(word)
                continue
            values[".".join(groups + [name])] = (line, " ".join(parts).replace(" ,", ","))
            parts = None
        elif word == "{":
            groups.append(name)
        elif word == "}":
            groups.pop()
        elif word == "=":
            parts = []
        elif match.group(3):
            name = word
    return values


def check_file(file, found):
    table = TABLES[file]
    rows = {path: initial for path, (kind, initial) in table_rows(table).items() if kind != "GROUP"}
    if len(rows) < 5:
        found.add(table, 1, f"only {len(rows)} rows could be read")
    # "# words" is a comment, "#name = value;" a setting at its default.
    text = re.sub(r"^#(?=[\t\w])", "", (tree.SRC / file).read_text(), flags=re.M)
    text = re.sub(r"^#(?=\t)", "", text, flags=re.M)
    values = file_values(text)
    for path, initial in rows.items():
        if initial is None:
            found.add(table, 1, f"{path} has no default")
        elif path not in values:
            found.add(file, 1, f"{path} is missing")
        elif values[path][1] != re.sub(r"\s+", " ", initial).replace("()", "( )"):
            line, value = values[path]
            found.add(file, line, f"{path} is {value}, and {initial} in {table}")
    for path in values.keys() - rows.keys():
        found.add(file, values[path][0], f"{path} is not in {table}")
    active = file_values((tree.SRC / file).read_text())
    for path, (line, _) in active.items():
        found.add(file, line, f"{path} is not commented out")
    return text


def check_with_program(file, text, found):
    """Checks that the program accepts the file, as it is and with all settings active."""
    program, *arguments = FILES[file]
    if not (tree.BUILD / program).exists():
        print(f"{program} is not built: not asked")
        return
    for content in ((tree.SRC / file).read_text(), text):
        with tempfile.NamedTemporaryFile("w", suffix=".conf") as copy:
            copy.write(content)
            copy.flush()
            run = subprocess.run([str(tree.BUILD / program), *arguments, copy.name], text=True,
                                 timeout=30, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            for line in run.stdout.splitlines():
                if "there is no group _dht" not in line:  # only the package makes the groups
                    found.add(file, 1, line)
            if run.returncode and not run.stdout:
                found.add(file, 1, f"{program} gives {run.returncode}")


# The C identifiers in these lists have their group as a prefix; the counters' names do not.
PREFIXES = {"STATS_PEER_DROPS": "PEER_", "STATS_CLUSTER": "CLUSTER_"}


def check_counters(found):
    """Checks the counters' names and help texts. A name need only be unique within its group,
    because it is always shown with the group."""
    text = (tree.SRC / COUNTERS).read_text()
    count = 0
    pattern = rf'X\((\w+),\s*(?:\\\n\s*)?"(\w+)",\s*(?:\\\n\s*)?({STRING}(?:\s*{STRING})*)\)'
    for group in re.finditer(r"^#define (STATS_\w+)\(X\)(?:.*\\\n)*.*\n", text, re.M):
        prefix, seen = PREFIXES.get(group.group(1), ""), {}
        for match in re.finditer(pattern, group.group(0)):
            line = text.count("\n", 0, group.start() + match.start()) + 1
            identifier, name, explained = match.groups()
            if name in seen:
                found.add(COUNTERS, line, f"{name} is the name of line {seen[name]} too")
            seen[name] = line
            word = identifier.removeprefix(prefix).replace("_", "").lower()
            if name.lower() != word or not name[0].islower():
                found.add(COUNTERS, line, f"{name} is not {identifier} in camelCase")
            if len(unquoted(explained)) < 8:
                found.add(COUNTERS, line, f"{name} is not explained")
        count += len(seen)
    if count != len(re.findall(r"^\tX\(", text, re.M)) or count < 20:
        found.add(COUNTERS, 1, f"only {count} counters could be read")
    return count


def main():
    found = tree.Findings()
    counters = check_counters(found)
    for file in FILES:
        check_with_program(file, check_file(file, found), found)
    settings = sum(len(table_rows(table)) for table in TABLES.values())
    found.end(f"{settings} settings, {counters} counters")


main()
