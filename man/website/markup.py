# SPDX-License-Identifier: BSD-2-Clause
"""Small helpers for the HTML that mandoc and lowdown print."""
import html
import posixpath
import re
import urllib.parse


def plain(markup: str) -> str:
    return html.unescape(re.sub(r"<[^>]*>", "", markup))


def one_line(text: str) -> str:
    return " ".join(text.split())


def href(page: str, goal: str) -> str:
    """The address of one file of the site, as seen from another. The goal may have an anchor."""
    path, mark, anchor = goal.partition("#")
    path = posixpath.relpath(path, posixpath.dirname(page) or ".")
    return urllib.parse.quote(path) + mark + urllib.parse.quote(anchor)


def link_to(address: str, markup: str) -> str:
    return f'<a href="{html.escape(address)}">{markup}</a>'
