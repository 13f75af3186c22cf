# SPDX-License-Identifier: BSD-2-Clause
"""Finds the conditions in a C file, and wraps each in RULE() of rule.h.

    condition                                     switched off, it is
    an operand of &&                              true
    an operand of ||                              false
    that of an `if` or a ?:, unless it is an ||   false
    a truth value in arithmetic: n += a < b       false

A truth value is a comparison, a negation, an &&, or a name that begins with is_, has_ or was_, or
that the file and the headers of its folder declare only as bool.

Assertions, the preprocessor's lines and all that is outside functions are left alone. This is no
parser of C: it relies on brackets, and on the low precedence of these operators.
"""
import dataclasses
import re

TOKEN = re.compile(r"""(?P<skip> /\*.*?\*/ | //[^\n]* | ^\#(?:\\\n|[^\n])* )
                       | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*'
                       | \w+ | && | \|\| | (?:<<|>>|[-+*/%&|^<>=!])=
                       | -> | << | >> | \+\+ | -- | \S""", re.S | re.M | re.X)
OPENING, CLOSING = {"(", "[", "{"}, {")", "]", "}"}
# What ends an operand of ||. An operand of && also ends at an &&.
LIMITS = {"||", "?", ":", ",", ";", "return", "=", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=",
          "<<=", ">>="}
COMPARISONS = {"==", "!=", "<", ">", "<=", ">="}
# What ends an operand of + or *.
TERM_LIMITS = LIMITS | COMPARISONS | {"&&", "+", "-", "*", "/", "%", "<<", ">>", "&", "|", "^"}


@dataclasses.dataclass(frozen=True)
class Condition:
    start: int  # offsets in the file
    end: int
    neutral: bool  # its value when it is switched off
    line: int
    function: str
    text: str


class Source:
    def __init__(self, text, headers):
        self.text = text
        self.booleans = set(re.findall(r"\bbool (\w+)", headers + text))
        self.booleans -= set(re.findall(r"\b(?:int|unsigned|\w+_t) (\w+)", headers + text))
        self.tokens = [token for token in TOKEN.finditer(text) if not token["skip"]]
        self.words = [token[0] for token in self.tokens]
        self.partner = {}  # the index of each bracket's other half
        stack = []
        for i, word in enumerate(self.words):
            if word in OPENING:
                stack.append(i)
            elif word in CLOSING:
                self.partner[i] = stack.pop()
                self.partner[self.partner[i]] = i

    def outer(self, first, last):
        """The indexes from first to last, without those inside brackets."""
        while first <= last:
            yield first
            first = self.partner[first] if self.words[first] in OPENING else first + 1

    def far_end(self, i, step, limits):
        """The outermost token of the operand on the left (step -1) or the right (1) of token i."""
        inward, outward = (OPENING, CLOSING) if step > 0 else (CLOSING, OPENING)
        while self.words[i + step] not in limits | outward:
            i += step
            if self.words[i] in inward:
                i = self.partner[i]
        return i

    def functions(self):
        """Yields the name of each, and the indexes of its braces."""
        for i in self.outer(0, len(self.words) - 1):
            if self.words[i] == "{" and self.words[i - 1] == ")":
                yield self.words[self.partner[i - 1] - 1], i, self.partner[i]

    def truth_values(self, first, last):
        """Yields these tokens as a condition if they are a truth value, or the branches of their
        ?: that are."""
        outer = list(self.outer(first, last))
        words = [self.words[i] for i in outer]
        if words == ["(", ")"]:
            yield from self.truth_values(first + 1, last - 1)
        elif "?" in words:
            colon = outer[words.index(":")]
            yield from self.truth_values(outer[words.index("?")] + 1, colon - 1)
            yield from self.truth_values(colon + 1, last)
        elif "||" not in words and self.is_truth_value(words):
            yield first, last, False

    def is_truth_value(self, words):
        if TERM_LIMITS.intersection(words):
            return "&&" in words or not COMPARISONS.isdisjoint(words)
        member = re.fullmatch(r"(?:[\w\[\]]+(?:\.|->))*(\w+)(?:\(\)|\[\])?", "".join(words))
        if member:
            return member[1] in self.booleans or member[1].startswith(("is_", "has_", "was_"))
        return words[:1] == ["!"]

    def is_arithmetic(self, i):
        """Whether token i is a +, - or * between two operands. Only these have spaces around."""
        start, end = self.tokens[i].span()
        return re.fullmatch(r"\s[-+*]\s", self.text[start - 1:end + 1])

    def spans(self, i):
        """Yields the conditions that token i makes: first token, last token, neutral value."""
        word = self.words[i]
        if word in ("&&", "||"):
            limits = LIMITS | {word}
            yield self.far_end(i, -1, limits), i - 1, word == "&&"
            yield i + 1, self.far_end(i, 1, limits), word == "&&"
        elif word in ("if", "?"):
            first, last = ((i + 2, self.partner[i + 1] - 1) if word == "if" else
                           (self.far_end(i, -1, LIMITS - {"||"}), i - 1))
            if all(self.words[k] != "||" for k in self.outer(first, last)):
                yield first, last, False
        elif word in ("+=", "-=", "|="):
            yield from self.truth_values(i + 1, self.far_end(i, 1, {",", ";"}))
        elif self.is_arithmetic(i):
            yield from self.truth_values(self.far_end(i, -1, TERM_LIMITS), i - 1)
            yield from self.truth_values(i + 1, self.far_end(i, 1, TERM_LIMITS))

    def conditions(self):
        """All of them. One that contains another comes before it."""
        found = set()
        for function, i, close in self.functions():
            while i < close:
                for first, last, neutral in self.spans(i):
                    start, end = self.tokens[first].start(), self.tokens[last].end()
                    found.add(Condition(start, end, neutral, self.text.count("\n", 0, start) + 1,
                                        function, " ".join(self.text[start:end].split())))
                is_assertion = self.words[i] in ("assert", "static_assert")
                i = self.partner[i + 1] if is_assertion else i + 1
        return sorted(found, key=lambda one: (one.start, -one.end))


def rewrite(text, first_number, headers):
    """Returns the text with a RULE() for each condition, and the conditions by their numbers."""
    found = Source(text, headers).conditions()
    insertions = []
    for number, one in enumerate(found, first_number):
        insertions += [(one.start, f"RULE({number}, {int(one.neutral)}, "), (one.end, ")")]
    for at, words in reversed(sorted(insertions, key=lambda insertion: insertion[0])):
        text = text[:at] + words + text[at:]
    return text, found
