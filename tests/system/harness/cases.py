# SPDX-License-Identifier: BSD-2-Clause
"""Runs the cases of a file, and reports them as tests/driver expects: a line "SKIP: REASON" for
each case that was skipped, and status 77 if none has run."""
import sys
import unittest


class Result(unittest.TextTestResult):
    has_passed = False

    def addSuccess(self, test):
        self.has_passed = True
        super().addSuccess(test)

    def addSubTest(self, test, subtest, err):
        self.has_passed |= err is None
        super().addSubTest(test, subtest, err)


def _names(suite):
    for one in suite:
        yield from _names(one) if isinstance(one, unittest.TestSuite) else [one.id()]


def _reasons(skipped, names):
    """One for each case. unittest reports a skipped class only once, as "setUpClass (NAME)"."""
    for test, reason in skipped:
        if isinstance(test, unittest.TestCase):
            yield reason
        else:
            group = test.id().partition("(")[2].rstrip(")")
            yield from (reason for name in names if name.startswith(f"{group}."))


def _exit(status, reasons):
    for reason in reasons:
        print("SKIP:", *reason.split())
    sys.exit(status)


def main(why_not=None, result=Result, **options):
    """Does not return. why_not: a reason to skip all cases. options: for unittest.main()."""
    class Runner(unittest.TextTestRunner):
        resultclass = result

        def run(self, test):
            names = list(_names(test))
            if not names:
                sys.exit("there is no such case")
            if why_not:
                _exit(77, [why_not] * len(names))
            done = super().run(test)
            status = 1 if not done.wasSuccessful() else 0 if done.has_passed else 77
            _exit(status, _reasons(done.skipped, names))

    unittest.main(verbosity=2, testRunner=Runner, **options)
