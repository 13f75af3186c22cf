# SPDX-License-Identifier: BSD-2-Clause
"""Programs that were built against the dht.h of version 0.2.0 run unchanged with this libdht."""
import pathlib
import re
import shutil
import subprocess
import unittest

import lab

RELEASED = pathlib.Path(__file__).resolve().parent / "released"
CURRENT = lab.TOP / "src/client"
LIBRARY = lab.LINKED / "libdht.so.0"


@unittest.skipUnless(shutil.which("cc") and shutil.which("nm"), "cc or nm is missing")
class Released(lab.FolderTest):
    def output(self, *command, **more):
        run = subprocess.run(command, capture_output=True, text=True, timeout=lab.PATIENCE, **more)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout

    def test_each_function_has_its_version(self):
        symbols = set(self.output("nm", "-D", "--defined-only", LIBRARY).split())
        self.assertEqual(set((RELEASED / "symbols").read_text().split()) - symbols, set())

    def test_structs_constants_and_prototypes_are_the_same(self):
        """The compiler compares: it gets both headers, the old types under other names."""
        old = (RELEASED / "dht.h").read_text()
        types = re.findall(r"^(struct|enum) (\w+) \{\n(.*?)^\};", old, re.M | re.S)
        self.assertEqual(len(types), 10)
        source = ['#include "dht.h"', *re.findall(r"^#define DHT_\w+ .*", old, re.M)]
        for kind, name, body in types:
            if kind == "enum":
                checks = [f"{constant} == {value}"
                          for constant, value in re.findall(r"(\w+) = (-?\d+)", body)]
            else:
                source.append(f"struct old_{name} {{ {body} }};")
                checks = [f"sizeof(struct {name}) == sizeof(struct old_{name})"]
                checks += [f"offsetof(struct {name}, {field}) == offsetof(struct old_{name}, "
                           f"{field})" for field in re.findall(r"(\w+)(?:\[\w+\])?;", body)]
            source += [f'_Static_assert({check}, "{check}");' for check in checks]
        source += re.findall(r"^\w[^;{}#]*\([^;{}]*\);", old, re.M)
        self.output("cc", "-Werror", "-fsyntax-only", f"-I{CURRENT}", "-xc", "-",
                    input="\n".join(source))

    def test_a_program_runs(self):
        if self.server.instrumented():
            self.skipTest("the library needs a sanitizer's runtime")
        self.output("cc", "-o", self.folder / "program", RELEASED / "program.c", LIBRARY)
        self.assertEqual(self.output(self.folder / "program", self.server.address),
                         "60 1 2 161\nevent 1 0 aa 80\n")


if __name__ == "__main__":
    lab.main()
