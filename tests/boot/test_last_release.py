# SPDX-License-Identifier: BSD-2-Clause
"""Compares this build with the last release: the same day (user_day.py) runs on both, on a machine
that is upgraded at noon, and on one that is downgraded. Each difference must be in the file
`differences`.

DHT_DEBS is the folder of this build's .deb files, and DHT_OLD_DEBS that of the last release's.
"""
import contextlib
import pathlib
import re
import unittest

import artifacts
import days
import lab
import origins
import releases
import user_day
from artifacts import OLD_DEBS, debs_in

HERE = pathlib.Path(__file__).resolve().parent
UPGRADING = HERE.parents[1] / "doc/upgrading.md"
QUOTE = "UPGRADING: "
AFTERNOON = ("noon: ", "release 2: ", "rollback: ")


def observe(first, second):
    """A day that begins with the first packages, and gets the second at noon."""
    with contextlib.ExitStack() as stack:
        day = user_day.Day(stack.callback)
        day.morning(first)
        if first == second:
            day.batches(first)
        day.noon(second)
        if first == second:
            day.evening()
        return day.seen


def compare(old, new, keys):
    return [f"{key}: {old.get(key, '(none)')} -> {new.get(key, '(none)')}" for key in sorted(keys)
            if old.get(key) != new.get(key)]


def like_neither(first, second, changed):
    """A line for each thing in which a machine that has changed from the first version to the
    second is like neither of the two."""
    keys = {key for key in {*first, *changed} if key.startswith(AFTERNOON)}
    return compare(first, changed, {key for key in keys if changed.get(key) != second.get(key)})


def differences(old, new, upgraded, downgraded):
    return [*compare(old, new, {*old, *new}),
            *(f"upgraded: {line}" for line in like_neither(old, new, upgraded)),
            *(f"downgraded: {line}" for line in like_neither(new, old, downgraded))]


def read_list(text):
    """Returns {pattern: the quotation above it}."""
    found, quote = {}, None
    for line in text.splitlines():
        if line.startswith(QUOTE):
            quote = line.removeprefix(QUOTE)
        elif line.strip() and not line.startswith("#"):
            found[line.strip()] = quote
    return found


def section_from(version, text):
    """The section "From VERSION" of upgrading.md. Just after a release there is none."""
    return text.partition(f"\n## From {version}\n")[2].partition("\n## ")[0]


def matches(pattern, line):
    return re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), line)


def judge(lines, listed, section):
    """Returns what is wrong. section: what upgrading.md tells the users of the last release."""
    wrong = [f"not listed: {line}" for line in lines
             if not any(matches(pattern, line) for pattern in listed)]
    for pattern, quote in listed.items():
        if not any(matches(pattern, line) for line in lines):
            wrong.append(f"listed, but no difference: {pattern}")
        if not quote or " ".join(quote.split()) not in " ".join(section.split()):
            wrong.append(f"listed, but upgrading.md does not say \"{quote}\": {pattern}")
    return wrong


class Rules(unittest.TestCase):
    def test_a_difference_needs_a_line_of_the_list_and_that_needs_a_quotation(self):
        listed = read_list("# a comment\nUPGRADING: keys are 0640\n\t* key: mode: 600 -> 640\n")
        found, section = ["release 1: key: mode: 600 -> 640"], "- Now keys\n  are 0640."
        self.assertEqual(judge(found, listed, section), [])
        for lines, text in (([*found, "other"], section), ([], section), (found, "Nothing.")):
            self.assertEqual(len(judge(lines, listed, text)), 1)

    def test_an_upgrade_may_differ_from_a_new_installation(self):
        key = "release 2: x"
        one, two = {key: 1}, {key: 2}
        self.assertEqual(differences(one, two, two, one), [f"{key}: 1 -> 2"])
        self.assertEqual(differences(one, one, {}, one), [f"upgraded: {key}: 1 -> (none)"])
        self.assertEqual(differences(one, one, one, two), [f"downgraded: {key}: 1 -> 2"])

    def test_only_the_section_for_the_last_release_counts(self):
        new = "### Scripts\n- New."
        text = f"# Upgrading\nFrom 0.7.0\n## From 0.7.0\n{new}\n## From 0.6.0\n- Old.\n"
        self.assertEqual(section_from("0.7.0", text), new)
        self.assertEqual(section_from("0.8.0", text), "")


class Files(lab.BootTest):
    def test_no_file_is_lost_between_the_packages(self):
        """A file that moves to another package can vanish if dpkg unpacks in the wrong order."""
        old, new = debs_in(OLD_DEBS, releases.LAST), debs_in(artifacts.DEBS)
        for debs in old, new, old:
            for path in debs:
                self.system.put(path, f"/var/tmp/{path.name}")
            self.system.run("apt-get", "-qy", "install", "--allow-downgrades",
                            *(f"/var/tmp/{path.name}" for path in debs), seconds=lab.PATIENCE)
            pages = [page for path in debs for page in re.findall(
                r" \.(/usr/share/man/\S+\.gz)", artifacts.here("dpkg", "--contents", path))]
            self.assertIn("/usr/share/man/man7/dht-cluster.7.gz", pages)
            self.system.run("ls", "-L", *pages)


class TheDay(unittest.TestCase):
    def test_each_difference_is_documented(self):
        old, new = debs_in(OLD_DEBS, releases.LAST), debs_in(artifacts.DEBS)
        seen = days.at_once(lambda debs: observe(*debs),
                            ((old, old), (new, new), (old, new), (new, old)))
        lines = differences(*seen)
        print(f"{len(seen[1])} observations, {len(lines)} differences", *lines, sep="\n\t")
        section = section_from(releases.LAST, UPGRADING.read_text())
        wrong = judge(lines, read_list((HERE / "differences").read_text()), section)
        if wrong:
            self.fail("\n".join(["see tests/boot/differences", *wrong]))


if __name__ == "__main__":
    if not debs_in(OLD_DEBS, releases.LAST) or not origins.NGINX:
        print("SKIP: it needs nginx, and the last release's packages in DHT_OLD_DEBS")
        raise SystemExit(77)
    days.main()
