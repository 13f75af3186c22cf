# SPDX-License-Identifier: BSD-2-Clause
"""Writes the lists in the manual that are made from the source.

    python3 man/update.py [BUILD]

BUILD is the folder with the program mkconf; the default is 'build'. In its page a list stands
between a comment that names it and one that ends it. tests/lint/manual.py compares the lists.
"""
import pathlib
import re
import subprocess
import sys
import textwrap

SRC = pathlib.Path(__file__).resolve().parents[1]
STRING = r'"(?:[^"\\]|\\.)*"'


def rows_of(path):
    """The X-macro lists of a file: name → its rows' arguments, strings unquoted, in the file's
    order."""
    lists = {}
    for match in re.finditer(r"^#define (\w+)\(X\)((?:.*\\\n)*.*)", (SRC / path).read_text(), re.M):
        rows = []
        for row in re.findall(rf"X\(((?:{STRING}|[^()\"])*)\)", match.group(2)):
            words = re.findall(rf"{STRING}|\w+", row.replace("\\\n", " "))
            rows.append([word.strip('"') for word in words])
        lists[match.group(1)] = rows
    return lists


def roff(text):
    """Escapes text for the beginning of a line as well as the middle."""
    text = text.replace("\\", "\\e")
    return "\\&" + text if text[:1] in (".", "'") else text


def sentence(text):
    """'records that appeared' → 'Records that appeared.' Names in capitals stay as they are."""
    text = text[:1].upper() + text[1:]
    return roff(text if text.endswith(".") else text + ".")


def counters():
    groups = {"STATS_REQUESTS": "requests", "STATS_ANSWERS": "answers", "STATS_DROPS": "drops",
              "STATS_EVENTS": "events", "STATS_PEER_DROPS": "peerDrops"}
    lists = rows_of("src/server/core/io/stats.h")
    lines = []
    for macro, group in groups.items():
        lines += [f".Li {group} :", '.Bl -tag -width "receiveOverflows" -compact -offset indent']
        for _, name, meaning in lists[macro]:
            lines += [f".It Li {name}", roff(meaning)]
        lines += [".El"]
    return lines


def catalog():
    """MESSAGE_ID → its subject in the message catalog. None without a catalog."""
    path = SRC / "systemd/dht.catalog"
    if not path.exists():
        return None
    text = path.read_text()
    return dict(re.findall(r"^-- ([0-9a-f]{32})\n(?:\w[\w-]*: .*\n)*?Subject: (.*)$", text, re.M))


def events():
    subjects = catalog()
    if subjects is None:
        return None
    lines = ['.Bl -tag -width "controlMissing" -compact -offset indent']
    for _, name, message_id, level in rows_of("src/server/daemon/log/log_events.h")["LOG_EVENTS"]:
        lines += [f".It Li {name}", sentence(subjects.get(message_id, "?")),
                  f".Pq {level.lower()}, Li {message_id}"]
    return lines + [".El"]


def items(text):
    """The lines of a list of settings, in groups: its start, each setting, and its end."""
    return [item.splitlines() for item in re.split(r"(?m)^(?=\.It Ic |\.El$)", text)]


def wrapped(lines):
    """Each sentence begins a line, and a long default may be broken into several."""
    return [piece for line in lines
            for sentence in re.split(r"(?<=[a-z0-9]\.) (?=[A-Z])", line)
            for piece in textwrap.wrap(sentence, 80, break_on_hyphens=False)]


def settings(build, page, *file):
    """None when mkconf is not built. file: "share" for share.conf. The paragraphs that follow a
    setting's first one say when to change it. They are written in the page and stay, because in
    the table they would also change the files of etc, about which dpkg then asks."""
    mkconf = pathlib.Path(build) / "mkconf"
    if not mkconf.exists():
        return None
    run = subprocess.run([str(mkconf.resolve()), "manual", *file], text=True, check=True,
                         stdout=subprocess.PIPE)
    present = "\n".join(split((SRC / "man" / page).read_text(), "settings")[1])
    advice = {item[0]: item[item.index(".Pp"):] for item in items(present) if ".Pp" in item}
    return [line for item in items(run.stdout)
            for line in (*wrapped(item), *advice.get(item[0], ()))]


def lists(build):
    """(page, list's name) → its lines, or None when they cannot be made here."""
    return {
        ("dht.conf.5", "settings"): settings(build, "dht.conf.5"),
        ("dht-share.conf.5", "settings"): settings(build, "dht-share.conf.5", "share"),
        ("dht-metrics.7", "counters"): counters(),
        ("dht-metrics.7", "events"): events(),
    }


def split(text, name):
    """Splits a page into the text before a list, the list's lines, and the text after it."""
    start = re.search(rf'^\.\\" {name}: .*\n', text, re.M)
    end = text.index('.\\" end\n', start.end())
    return text[:start.end()], text[start.end():end].splitlines(), text[end:]


def main():
    build = sys.argv[1] if len(sys.argv) > 1 else SRC / "build"
    for (page, name), lines in lists(build).items():
        path = SRC / "man" / page
        if lines is None:
            print(f"{name}: neither {build}/mkconf nor the message catalog may be missing")
            continue
        before, _, behind = split(path.read_text(), name)
        path.write_text(before + "".join(f"{line}\n" for line in lines) + behind)


if __name__ == "__main__":
    main()
