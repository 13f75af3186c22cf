# SPDX-License-Identifier: BSD-2-Clause
"""The words that the programs can put into the field "code" of a JSON error, read from a tree's
source."""
import re

TOKEN = re.compile(r'''/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\w+|\S''', re.S)
# A function with the parameter `code`, and the parameters before that one.
TAKES_CODE = re.compile(r"(\w+)\(([^();{}]*)const char \*code\b")
# In a table, and in a struct fault, the code follows the exit status.
AFTER_STATUS = re.compile(r'\bEXIT_\w+,\s+"(\w+)"')
# The problems of dht mirror status are tables whose rows begin with the code.
PROBLEM_TABLES = ("audit.c", "checkup.c")
PROBLEM = re.compile(r'\] = \{"(\w+)"')


def positions(text):
    """{function: the index of its parameter `code`}."""
    return {name: before.count(",") for name, before in TAKES_CODE.findall(text)}


def argument(tokens, index):
    """The tokens of one argument. `tokens` begin after the call's opening parenthesis."""
    depth = 0
    for token in tokens:
        depth += (token in "([{") - (token in ")]}")
        if depth < 0:
            return
        if depth == 0 and token == ",":
            index -= 1
        elif index == 0:
            yield token


def in_file(text, public):
    functions = {**public, **positions(text)}
    tokens = TOKEN.findall(text)
    yield from AFTER_STATUS.findall(text)
    for at, token in enumerate(tokens):
        if token in functions and tokens[at + 1] == "(":
            yield from (word.strip('"') for word in argument(tokens[at + 2:], functions[token])
                        if word.startswith('"'))


def in_source(top):
    public = positions("".join(path.read_text() for path in top.glob("src/**/*.h")))
    codes = set()
    for path in top.glob("src/**/*.c"):
        codes.update(in_file(path.read_text(), public))
        if path.name in PROBLEM_TABLES:
            codes.update(PROBLEM.findall(path.read_text()))
    return codes
