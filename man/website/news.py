# SPDX-License-Identifier: BSD-2-Clause
"""Gives NEWS headings and lists.

A release begins with a line "dht VERSION". A subheading is an indented line that stands alone and
ends no sentence. An item begins with "*", and its further lines are indented more.
"""
import html
import re
from collections.abc import Container

from .markup import link_to, one_line


def inline(text: str) -> str:
    """Marks the options as code, so that no line ends after their hyphens."""
    return re.sub(r"(?<![\w-])--\w[\w-]*", r"<code>\g<0></code>", html.escape(one_line(text)))


def as_html(news: str, guides: Container[str]) -> str:
    """The path of a guide becomes a link, unless that guide no longer exists."""
    body = "<h1>News</h1>\n"
    for paragraph in re.split(r"\n\s*\n", news.strip("\n")):
        text, *items = re.split(r"(?m)^ {0,3}\* ", paragraph)
        if re.fullmatch(r"dht \d\S*\n?", text):
            body += f"<h2>{inline(text)}</h2>\n"
        elif re.fullmatch(r" +.*[^.:\n]\n?", text):
            body += f"<h3>{inline(text)}</h3>\n"
        elif text:
            body += f"<p>{inline(text)}</p>\n"
        if items:
            body += "<ul>\n" + "".join(f"<li>{inline(item)}</li>\n" for item in items) + "</ul>\n"
    return re.sub(r"[\w/-]+\.md\b",
                  lambda path: link_to(path[0], path[0]) if path[0] in guides else path[0],
                  body.replace("</ul>\n<ul>\n", ""))
