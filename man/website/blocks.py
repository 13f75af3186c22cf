# SPDX-License-Identifier: BSD-2-Clause
"""Marks the prompts, comments and output of a terminal session, so that a copy of its block has
only the commands. site.css makes the marked parts unselectable.

A block is a session if it is a `console` fence, or if it names no language and begins with a
prompt. All other blocks, such as files and commands without prompts, are copied whole.
"""
import html
import os
import re
import subprocess
from collections.abc import Iterator

from .markup import plain

# No command begins with a capitalized word, so "# A note" is a comment and "# HELP x" is output.
PROMPT = re.compile(r"[#$] (?![A-Z][A-Za-z']*[,.:]?(\s|$))(?=\S)")
BLOCK = re.compile(r'(?s)<pre>(?:<code(?: class="language-([^"]*)")?>)?(.*?)</pre>')


class UnfinishedCommand(Exception):
    """A block ends within a command, for example because a quote is not closed."""


def is_unfinished(command: str) -> bool:
    """Whether a shell would wait for another line. bash only parses the command."""
    run = subprocess.run(["bash", "-n"], input=f"{command}\n", capture_output=True, check=False,
                         encoding="utf-8", env={**os.environ, "LC_ALL": "C"})
    is_continued = (len(command) - len(command.rstrip("\\"))) % 2 == 1
    return is_continued or bool(re.search("unexpected EOF|end.of.file", run.stderr))


def without_comment(command: str) -> str:
    """Cuts off a comment at the end, which an interactive zsh would take for arguments."""
    for mark in re.finditer(r"[ \t]+(?=#.*\Z)", command):
        if not is_unfinished(command[:mark.start()]):
            return command[:mark.start()]
    return command


def parts(session: str) -> Iterator[tuple[str, str]]:
    """Splits a session into pairs of a kind and a text. The texts add up to the session."""
    lines = session.splitlines()
    while lines:
        line = lines.pop(0)
        if not PROMPT.match(line):
            yield "output", f"{line}\n"
            continue
        typed = line[2:]
        while is_unfinished(typed):
            if not lines:
                raise UnfinishedCommand(line)
            typed += f"\n{lines.pop(0)}"
        command = without_comment(typed)
        yield from (("prompt", line[:2]), ("command", command), ("comment", typed[len(command):]),
                    ("command", "\n"))


def with_sessions(body: str) -> str:
    def block(match: re.Match[str]) -> str:
        language, text = match[1], plain(match[2])
        is_session = language == "console" if language else PROMPT.match(text)
        if not is_session:
            return match[0]
        marked = (html.escape(part) if kind == "command"
                  else f'<span class="{kind}">{html.escape(part)}</span>'
                  for kind, part in parts(text) if part)
        return f'<pre class="session">{"".join(marked)}</pre>'
    return BLOCK.sub(block, body)
