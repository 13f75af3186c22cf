# SPDX-License-Identifier: BSD-2-Clause
"""Links the options and settings in a guide's sentences to their entries.

Several commands have an option such as --wait, and so does Helm. If the code span has the command,
as in `dht fetch --wait`, that decides. Otherwise the text around the span does: see owners_of().
Blocks get no links, because dragging the mouse from a link does not select.
"""
import collections
import html
import re
from collections.abc import Iterable, Iterator

from .entries import Entry, option_place
from .markup import href, link_to, one_line, plain

OPTION = re.compile(r"(?<![^\s\[])--?[A-Za-z][\w-]*")
SPAN = re.compile(r"(?s)<(pre|a|h\d|dt)\b.*?</\1>|(<code\b[^>]*>)(?P<text>[^<]*)</code>")
# What ends a sentence, a paragraph, and a section.
PARAGRAPH = r"</?(?:p|li|tr|pre|dd|h\d)\b[^>]*>"
SENTENCE = rf"{PARAGRAPH}|[.?](?:</\w+>)?\s"
SECTION = r"<h\d\b"

Uses = collections.Counter[tuple[str, str]]  # how often a command is shown with an option


def around(body: str, span: re.Match[str], border: str) -> str:
    """The part of the body that has the span, up to the next border on each side."""
    start = max((one.end() for one in re.finditer(border, body[:span.start()])), default=0)
    end = re.compile(border).search(body, span.end())
    return body[start:end.start() if end else None]


def nearest_block(name: str, body: str, span: re.Match[str]) -> str:
    """The block of the span's section that has this option and is closest to the span, if any."""
    def between(block: re.Match[str]) -> str:
        return body[block.end():span.start()] + body[span.end():block.start()]

    blocks = [block for block in re.finditer(r"(?s)<pre\b.*?</pre>", body)
              if name in OPTION.findall(block[0]) and not re.search(SECTION, between(block))]
    return min(blocks, key=lambda block: len(between(block)))[0] if blocks else ""


def count(pattern: str, markup: str) -> int:
    return len(re.findall(rf"(?i)(?<![\w/.-]){pattern}(?![\w-])", one_line(plain(markup))))


class Mentions:
    def __init__(self, entries: list[Entry], guides: Iterable[str]) -> None:
        self.options = {(one.owner, one.name): one for one in entries if one.kind == "option"}
        self.settings = [one for one in entries if one.kind == "setting"]
        self.commands = {owner for owner, _ in self.options}
        self.commands.update(one.name for one in entries if one.kind == "command")
        self.all_uses = self.uses("".join(guides))

    def option(self, command: str, name: str) -> Entry | None:
        """The entry of a command's own option, or else of its program's general one."""
        words = command.split()
        owners = (" ".join(words[:length]) for length in range(len(words), 0, -1))
        return next(filter(None, (self.options.get((owner, name)) for owner in owners)), None)

    def command_of(self, line: str) -> str:
        """The command of dht that a line runs, or else its first word."""
        words = line.rpartition(" -- ")[2].split()  # as in kubectl exec POD -- dht ping
        for start, program in enumerate(words):
            # After a word such as sudo, but not as the value of an option.
            if program in self.commands and not any(map(OPTION.match, words[:start])):
                rest = re.sub(r"^(-\S+ \S+ )*", "", " ".join(words[start + 1:])).split()
                names = (" ".join((program, *rest[:length])) for length in (2, 1, 0))
                command = next(name for name in names if name in self.commands)
                if start == 0 or command != program:
                    return command
        return words[0] if words else ""

    def uses(self, markup: str) -> Uses:
        """The options that the blocks and code spans pass to commands, also to other programs."""
        def lines() -> Iterator[str]:
            typed = re.sub(r'(?s)<span class="(prompt|output|comment)">.*?</span>', "", markup)
            for tag, code in re.findall(r"(?s)<(pre|code)\b[^>]*>(.*?)</\1>", typed):
                text = plain(code).replace("\\\n", " ") if tag == "pre" else one_line(plain(code))
                yield from re.split(r"[\n|;&(]", re.sub(r"'[^']*'", "''", text))
        return collections.Counter(
            (self.command_of(line), name) for line in lines() if not OPTION.match(line.strip())
            for name in OPTION.findall(line))

    def owners_of(self, names: list[str], body: str, span: re.Match[str]) -> set[str]:
        """The commands to which options without a command may belong. Each kind of evidence, from
        the nearest to the farthest, keeps those that it favours most."""
        sentence, paragraph, section = (around(body, span, border)
                                        for border in (SENTENCE, PARAGRAPH, SECTION))
        name, in_section, in_page = names[0], self.uses(section), self.uses(body)
        ours = {one for one in self.commands if (one, name) in self.options
                and all(self.option(one, other) for other in names)}
        others = {one for one, used in in_page if used == name and one not in self.commands}
        # A letter could be any program's, so it needs its command in the same sentence.
        is_long = name.startswith("--")
        reach = body if is_long else sentence
        owners = others | {one for one in ours if count(re.escape(one), reach)
                           or is_long and (in_page[one, name] or self.all_uses[one, name])}
        in_block = self.uses(nearest_block(name, body, span))
        beside = set(OPTION.findall(plain(sentence))) - set(names)

        def evidence(command: str) -> tuple[int, ...]:
            whole = re.escape(command)
            # "The follower" speaks of dht follow. "Share" is mostly part of "share key".
            verb = re.escape(command.split()[-1]) + r"(?:e?s|ers?|ed|ing)?(?! key)"
            return (count(whole, sentence) > 0,
                    sum((command, other) in self.options for other in beside),
                    in_block[command, name] > 0, in_section[command, name],
                    count(whole, paragraph), count(verb, sentence),
                    self.all_uses[command, name] > 0, count(verb, paragraph),
                    count(verb, section), in_page[command, name], self.all_uses[command, name])
        best = max(map(evidence, owners), default=())
        return {one for one in owners if evidence(one) == best}

    def option_places(self, text: str, body: str, span: re.Match[str]) -> dict[str, str]:
        """Where each option of a code span leads. In doubt, that is its row in the index."""
        names = OPTION.findall(text.rpartition(" -- ")[2])
        if not names:
            return {}
        owners = self.owners_of(names, body, span) if OPTION.match(text) else \
            {self.command_of(text)}
        if not owners or not owners <= self.commands:
            return {}
        if len(owners) > 1:
            return {name: option_place(name) for name in names}
        command, = owners
        entries = (self.option(command, name) for name in names)
        return {one.name: one.place for one in entries if one}

    def setting(self, text: str, body: str, span: re.Match[str]) -> Entry | None:
        """The setting that a code span names, with or without a value."""
        name = re.split(r" ?=", text)[0]
        for one in self.settings:
            # The client's settings are ordinary words, such as "server".
            if one.name == name and (not one.owner.endswith(".ini")
                                     or "client.ini" in around(body, span, PARAGRAPH)):
                return one
        fitting = [one for one in self.settings if one.name.endswith(f".{name}")]
        if len(fitting) == 1 and ("_" in name or f"{name} = " in around(body, span, SECTION)):
            return fitting[0]
        return None

    def linked(self, page: str, body: str, with_options: bool) -> str:
        def link(span: re.Match[str]) -> str:
            if not span["text"]:
                return span[0]
            text = one_line(html.unescape(span["text"]))
            setting = self.setting(text, body, span)
            if setting:
                return link_to(href(page, setting.place), span[0])
            places = self.option_places(text, body, span) if with_options else {}
            marked = OPTION.sub(lambda name: link_to(href(page, places[name[0]]), name[0])
                                if name[0] in places else name[0], span["text"])
            return f"{span[2]}{marked}</code>"
        return SPAN.sub(link, body)
