# SPDX-License-Identifier: BSD-2-Clause
"""What the lint tests share: where the tree is, which files it has, how to report findings.

A lint test prints a line FILE:LINE: TEXT for each thing that is wrong, and ends with status 1. It
ends with status 77 when it cannot run here; its last line is then the reason.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
SRC = pathlib.Path(os.environ.get("SRCDIR") or HERE.parents[1]).resolve()
BUILD = pathlib.Path(os.environ.get("BUILDDIR") or SRC / "build").resolve()

# The linters' versions in Debian 12.
VERSIONS = {"clang-format-22": "22", "clang-tidy-22": "22", "mypy": "1.0", "pyflakes3": "2.5",
            "shellcheck": "0.9"}


def is_built(path):
    """Whether a build in the tree made this file: a program, or libtool's wrapper around one."""
    if path.suffix:
        return False
    with open(path, "rb") as f:
        head = f.read(200)
    return head.startswith(b"\x7fELF") or b"temporary wrapper script" in head


def files(folders, suffixes):
    """The files in some folders whose names end in one of the suffixes, sorted, without what a
    build made."""
    found = []
    for folder in folders:
        for path in sorted((SRC / folder).rglob("*")):
            hidden = any(part in (".libs", ".deps", "__pycache__") for part in path.parts)
            if path.is_file() and not hidden and path.name.endswith(tuple(suffixes)) \
                    and not is_built(path):
                found.append(path)
    return found


def include_path():
    """The folders from which includes are written."""
    return [SRC / "src/server", SRC / "src/common", SRC / "src/tools/lib", SRC / "src"]


def name_of(path):
    """The name of a file of src as an include has it: core/x.h for src/server/core/x.h."""
    return next(path.relative_to(top) for top in include_path() if top in path.parents)


def find(name):
    """The file or folder of src with this name, or None. This is the reverse of name_of()."""
    return next((top / name for top in include_path() if (top / name).exists()), None)


def layer_of(path):
    """The layer of a file of src: 'core' for src/server/core/x.c, and 'tools/dht' for
    src/tools/dht/x.c."""
    parts = name_of(path).parts
    return "/".join(parts[:2]) if parts[0] == "tools" else parts[0]


def listed(name):
    """The entries of a list file in this folder: first word → rest of the line."""
    entries = {}
    for line in (SRC / "tests/lint" / name).read_text().splitlines():
        words = line.split("#")[0].split(None, 1)
        if words:
            entries[words[0].rstrip(":")] = words[1].strip() if len(words) > 1 else ""
    return entries


def guides():
    """The generated manual pages: 'dht-cluster.7' → the path of its guide."""
    pairs = re.findall(r"^\t(dht-[\w-]+)=([\w-]+)", (SRC / "man/local.mk").read_text(), re.M)
    return {f"{page}.7": SRC / f"doc/{guide}.md" for page, guide in pairs}


def manual_pages():
    """All pages of the manual: 'dht.1' → the path of its source."""
    return {**{path.name: path for path in (SRC / "man").glob("*.[1-9]")}, **guides()}


def rendered(path):
    """A page of the manual, or a guide's page, as a terminal of 80 columns shows it."""
    roff = path.read_text()
    if path.suffix == ".md":
        pairs = [f"{page[:-2]}={guide.stem}" for page, guide in guides().items()]
        roff = subprocess.check_output(["sh", SRC / "man/from-guide", path, *pairs], text=True)
    return re.sub(".\b", "", subprocess.check_output(["mandoc", "-Tascii"], input=roff, text=True))


def skip(reason):
    print(f"SKIP: {reason}")
    sys.exit(77)


def need(program):
    if not shutil.which(program):
        skip(f"{program} is not installed")
    return program


def why_not(linter):
    """Returns why a linter cannot be used, or None. Another version is not used, because it would
    report different findings."""
    if not shutil.which(linter):
        return f"{linter} is not installed"
    text = subprocess.run([linter, "--version"], text=True, stdout=subprocess.PIPE).stdout
    version = re.search(r"\d+(\.\d+)+|$", text)[0]
    if not version.startswith(f"{VERSIONS[linter]}."):
        return f"{linter} has version {version or '?'}, the project's is {VERSIONS[linter]}"
    return None


def need_linter(linter):
    reason = why_not(linter)
    if reason:
        skip(reason)
    return linter


class Findings:
    def __init__(self):
        self.count = 0

    def add(self, path, line, text):
        path = pathlib.Path(path)
        if path.is_absolute() and SRC in path.parents:
            path = path.relative_to(SRC)
        print(f"{path}:{line}: {text}")
        self.count += 1

    def end(self, what):
        """Ends the test. what: the number of things looked at, such as '37 files'."""
        if self.count:
            print(f"{self.count} found in {what}")
            sys.exit(1)
        print(f"nothing found in {what}")
        sys.exit(0)
