# SPDX-License-Identifier: BSD-2-Clause
"""This build still has each interface of the last release, as doc/stability.md promises.

abidiff compares libdht's functions and types. For the other interfaces, `interfaces.py --list`
prints a line for each thing that a program may rely on, and each line of the last release must
still be printed. tests/boot/test_last_release.py compares what the programs do.

DHT_OLD_BUILD is the build folder of the last release, directly below its source.
"""
import importlib
import inspect
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import error_codes
import programs
import tree

HEADER = "src/client/dht.h"
PAGE = "doc/stability.md"
NEWS = "NEWS"
# doc/stability.md does not promise the defaults of these settings.
FREE_DEFAULTS = ("listen.ports.keepalive",)


# ---- The lines of one build ----

def constants():
    """abidiff sees neither macros, nor the enums that functions return as int."""
    text = (tree.SRC / HEADER).read_text()
    for name, value in re.findall(r"^(?:#define |\t)(DHT_\w+)(?: =\s+| +)([^,/\n]+)", text, re.M):
        yield f"{name} = {value.strip()}"


def options():
    for name in ("dht", "dhtctl", "dhtd"):
        for command in ([], *([word] for word in programs.commands_of(programs.help_of(name)))):
            names, values = programs.options_of(programs.help_of(name, *command))
            yield " ".join([name, *command])
            for option in names:
                yield " ".join([name, *command, option]) + (" VALUE" if option in values else "")


def offered(*words):
    """The words that a shell completes after these."""
    text = subprocess.check_output([tree.BUILD / words[0], "__complete", *words[1:], ""], text=True)
    return [line.split("\t")[0] for line in text.splitlines() if not line.startswith(":")]


def choices():
    """The verbs of commands, and the words that options take."""
    for name in ("dht", "dhtctl"):
        commands = programs.commands_of(programs.help_of(name))
        for command in ([], *([word] for word in commands)):
            _, values = programs.options_of(programs.help_of(name, *command))
            for words in ([name, *command], *([name, *command, option] for option in values)):
                yield from (" ".join([*words, word]) for word in offered(*words))


def client_defaults():
    """dht-client.ini(5) has them in prose. --help takes two of them from the code."""
    text = (tree.SRC / "man/dht-client.ini.5").read_text().partition("\n.Sh FILES")[0]
    for item in text.split("\n.It Ic ")[1:]:
        words = " ".join(re.sub(r"^\.\w+", "", item, flags=re.M).split())
        for default in re.findall(r"The default (.*?)\.(?: |$)", words):
            yield f"{item.split()[0]}: the default {default}"
    for option, default in re.findall(r"(--\w+) .*\((\d\w*)\)$", programs.help_of("dht"), re.M):
        yield f"dht {option}: {default}"


def paths():
    """The absolute paths under FILES in the manual."""
    for page in sorted((tree.SRC / "man").glob("*.[1-8]")):
        section = page.read_text().partition("\n.Sh FILES\n")[2].partition("\n.Sh ")[0]
        for item in re.findall(r"^\.It Pa (.*)", section, re.M):
            yield from (word for word in item.split() if word.startswith("/"))


def control():
    """The methods, types and errors of the control socket, with the fields of each."""
    text = re.sub(r"#.*", "", tree.find("daemon/api/org.dht.Control.varlink").read_text())
    for item in re.split(r"^(?=method |type |error )", text, flags=re.M)[1:]:
        name = re.match(r"\w+ \w+", item)[0]
        yield name
        for verb, part in zip(("has", "returns"), item.split("->")):
            for field, kind in re.findall(r"(\w+): ([^,()\s]*)", part):
                yield f"{name} {verb} {field}: {kind}"
            for words in re.findall(r"\(([\w\s,]+)\)", part):
                yield from (f"{name} {verb} the word {word}" for word in re.findall(r"\w+", words))


def outputs():
    """The script is this build's, also when the programs are those of the last release."""
    script = pathlib.Path(__file__).resolve().parents[1] / "system/harness/outputs.py"
    return subprocess.check_output([sys.executable, "-B", script], text=True).splitlines()


def settings():
    """From the manual, whose lists manual.py compares with the programs' tables."""
    for page in ("dht.conf.5", "dht-share.conf.5", "dht-client.ini.5"):
        for item in (tree.SRC / "man" / page).read_text().split("\n.It Ic ")[1:]:
            name = f"{item.split()[0]} in {page}"
            yield name
            if item.split()[0] in FREE_DEFAULTS:
                continue
            yield from (f"{name}: {line}" for line in re.findall(r"^Default: .*", item, re.M))


def parameters(name, function):
    listed = inspect.signature(function).parameters.values()
    yield f"{name} requires {[one.name for one in listed if one.default is one.empty]}"
    for index, one in enumerate(listed):
        position = "by name" if one.kind == one.KEYWORD_ONLY else f"at position {index}"
        yield f"{name} takes {one.replace(annotation=one.empty)} {position}"


def python_object(name, value):
    yield f"async {name}" if inspect.iscoroutinefunction(value) else name
    if inspect.isfunction(value):
        yield from parameters(name, value)
    elif inspect.isclass(value):
        yield from (f"{name} is a {base.__name__}" for base in value.__mro__[1:]
                    if issubclass(base, (Exception, tuple)))
        if hasattr(value, "_fields"):
            yield f"{name} unpacks to {value._fields}"
        yield from (f"{name}.{field}" for field in inspect.get_annotations(value)
                    if not field.startswith("_"))
        if issubclass(value, Exception):
            fields = re.findall(r"self\.([a-z]\w*)(?::| =) ", inspect.getsource(value))
            yield from (f"{name}.{field}" for field in fields)
        for member, inner in inspect.getmembers(value):
            is_special_method = member.startswith("__") and inspect.isfunction(inner)
            if is_special_method or not member.startswith("_"):
                yield from python_object(f"{name}.{member}", inner)


def python():
    module = importlib.import_module("dht")
    for name in module.__all__:
        yield from python_object(name, getattr(module, name))


def chart_values():
    """From the schema, because Helm refuses a value that it lacks."""
    schema = json.loads((tree.SRC / "container/chart/values.schema.json").read_text())

    def walk(path, node):
        if "$ref" in node:
            node = schema["definitions"][node["$ref"].rpartition("/")[2]]
        types = node.get("type", [])
        for allowed in ([types] if isinstance(types, str) else types) + node.get("enum", []):
            yield f"{path} takes {allowed}"
        for name, inner in node.get("properties", {}).items():
            yield from walk(f"{path}.{name}", inner)
        for key in ("items", "additionalProperties"):
            if isinstance(node.get(key), dict):
                yield from walk(f"{path}[]", node[key])

    return walk("Values", schema)


def events():
    """catalog.py compares this file with dhtd's table."""
    return re.findall(r"^-- (\w+)", (tree.SRC / "systemd/dht.catalog").read_text(), re.M)


def packages():
    return re.findall(r"^Package: (.*)", (tree.SRC / "debian/control").read_text(), re.M)


CODE = "error code"
KINDS = {"constant": constants, "option": options, "setting": settings, "Python": python,
         "chart": chart_values, "log event": events, "package": packages,
         "choice": choices, "client.ini": client_defaults, "path": paths, "control": control,
         "output": outputs, CODE: lambda: error_codes.in_source(tree.SRC)}


def print_list():
    for kind, function in KINDS.items():
        lines = sorted(set(function()))
        assert lines, f"no line of the kind '{kind}' could be read"
        print(*(f"{kind}: {line}" for line in lines), sep="\n")


# ---- Two builds ----

def lines_of(source, build):
    variables = {**os.environ, "SRCDIR": source, "BUILDDIR": build,
                 "PYTHONPATH": source / "python", "LD_LIBRARY_PATH": build / ".libs"}
    return set(subprocess.check_output([sys.executable, "-B", __file__, "--list"], text=True,
                                       env=variables).splitlines())


def news():
    """The sections of NEWS above that of the last release."""
    release = (tree.SRC / "tests/releases").read_text().split()[-2]
    text = (tree.SRC / NEWS).read_text()
    return text[:text.index(f"\ndht {release}\n")]


def check_lines(old, new, found):
    for line in sorted(old - new):
        found.add(PAGE, 1, f"gone since the last release: {line}")
    # If a code is renamed in only one of its places, nothing is gone, but there is a new code.
    for kind, _, code in (line.partition(": ") for line in sorted(new - old)):
        if kind == CODE and f"'{code}'" not in news():
            found.add(NEWS, 1, f"does not name the new error code '{code}'")


def check_conffiles(old_source, found):
    """If a file of etc changes, even in a comment, dpkg asks each user who has edited it."""
    steps = "".join(re.findall(r"(?ms)^  Upgrade steps\n(.*?)(?=^(?:  )?\w|\Z)", news()))
    named = [word.rstrip(".,") for step in steps.split("\n  * ") if "dpkg" in step
             for word in step.split()]
    for old in sorted((old_source / "etc").iterdir()):
        changed = old.read_bytes() != (tree.SRC / "etc" / old.name).read_bytes()
        if changed and old.name not in named:
            found.add(NEWS, 1, f"no upgrade step says that {old.name} has changed, and that dpkg "
                               "asks about it")


def write_abi(source, build, folder):
    """Describes a build's libdht in a file, without the types that dht.h does not define."""
    folder.mkdir()
    header = pathlib.Path(shutil.copy(source / HEADER, folder))
    text = subprocess.check_output(["abidw", "--headers-dir", folder, "--drop-private-types",
                                    build / ".libs/libdht.so.0"], text=True)
    for name in re.findall(r"^struct (\w+) \{", header.read_text(), re.M):
        if f"name='{name}' size-in-bits" not in text:
            sys.exit(f"libdht in {build} has no debug information for struct {name}: "
                     "delete that build, and make it again with -g")
    (folder / "abi").write_text(text)
    return folder / "abi"


def check_abi(old, new, found):
    with tempfile.TemporaryDirectory() as folder:
        files = (write_abi(*old, pathlib.Path(folder, "old")),
                 write_abi(*new, pathlib.Path(folder, "new")))
        run = subprocess.run(["abidiff", "--no-default-suppression", "--no-added-syms", *files],
                             text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if run.returncode != 0:
        found.add(HEADER, 1, f"abidiff finds a change since the last release:\n{run.stdout}")


def main():
    if "DHT_OLD_BUILD" not in os.environ:
        tree.skip("it runs in ./check compare")
    tree.need("abidiff")
    old_build = pathlib.Path(os.environ["DHT_OLD_BUILD"]).resolve()
    old, new, found = (old_build.parent, old_build), (tree.SRC, tree.BUILD), tree.Findings()
    check_abi(old, new, found)
    check_conffiles(old_build.parent, found)
    promised = lines_of(*old)
    check_lines(promised, lines_of(*new), found)
    found.end(f"libdht's ABI, and {len(promised)} lines for the other interfaces")


if sys.argv[1:] == ["--list"]:
    print_list()
else:
    main()
