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
    lines = map(str.strip, text.splitlines())
    return [line for line in lines if line and not line.startswith("#")]


def matches(pattern, line):
    return re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), line)


def judge(lines, listed):
    """Returns what is wrong."""
    return [*(f"not listed: {line}" for line in lines
              if not any(matches(pattern, line) for pattern in listed)),
            *(f"listed, but no difference: {pattern}" for pattern in listed
              if not any(matches(pattern, line) for line in lines))]


class Rules(unittest.TestCase):
    def test_a_difference_needs_an_entry_and_an_entry_a_difference(self):
        listed = read_list("# Keys are 0640.\n\n* key: mode: 600 -> 640\n")
        found = ["release 1: key: mode: 600 -> 640"]
        self.assertEqual(judge(found, listed), [])
        self.assertEqual(judge([*found, "other"], listed), ["not listed: other"])
        self.assertEqual(judge([], listed), ["listed, but no difference: * key: mode: 600 -> 640"])

    def test_an_upgrade_may_differ_from_a_new_installation(self):
        key = "release 2: x"
        one, two = {key: 1}, {key: 2}
        self.assertEqual(differences(one, two, two, one), [f"{key}: 1 -> 2"])
        self.assertEqual(differences(one, one, {}, one), [f"upgraded: {key}: 1 -> (none)"])
        self.assertEqual(differences(one, one, one, two), [f"downgraded: {key}: 1 -> 2"])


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
    def test_each_difference_is_listed(self):
        old, new = debs_in(OLD_DEBS, releases.LAST), debs_in(artifacts.DEBS)
        seen = days.at_once(lambda debs: observe(*debs),
                            ((old, old), (new, new), (old, new), (new, old)))
        lines = differences(*seen)
        print(f"{len(seen[1])} observations, {len(lines)} differences", *lines, sep="\n\t")
        wrong = judge(lines, read_list((HERE / "differences").read_text()))
        if wrong:
            self.fail("\n".join(["see tests/boot/differences", *wrong]))


if __name__ == "__main__":
    if not debs_in(OLD_DEBS, releases.LAST) or not origins.NGINX:
        print("SKIP: it needs nginx, and the last release's packages in DHT_OLD_DEBS")
        raise SystemExit(77)
    days.main()
