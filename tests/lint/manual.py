# SPDX-License-Identifier: BSD-2-Clause
"""The manual agrees with the source: its generated lists, the options of each program's --help, the
exit statuses, the error codes, libdht's functions, and the messages and examples of PROTOCOL.md.
mandoc finds nothing wrong, and no command is written so that the tests which type them miss it.

man/update.py renews a list that differs. Programs that are not built are left out.
"""
import os
import re
import runpy
import shutil
import subprocess
import tempfile
from types import SimpleNamespace

import error_codes
import programs
import tree

update = SimpleNamespace(**runpy.run_path(str(tree.SRC / "man/update.py")))
examples = SimpleNamespace(**runpy.run_path(str(tree.SRC / "tests/boot/manual.py")))

MAN = tree.SRC / "man"
PROTOCOL = tree.SRC / "PROTOCOL.md"
# A message's example: NAME, an optional '>' or '<', and hexadecimal bytes on one or more lines.
EXAMPLE = re.compile(r"^ {4}([A-Z_]+) +([<>]?) ?([\da-f]{2} [\da-f ]+(?:\n {8,}[\da-f ]+)*)$", re.M)
# A line that looks like a command: it has some kind of prompt, or begins with a program.
COMMAND = re.compile(r"\w*\$ |\w+# |\./|(/usr/s?bin/)?(dht|dhtd|dhtctl|\w+ctl|apt(-get)?|curl|"
                     r"docker|podman|pip|make|nft|sudo|echo|cat|install|mkdir|ch(own|mod|grp)) ")
OWN = re.compile(r"^(lib)?dht")
ALL = {0, 1, 2, 3, 4, 5, 6, 7, 8, 78}
# For a page that does not explain its program's global options: the page that does.
OPTIONS_OF = {"dht-share.1": "dht.1"}
FOREIGN_MESSAGES = {"not found"}  # containerd prints it
STATUSES = {"dht.1": ALL, "dhtctl.8": ALL, "dhtd.8": {0, 1, 2, 8, 78}}


def pages():
    return sorted(path for path in MAN.iterdir() if re.search(r"\.[1-9]$", path.name))


def line_of(text, position):
    return text.count("\n", 0, position) + 1


def section(text, name):
    """A section's text, from its heading to the next one; '' when there is none."""
    match = re.search(rf"^\.Sh {re.escape(name)}\n(.*?)(?=^\.Sh |\Z)", text, re.M | re.S)
    return match.group(1) if match else ""


# ---- The page alone ----

def check_mandoc(path, found):
    run = subprocess.run(["mandoc", "-T", "lint", "-W", "style", str(path)], text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, timeout=60)
    for line in run.stdout.splitlines():
        match = re.match(r"mandoc: .*?:(\d+):\d+: (.*)", line)
        # This machine may lack other manual pages. check_references() looks for those of dht.
        if match and "referenced manual not found" not in line:
            found.add(path, int(match.group(1)), match.group(2))


def check_quotes(path, text, found):
    """Reports quotes around a macro's arguments, which roff removes. Only titles and widths need
    them."""
    for match in re.finditer(r'^\.(?:Dl|Li|It|Ic|Pa|Cm)\b.* "', text, re.M):
        found.add(path, line_of(text, match.start()), "these quotes are not shown: use .Bd")


def check_lost_words(path, text, found):
    """Reports a first word that mdoc takes for one of its macros, and does not show."""
    for match in re.finditer(r"^\.(?:It|Ss|Em|Sx) (An|At|In) ", text, re.M):
        found.add(path, line_of(text, match.start()), f"write \\&{match[1]}: it is a macro")


def check_references(path, text, found):
    for match in re.finditer(r"^\.Xr (\S+) (\d)", text, re.M):
        name = f"{match.group(1)}.{match.group(2)}"
        if OWN.match(name) and name not in tree.manual_pages():
            found.add(path, line_of(text, match.start()), f"there is no page {name}")


def check_statuses(path, text, found):
    header = "src/common/base/exitcode.h"
    known = {int(n) for n in re.findall(r"= (\d+),", (tree.SRC / header).read_text())}
    if known != ALL:
        found.add(header, 1, f"{sorted(known)}, and {sorted(ALL)} in this test")
    told = {int(n) for n in re.findall(r"^\.It (\d+)$", section(text, "EXIT STATUS"), re.M)}
    for status in sorted(STATUSES.get(path.name, set()) ^ told):
        word = "is not an exit status of it" if status in told else "is missing"
        found.add(path, 1, f"EXIT STATUS: {status} {word}")


# ---- The page and the program ----

def words_of(page):
    """The short and long options that a part of a page explains, in its .It lines."""
    options = set()
    for line in re.findall(r"^\.It ((?:Fl \S+).*)$", page, re.M):
        for name in re.findall(r"Fl (\\-)?([\w-]+)", line):
            options.add(("--" if name[0] else "-") + name[1])
    return options


def command_parts(page):
    """command → the part of COMMANDS that explains it."""
    text, parts, depth, name = section(page, "COMMANDS"), {}, 0, None
    for line in text.splitlines():
        depth += line.startswith(".Bl ") - line.startswith(".El")
        match = re.match(r"\.It Cm ([\w-]+)", line)
        if depth == 1 and match:
            name = match.group(1)
        if name:
            parts[name] = parts.get(name, "") + line + "\n"
    return parts


def compare(path, what, page, program, found):
    for name in sorted(program - page):
        found.add(path, 1, f"{what}: {name} is in --help and not here")
    for name in sorted(page - program):
        found.add(path, 1, f"{what}: {name} is not in --help")


def check_program(path, text, found):
    """Compares a page with its program. dht(1) explains the options that several commands share
    only once, under Hashes, and leaves the commands of dht-share to that program's page."""
    name = path.stem
    shape = programs.shape(name)
    if shape is None:
        print(f"{name} is not built: not asked")
        return
    parts = command_parts(text)
    compare(path, "commands", set(parts), set(shape.commands), found)
    outside = words_of(text.replace(section(text, "COMMANDS"), ""))
    shared = words_of(text[text.find(".Ss Hashes"):text.find(".Sh COMMANDS")])
    if path.name not in OPTIONS_OF:
        compare(path, name, outside - shared, shape.options, found)
    for command, options in shape.commands.items():
        if name == "dht" and command in programs.COMPANIONS:
            continue
        common = shared if shared and options >= shared else set()
        here = words_of(parts.get(command, "")) | common
        compare(path, f"{name} {command}", here, options, found)


# ---- The page and the source ----

def check_lists(found):
    for (page, name), lines in update.lists(tree.BUILD).items():
        path = MAN / page
        if lines is None:
            print(f"the {name} of {page} are not compared: what they are made from is missing")
            continue
        before, here, _ = update.split(path.read_text(), name)
        if any("?" in line for line in lines if name == "events"):
            found.add("systemd/dht.catalog", 1,
                      "an event of src/server/daemon/log/log_events.h is missing")
        if here != lines:
            found.add(path, before.count("\n") + 1,
                      f"the {name} differ from the source: run man/update.py")


def check_functions(found):
    exported = re.findall(r"^\t(dht_\w+);", (tree.SRC / "src/client/libdht.map").read_text(), re.M)
    rules = (MAN / "local.mk").read_text()
    homes = {}
    for path in MAN.glob("*.3"):
        for function in re.findall(r"^\.Nm (dht_\w+)", section(path.read_text(), "NAME"), re.M):
            homes.setdefault(function, []).append(path.name)
    for function in exported:
        names = homes.pop(function, [])
        if len(names) != 1:
            found.add("man", 1, f"{function} is in {len(names)} pages: {names}")
        elif names[0] != f"{function}.3" and not re.search(rf"links/{function}\.3\b", rules):
            found.add("man/local.mk", 1, f"{function} has no link to {names[0]}")
    for function in homes:
        found.add("man", 1, f"{function} is not a function of libdht")


def check_names(page, names, where, found):
    """Checks that the page has each name as a word."""
    text = (MAN / page).read_text()
    if not names:
        found.add(where, 1, "no names could be read")
    for name in names:
        if not re.search(rf"(?<![\w-]){name}(?![\w-])", text):
            found.add(f"man/{page}", 1, f"{name} of {where} is missing")


def check_all_names(found):
    header = "src/client/dht.h"
    text = (tree.SRC / header).read_text()
    check_names("dht_strerror.3", re.findall(r"^\t(DHT_ERR_\w+) =", text, re.M), header, found)
    statuses = re.search(r"enum dht_status \{(.*?)\};", text, re.S).group(1)
    check_names("dht_put.3", re.findall(r"^\t(DHT_\w+) =", statuses, re.M), header, found)
    profile = "src/client/profile.c"
    rows = (tree.SRC / profile).read_text()
    rows = re.search(r"row_names\[ROWS\] = \{(.*?)\}", rows, re.S).group(1)
    check_names("dht-client.ini.5", re.findall(r'"(\w+)"', rows), profile, found)
    varlink = "src/server/daemon/api/org.dht.Control.varlink"
    methods = re.findall(r"^method (\w+)", (tree.SRC / varlink).read_text(), re.M)
    check_names("dht-control.7", methods, varlink, found)


def source_strings():
    """The string literals of the source, one on each line. A comment is no proof of a message."""
    token = r"""(?s)/\*.*?\*/|'(?:[^'\\]|\\.)'|((?:"(?:[^"\\\n]|\\.)*"\s*)+)"""
    return "\n".join(re.sub(r'"\s+"', "", text) for path in tree.files(["src"], [".c", ".h"])
                     for text in re.findall(token, path.read_text()) if text)


def check_messages_quoted(found):
    """Checks that each message that these documents quote exists in the source. '...', an HTTP
    status and the name of a setting stand for text that is filled in at run time."""
    source = source_strings()
    for name, pattern in (("doc/troubleshooting.md", r'"([^"]*)"'),
                          ("man/dht-storage.7", r"\bDo (.*?) Dc\b")):
        text = (tree.SRC / name).read_text()
        quotes = list(re.finditer(pattern, text))
        if not quotes:
            found.add(name, 1, "no message could be read")
        for match in quotes:
            message = " ".join(match[1].split())
            for piece in re.split(r"\.\.\.|(?<=cluster\.)\w+|(?<=answered )\d+$", message):
                if piece.strip() not in source and message.lower() not in FOREIGN_MESSAGES:
                    found.add(name, line_of(text, match.start()), f"no message has '{piece}'")


# ---- The protocol ----

def message_types():
    """NAME → number, of all messages of clients and servers."""
    types = {}
    for header, prefix in (("msg.h", "MSG"), ("peer.h", "PEER")):
        text = (tree.SRC / "src/common/wire" / header).read_text()
        rows = re.search(rf"enum {prefix.lower()}_type (.*?)\b{prefix}_TYPE_", text, re.S)
        types.update((name, int(value))
                     for name, value in re.findall(rf"\b{prefix}_(\w+) = (\d+)", rows.group(1)))
    return types


def check_messages(types, found):
    """Each message has its row in a table of PROTOCOL.md."""
    text = PROTOCOL.read_text()
    for name, value in types.items():
        if not re.search(rf"^\| {value} (?:\| )?{name} \|", text, re.M):
            found.add(PROTOCOL, 1, f"no table has {value} {name}")
    if len(types) < 47:
        found.add("src/common/wire", 1, f"only {len(types)} messages could be read")


def check_error_codes(found):
    """The source has each code that dht(1) lists. interfaces.py notices a new code."""
    page = MAN / "dht.1"
    items = re.findall(r"^\.It Li (.*)", section(page.read_text(), "ERROR CODES"), re.M)
    told = {code for item in items for code in item.split(" , ")}
    for code in sorted(told - error_codes.in_source(tree.SRC)):
        found.add(page, 1, f"no program has the error code {code}")
    if not told:
        found.add(page, 1, "no error code could be read")


# ---- Examples ----

def literals(text):
    """(line, text) of each literal display, as it is shown to a reader."""
    for match in re.finditer(r"^\.Bd -literal[^\n]*\n(.*?)^\.Ed", text, re.M | re.S):
        yield line_of(text, match.start()) + 1, match.group(1).replace("\\e", "\\")
    for match in re.finditer(r"^\.Dl (.*)$", text, re.M):
        yield line_of(text, match.start()), match.group(1)


def check_commands(found):
    """The tests that type the examples see only commands with a prompt, and leave the sections of
    OTHER_TESTS to the tests named there."""
    for path in tree.guides().values():
        if f"doc/{path.name}" not in examples.GUIDES:
            found.add("tests/boot/manual.py", 1, f"GUIDES lacks {path.name}")
    blocks = examples.blocks()
    for block in blocks:
        if not block.commands() and any(map(COMMAND.match, block.text.splitlines())):
            path = block.document if block.document.endswith(".md") else MAN / block.document
            found.add(path, block.line, "no test types this: begin the block with '$ ' or '# '")
    with_commands = {(block.document, block.section) for block in blocks if block.commands()}
    for (document, name), test in examples.OTHER_TESTS.items():
        if (document, name) not in with_commands:
            found.add("tests/boot/manual.py", 1, f"{document} has no commands under {name}")
        if document not in (tree.SRC / test).read_text():
            found.add("tests/boot/manual.py", 1, f"{test} does not read {document}")


def wire_examples():
    """The hexadecimal digits of every example in the unit tests, with macros replaced."""
    folder = tree.SRC / "tests/unit/common/wire"
    text = "".join((folder / name).read_text() for name in ("examples.h", "peer_examples.h"))
    words = dict(re.findall(r'^#define (\w+)\s+((?:"[^"]*"| |[A-Z]\w+)+)', text, re.M))

    def digits(row):
        return "".join(piece.strip('"') if piece[0] == '"' else digits(words[piece])
                       for piece in re.findall(r'"[^"]*"|\w+', row))

    rows = re.findall(r'\{"[\w-]+", (?:\d+, PLANE|PEER)_\w+,\s*((?:"[^"]*"|\w+|\s)+)\}', text)
    return {digits(row).replace(" ", "") for row in rows}


def messages_in(datagram, types):
    """Returns the messages inside an unencrypted envelope. Any other datagram is a single
    message."""
    if datagram[0] != types["PLAIN"]:
        return [datagram]
    messages, rest = [], datagram[3 + 24 + 8:]  # header, NONCE, TIME
    while rest:
        size = 3 + int.from_bytes(rest[1:3], "big")
        messages.append(rest[:size])
        rest = rest[size:]
    return messages


def check_protocol(types, found):
    """PROTOCOL.md has an example of each message. Those with an arrow are exchanged with a real
    server by tests/system/protocol/test_protocol.py; the others are in the unit tests."""
    text, known, shown = PROTOCOL.read_text(), wire_examples(), set()
    for match in EXAMPLE.finditer(text):
        name, arrow, digits = match.groups()
        line, datagram = line_of(text, match.start()), bytes.fromhex(digits)
        length = int.from_bytes(datagram[1:3], "big")
        shown.add(name)
        if datagram[0] != types.get(name) or length != len(datagram) - 3:
            found.add(PROTOCOL, line, f"these bytes are no {name}")
        elif not arrow and any(one.hex() not in known for one in messages_in(datagram, types)):
            found.add(PROTOCOL, line, "these bytes are not in tests/unit/common/wire/*examples.h")
    for name in sorted(types.keys() - shown - {"SEALED"}):
        found.add(PROTOCOL, 1, f"{name} has no example")


def check_c(found):
    """Checks that the examples for libdht compile without a warning."""
    compiler = os.environ.get("CC", "cc").split()
    if not shutil.which(compiler[0]):
        print(f"{compiler[0]} is not installed: examples are not compiled")
        return 0
    count = 0
    for path in MAN.glob("*.3"):
        for line, text in literals(path.read_text()):
            if not text.startswith("#include <dht.h>"):
                continue
            count += 1
            with tempfile.NamedTemporaryFile("w", suffix=".c") as file:
                file.write(text)
                file.flush()
                run = subprocess.run(
                    compiler + ["-std=c11", "-Wall", "-Wextra", "-Werror", "-fsyntax-only",
                                "-D_GNU_SOURCE", f"-I{tree.SRC}/src/client", file.name],
                    text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)
                for message in re.findall(r":(\d+):\d+: (?:error|warning): (.*)", run.stdout):
                    found.add(path, line + int(message[0]) - 1, message[1])
    if count < 2:
        found.add("man", 1, f"only {count} examples in C could be read")
    return count


def main():
    found = tree.Findings()
    mandoc = shutil.which("mandoc")
    for path in pages():
        text = path.read_text()
        if mandoc:
            check_mandoc(path, found)
        check_quotes(path, text, found)
        check_lost_words(path, text, found)
        check_references(path, text, found)
        check_statuses(path, text, found)
        if not re.search(rf"\bman/{re.escape(path.name)}\b", (MAN / "local.mk").read_text()):
            found.add(path, 1, "is not in man/local.mk")
        if path.name in STATUSES or path.name in OPTIONS_OF:
            check_program(path, text, found)
    check_lists(found)
    check_functions(found)
    check_all_names(found)
    check_error_codes(found)
    check_messages_quoted(found)
    types = message_types()
    check_messages(types, found)
    check_protocol(types, found)
    check_commands(found)
    check_c(found)
    if not mandoc and not found.count:
        tree.skip("mandoc is not installed; the rest was checked, and nothing found")
    found.end(f"{len(pages())} pages")


main()
