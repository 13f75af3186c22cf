# SPDX-License-Identifier: BSD-2-Clause
"""--exclude leaves out the same names as rsync, for drawn patterns and trees.

dht(1) differs from rsync in one way: a pattern with a slash begins at the top of the folder. So
rsync gets such a pattern with a slash in front.
"""
import concurrent.futures
import re
import shutil
import subprocess

import lab
import seeded

TREES, PATTERNS = lab.size(4, 100), 100
ELEMENTS = ("a", "a", "b", "b", ".", "*", "*", "*", "?", "[ab]", "[!a]", "[[:alpha:]]", "\\*")


def draw_name():
    return "".join(seeded.stream.choices("aaabbb.*", k=seeded.stream.randint(1, 3)))


def draw_tree(folder, depth=3):
    folder.mkdir()
    for name in sorted({draw_name() for _ in range(5)} - {".", ".."}):
        if depth > 0 and seeded.stream.random() < 0.6:
            draw_tree(folder / name, depth - 1)
        else:
            (folder / name).touch()


def draw_component(may_cross):
    elements = (*ELEMENTS, "**", "**", "**") if may_cross else ELEMENTS
    while True:
        text = "".join(seeded.stream.choices(elements, k=seeded.stream.randint(1, 3)))
        # For rsync, three stars at the end name the folder too.
        if text != "." and "***" not in text and (may_cross or "**" not in text):
            return text


def draw_pattern():
    """Returns it for dht, and for rsync."""
    count, end = seeded.stream.randint(1, 4), seeded.stream.choice(("", "", "", "/"))
    if count == 1 and seeded.stream.random() < 0.5:
        return (draw_component(False) + end,) * 2
    path = "/".join(draw_component(True) for _ in range(count)) + end
    if seeded.stream.random() < 0.3:
        path = f"**/{path}"
    start = seeded.stream.choice(("/", "./", "") if "/" in path[:-1] else ("/", "./"))
    return start + path, path if path.startswith("**/") else f"/{path}"


class Exclude(lab.FolderTest):
    def by_dht(self, tree, pattern):
        run = lab.dht("index", tree, f"--exclude={pattern}", "--save", self.folder / "list")
        self.assertEqual(run.returncode, 0, run.stderr)
        names = re.findall(r"^(?:\w{64}  |# folder )(.*)", (self.folder / "list").read_text(), re.M)
        return {name[:end.start()] for name in names for end in re.finditer("/|$", name)}

    def by_rsync(self, tree, pattern):
        run = subprocess.run(["rsync", "-rn", "--out-format=%n", f"--exclude={pattern}", f"{tree}/",
                              self.folder / "copy"], capture_output=True, text=True, check=True)
        return {line.rstrip("/") for line in run.stdout.splitlines()} - {"."}

    def test_drawn_patterns(self):
        if not shutil.which("rsync"):
            self.skipTest("there is no rsync")
        (self.folder / "copy").mkdir()
        matching = 0
        # rsync sleeps for most of its time, so several run side by side.
        pool = concurrent.futures.ThreadPoolExecutor(8)
        self.addCleanup(pool.shutdown, cancel_futures=True)
        for number in range(TREES):
            tree = self.folder / f"tree{number}"
            draw_tree(tree)
            everything = self.by_rsync(tree, "nothing")
            cases = [(ours, pool.submit(self.by_rsync, tree, theirs))
                     for ours, theirs in (draw_pattern() for _ in range(PATTERNS))]
            for ours, expected in cases:
                left = self.by_dht(tree, ours)
                self.assertEqual(left, expected.result(), ours)
                matching += "**" in ours and left != everything
        self.assertGreater(matching, TREES * PATTERNS // 10)


lab.main()
