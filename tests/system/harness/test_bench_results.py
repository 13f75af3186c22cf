# SPDX-License-Identifier: BSD-2-Clause
"""The benchmarks publish no ratio that their own figures contradict."""
import pathlib
import sys
import unittest
from unittest import mock

import lab

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "bench"))
import results  # noqa: E402


class Ratios(unittest.TestCase):
    def test_a_ratio_is_the_median_of_the_rounds(self):
        self.assertEqual(results.ratio([2, 9, 20], [1, 3, 2]), "3.00")
        self.assertEqual(results.ratio([1, 3, 2], [2, 9, 20]), "0.33")

    def test_there_is_none_if_the_medians_say_the_opposite(self):
        """The first side wins two rounds of three, but has the lower median."""
        these, those = [2, 3, 9], [1, 8, 7]
        self.assertEqual(results.ratio(these, those), "unclear")
        self.assertEqual(results.ratio(those, these), "unclear")

    def test_a_row_without_a_ratio_is_no_headline(self):
        def headlines(ratio):
            row = f"| LOOKUP of 30, all found | 0.5 | Redis | 2.5 | **{ratio}** (0.84 to 5.55) |"
            return [result for _, result, _ in results.headlines({"bench": row})]

        self.assertIn("5.11", headlines("5.11")[0])
        self.assertEqual(headlines("unclear"), [])

    def test_the_update_in_the_headline_is_that_to_four_machines(self):
        rows = ("| node | 120 | 5.3 | 24.80 | 1 | 5.9 | 26.10 | 26.00 |\n"
                "| node, from 50 ms away | 120 | 5.8 | 25.43 | 4 | 9.2 | 27.90 | 27.18 |\n"
                "| node | 120 | 5.4 | 24.80 | 4 | 6.1 | 26.62 | 26.08 |\n")
        (_, result, _), = results.headlines({"bench-updates": rows})
        self.assertEqual(result, "6.1 s; rsync -z needs 5.4 s for one")

    def test_single_lookups_are_quoted_only_beside_the_echo(self):
        def headlines(row):
            return [result for _, result, _ in results.headlines({"bench": row})]

        self.assertEqual(
            headlines("| LOOKUP of one | 4.000 | echo | 3.2 | **0.80** (0.7 to 0.9) |"),
            ["250,000 a second on one core, at 1.2 times the CPU time of a bare UDP echo"])
        self.assertEqual(headlines("| LOOKUP of one | 7.183 |  |  |  |"), [])


class Sections(lab.FolderTest):
    def test_a_simulation_stays_out_of_the_users_file(self):
        users, models = self.folder / "users", self.folder / "models"
        with mock.patch.multiple(results, RESULTS=users, MODELS=models):
            for target, body in (("bench-fleet", "first"), ("bench-http", "measured"),
                                 ("bench-places", "kept"), ("bench-fleet", "second")):
                results.write_section(target, body)
        for path, bodies in (users, ["measured"]), (models, ["second", "kept"]):
            self.assertEqual([line for line in path.read_text().splitlines() if line.isalpha()],
                             bodies)


if __name__ == "__main__":
    lab.main()
