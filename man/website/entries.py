# SPDX-License-Identifier: BSD-2-Clause
"""Finds the entries of commands, options and settings in the manual pages, and makes their index.

An entry is an item of a list. Its first macro gives its kind: `.It Cm` at the top of the section
COMMANDS, `.It Fl` in a page of section 1 or 8, and `.It Ic` in a page of section 5.
"""
import dataclasses
import html
import posixpath
import re

from .markup import href, link_to, one_line, plain

INDEX = "man/entries.html"


@dataclasses.dataclass(frozen=True)
class Entry:
    kind: str  # "command", "option" or "setting"
    name: str  # "dht publish", "--wait" or "share.to"
    owner: str  # the program of a command, the command of an option, or the file of a setting
    page: str
    anchor: str
    about: str = ""  # the first sentence

    @property
    def place(self) -> str:
        return f"{self.page}#{self.anchor}"


def arguments_of(macro: str, term: str) -> list[str]:
    """What a macro such as Fl marks in the term of a list's item."""
    return [one_line(plain(one))
            for one in re.findall(rf'(?s)<code class="{macro}"[^>]*>(.*?)</code>', term)]


def first_sentence(markup: str) -> str:
    text = one_line(plain(re.split(r"<(?:p|dl|ul|div|/dd)\b", markup, maxsplit=1)[0]))
    return re.split(r"(?<=\.) (?=[A-Za-z\"])", text, maxsplit=1)[0]


class Manual:
    """A manual page with its entries. Each has an id that names it, such as dht-publish--wait,
    because mandoc's ids, such as wait~2, change when another command gets the same option."""

    def __init__(self, page: str, body: str) -> None:
        self.page = page
        self.title, self.section, _ = posixpath.basename(page).rsplit(".", 2)
        self.program = self.title.partition("-")[0]  # dht-share(1) has commands of dht
        self.entries: list[Entry] = []
        self.heading, self.depth, self.command = "", 0, self.program
        self.body = re.sub(r'(?s)<h2 id="([^"]*)"|</?dl\b|<dt(?: id="([^"]*)")?>(.*?)</dt>',
                           self.read, body)

    def read(self, match: re.Match[str]) -> str:
        """Takes a heading, the start or end of a list, or a term. Returns its replacement."""
        heading, old_id, term = match.groups()
        if heading:
            self.heading, self.command = heading, self.program
        elif term is None:
            self.depth += 1 if match[0] == "<dl" else -1
        elif new := self.entries_of(term, first_sentence(match.string[match.end():])):
            self.entries += new
            new_id = new[0].anchor
            term = re.sub(r'(<a class="permalink" href="#)[^"]*', rf"\g<1>{new_id}", term, count=1)
            kept = f'<span id="{old_id}"></span>' if old_id not in (None, new_id) else ""
            return f'<dt id="{new_id}" data-owner="{new[0].owner}">{kept}{term}</dt>'
        return match[0]

    def entries_of(self, term: str, about: str) -> list[Entry]:
        macro = re.match(r'(?:<a [^>]*>)?<code class="(\w+)"|', term)
        kind = macro and macro[1]
        if kind == "Ic" and self.section == "5":
            name = arguments_of("Ic", term)[0]
            return [Entry("setting", name, self.title, self.page, name, about)]
        if kind == "Fl" and self.section in "18":
            names = arguments_of("Fl", term)
            long = next((name for name in names if name.startswith("--")), names[0])
            return self.options(names, self.command.replace(" ", "-") + long)
        if kind == "Cm" and self.heading == "COMMANDS" and self.depth == 1:
            return self.commands(term, about)
        return []

    def options(self, names: list[str], anchor: str) -> list[Entry]:
        return [Entry("option", name, self.command, self.page, anchor) for name in names]

    def commands(self, term: str, about: str) -> list[Entry]:
        """The command, its subcommands as in `keys [list | add]`, and its synopsis's options."""
        words = arguments_of("Cm", term)
        is_choice = "|" in plain(term) and len(words) > 2
        self.command = " ".join((self.program, *(words[:1] if is_choice else words)))
        names = [self.command, *(f"{self.command} {word}" for word in words[1:] if is_choice)]
        anchor = self.command.replace(" ", "-")
        return [*(Entry("command", name, self.program, self.page, anchor, about) for name in names),
                *self.options(arguments_of("Fl", term), anchor)]

    def contents(self) -> dict[str, str]:
        """The page's commands without their subcommands: id → name."""
        commands = (one for one in self.entries if one.kind == "command")
        return {one.anchor: one.name for one in commands
                if one.anchor == one.name.replace(" ", "-")}


def merged(manuals: list[Manual]) -> list[Entry]:
    """The entries of all pages, each once. An option's own entry replaces its place in a synopsis,
    and the commands of dht-share(1) replace those in dht(1) that only point to them."""
    moved = {" ".join(one.name.split()[:2]) for manual in manuals for one in manual.entries
             if one.kind == "command" and manual.title != manual.program}
    return list({(one.owner, one.name): one for manual in manuals for one in manual.entries
                 if manual.title != manual.program
                 or " ".join(one.name.split()[:2]) not in moved}.values())


def option_place(name: str) -> str:
    """The index's row for an option, which names all commands that have it."""
    return f"{INDEX}#option{name}"


def described(entries: list[Entry]) -> str:
    rows = "".join(f"<dt>{link_to(href(INDEX, one.place), f'<code>{one.name}</code>')}</dt>"
                   f"<dd>{html.escape(one.about)}</dd>\n"
                   for one in sorted(entries, key=lambda one: one.name))
    return f'<dl class="index">\n{rows}</dl>\n'


def index(entries: list[Entry], programs: list[str]) -> str:
    """The body of the page INDEX. programs: the names of their pages, such as dhtd(8)."""
    def grouped(kind: str) -> dict[str, list[Entry]]:
        chosen = [one for one in entries if one.kind == kind]
        return {owner: [one for one in chosen if one.owner == owner]
                for owner in sorted({one.owner for one in chosen})}

    body = "<h1>Index of commands, options and settings</h1>\n"
    body += f"<p>The programs themselves are described in {', '.join(programs)}.</p>\n"
    for program, commands in grouped("command").items():
        body += f"<h2>Commands of {program}</h2>\n{described(commands)}"
    options = [one for group in grouped("option").values() for one in group]
    body += '<h2>Options</h2>\n<dl class="index">\n'
    names = sorted({one.name for one in options})
    for name in sorted(names, key=lambda name: name.lstrip("-").lower()):
        links = ", ".join(link_to(href(INDEX, one.place), one.owner)
                          for one in options if one.name == name)
        body += f'<dt id="option{name}"><code>{name}</code></dt><dd>{links}</dd>\n'
    body += "</dl>\n"
    for file, settings in grouped("setting").items():
        body += f"<h2>Settings in {file}</h2>\n{described(settings)}"
    return body
