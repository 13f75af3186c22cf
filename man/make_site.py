# SPDX-License-Identifier: BSD-2-Clause
"""Makes the manual a web site, with mandoc and lowdown. `make html` runs it.

    make_site.py FOLDER VERSION

FOLDER is replaced. Each page has the place of its source in the tree, and a README.md becomes the
index.html of its folder. The pages need no script and no server.

DHT_SOURCE_URL is the address of the tree on a forge, to which a file's path can be appended. Links
into the source lead there. Without it they are plain text. The page of downloads also shows
DHT_GIT_URL, DHT_RELEASE_URL and DHT_APT_URL, if they are set.
"""
import collections
import dataclasses
import html
import os
import pathlib
import posixpath
import re
import shutil
import subprocess
import sys
import urllib.parse

from website import blocks, download, entries, mentions, news
from website.markup import href, one_line, plain

TOP = pathlib.Path(__file__).resolve().parents[1]
FOLDERS = ("archive", "bench", "container", "doc", "examples", "src", "tests")  # with Markdown
TEXTS = ("COPYING", "debian/dht.README.Debian")  # shown as they are
PICTURES = ("doc/*.png", "doc/*.svg")
REFERENCE = "man/index.html"
MENU = {"Guides": "doc/index.html", "Reference": REFERENCE, "Index": entries.INDEX,
        "Download": download.DOWNLOAD, "Install": "doc/install.html", "News": "NEWS.html"}
SECTIONS = {"1": "Commands", "8": "The server and its administration", "5": "Configuration files",
            "7": "Guides and interfaces", "3": "The library for C"}
CONTENTS_FROM = 5  # headings: a guide with fewer needs no table of contents
LOWDOWN = (os.environ.get("LOWDOWN") or "lowdown", "-Thtml", "--html-no-skiphtml",
           "--html-no-escapehtml", "--html-no-owasp", "--html-no-head-ids", "--out-no-smarty",
           "--parse-no-autolink", "--parse-no-metadata", "--parse-no-super")
PAGE = """<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{title}</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="{style}">
</head>
<body>
<nav class="menu">{menu}</nav>
<main>
{body}</main>
<footer>{footer}</footer>
</body>
</html>
"""


def convert(*command: str) -> str:
    return subprocess.check_output(command, cwd=TOP, encoding="utf-8")


def found(*patterns: str) -> list[str]:
    """The paths of the tree that fit these patterns, relative to its top."""
    return sorted(str(path.relative_to(TOP)) for one in patterns for path in TOP.glob(one))


def manual_as_html(source: str) -> str:
    body = convert("mandoc", "-Thtml", "-Ofragment", source)
    # mandoc makes a reference a link without an address, and a section a first-level heading.
    body = re.sub(r'(?s)<a class="(?:Xr|In)">(.*?)</a>', r"\1", body)
    body = re.sub(r"<(/?)h([12])\b", lambda match: f"<{match[1]}h{int(match[2]) + 1}", body)
    body = re.sub(r'(?s)<h2 class="Sh" (id="[^"]*")><a [^>]*>(.*?)</a></h2>',
                  lambda match: f"<h2 {match[1]}>{one_line(match[2])}</h2>", body)
    # An example of one line, .Dl, becomes a block like the longer ones.
    body = re.sub(r'(?s)(<div class="Bd Bd-indent">)<code class="Li">(.*?)</code>(?=</div>)',
                  lambda match: f"{match[1]}<pre>{one_line(match[2])}</pre>", body)
    return re.sub(r'(?s)<table class="head">.*?</table>', "", body)


def with_sessions(source: str, body: str) -> str:
    try:
        return blocks.with_sessions(body)
    except blocks.UnfinishedCommand as line:
        sys.exit(f"make_site.py: {source}: a block ends within this command: {line}")


def with_anchors(body: str) -> str:
    """Gives each heading the id that it has on a forge, because the guides' links use those."""
    seen: collections.Counter[str] = collections.Counter()

    def heading(match: re.Match[str]) -> str:
        name = re.sub(r"[^\w -]", "", plain(match[2]).lower()).replace(" ", "-")
        seen[name] += 1
        name += f"-{seen[name] - 1}" if seen[name] > 1 else ""
        return f'<{match[1]} id="{name}">{match[2]}</{match[1]}>'
    return re.sub(r"<(h[1-6])>(.*?)</\1>", heading, body)


def with_contents(body: str, commands: dict[str, str] | None = None) -> str:
    """Puts a table of contents before the first section. commands: the id of each → its name."""
    def listed(links: dict[str, str], kind: str) -> str:
        items = "".join(f'<li><a href="#{name}">{html.escape(plain(text))}</a></li>\n'
                        for name, text in links.items())
        return f'<ul class="{kind}">\n{items}</ul>'

    headings = dict(re.findall(r'<h2 id="([^"]*)">(.*?)</h2>', body))
    if len(headings) < CONTENTS_FROM and not commands:
        return body
    lists = listed(headings, "sections") + (listed(commands, "commands") if commands else "")
    return body.replace("<h2 ", f'<nav class="contents">{lists}</nav>\n<h2 ', 1)


class Site:
    def __init__(self, folder: pathlib.Path, version: str, addresses: download.Addresses) -> None:
        self.folder, self.version, self.addresses = folder, version, addresses
        self.guides = {path: with_sessions(path, convert(*LOWDOWN, path))
                       for path in found("*.md", *(f"{name}/**/*.md" for name in FOLDERS))}
        self.manuals = {
            path: entries.Manual(f"{path}.html", with_sessions(path, manual_as_html(path)))
            for path in found("man/*.[1-9]")}
        self.entries = entries.merged(list(self.manuals.values()))
        self.mentions = mentions.Mentions(self.entries, self.guides.values())
        self.places = {"man": REFERENCE}  # a path of the tree → its file in the site
        self.places.update((path, f"{path}.html") for path in (*self.manuals, "NEWS", *TEXTS))
        for path in self.guides:
            self.places[path] = re.sub(r"(^|/)README\.html$", r"\1index.html", f"{path[:-2]}html")
            if posixpath.basename(path) == "README.md":
                self.places[posixpath.dirname(path)] = self.places[path]
        self.names: dict[str, tuple[str, str]] = {}  # "dht(1)" → its page, and what it is about
        self.read_names()

    def read_names(self) -> None:
        for path in self.manuals:
            head, about = re.findall(r"(?ms)^\.Sh NAME$(.*?)^\.Nd (.*?)$",
                                     (TOP / path).read_text("utf-8"))[0]
            for name in re.findall(r"(?m)^\.Nm (\S+)", head):
                self.names[f"{name}({path[-1]})"] = self.places[path], about
        rules = (TOP / "man/local.mk").read_text("utf-8")
        for name, guide in re.findall(r"(?m)^\t(dht-[\w-]+)=([\w-]+)", rules):
            title = (TOP / f"doc/{guide}.md").read_text("utf-8").partition("\n")[0]
            self.names[f"{name}(7)"] = self.places[f"doc/{guide}.md"], title.removeprefix("# ")

    def title_of(self, guide: str, anchor: str) -> str:
        """The title of a guide. That of README.md is only the project's name, so a link to one of
        its sections gets the section's heading."""
        headings = dict(re.findall(r'<h\d id="([^"]*)">(.*?)</h\d>',
                                   with_anchors(self.guides[guide])))
        heading = headings.get(anchor) if guide == "README.md" else None
        return f"<cite>{heading or next(iter(headings.values()), guide)}</cite>"

    def link_paths(self, source: str, body: str) -> str:
        """Turns a guide's links to files of the tree into links of the site. The site has no
        Markdown files, so a link that shows such a name shows the page's title instead."""
        def link(match: re.Match[str]) -> str:
            name, mark, anchor = html.unescape(match[1]).partition("#")
            if not name or "://" in name:
                return match[0]
            path = posixpath.normpath(posixpath.join(posixpath.dirname(source), name))
            if path in self.places:
                address = href(self.places[source], self.places[path])
            elif self.addresses.source:
                address = f"{self.addresses.source}/{urllib.parse.quote(path)}"
            else:
                return match[2]
            shows_name = path in self.guides and plain(match[2]).endswith(".md")
            text = self.title_of(path, anchor) if shows_name else match[2]
            return f'<a href="{html.escape(address + mark + anchor)}">{text}</a>'
        return re.sub(r'(?s)<a href="([^"]*)">(.*?)</a>', link, body)

    def link_names(self, page: str, body: str) -> str:
        """Links each name such as dht(1), except in examples, headings, tags and other links."""
        def link(match: re.Match[str]) -> str:
            goal, _ = self.names.get(match[0], (page, ""))
            return match[0] if goal == page else f'<a href="{href(page, goal)}">{match[0]}</a>'
        return re.sub(r"(?s)<(pre|a|h\d)\b.*?</\1>|<[^>]*>|\w[\w.-]*\(\d\)", link, body)

    def write(self, page: str, title: str, body: str) -> None:
        menu = "\n".join(f'<a href="{href(page, goal)}">{html.escape(text)}</a>' for text, goal
                         in {f"dht {self.version}": "index.html", **MENU}.items())
        footer = (f'The manual of dht {html.escape(self.version)}. '
                  f'<a href="{href(page, download.DOWNLOAD)}">Source and packages</a>')
        path = self.folder / page
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(PAGE.format(title=html.escape(title), style=href(page, "site.css"),
                                    menu=menu, body=self.link_names(page, body), footer=footer),
                        "utf-8")

    def write_guide(self, source: str, body: str) -> None:
        page = self.places[source]
        body = self.link_paths(source, with_anchors(body))
        # NEWS names old options, and has no markup for the commands to which they belong.
        body = self.mentions.linked(page, body, with_options=source != "NEWS")
        title = re.search(r"<h1.*?</h1>", body)
        self.write(page, plain(title[0]) if title else source, with_contents(body))

    def write_manual(self, manual: entries.Manual) -> None:
        name = f"{manual.title}({manual.section})"
        body = self.mentions.linked(manual.page, manual.body, with_options=manual.section == "7")
        self.write(manual.page, name, f"<h1>{name}</h1>{with_contents(body, manual.contents())}")

    def write_reference(self) -> None:
        body = "<h1>The manual pages</h1>\n"
        for number, title in SECTIONS.items():
            rows = "".join(f"<dt>{name}</dt><dd>{html.escape(about)}</dd>\n"
                           for name, (_, about) in sorted(self.names.items()) if name[-2] == number)
            body += f"<h2>{title}</h2>\n<dl>\n{rows}</dl>\n"
        self.write(REFERENCE, "dht's manual pages", body)

    def write_index(self) -> None:
        programs = sorted(f"{one.title}({one.section})" for one in self.manuals.values()
                          if one.section in "18")
        self.write(entries.INDEX, "Index of commands, options and settings",
                   with_contents(with_anchors(entries.index(self.entries, programs))))

    def write_all(self) -> None:
        self.folder.mkdir(parents=True)
        # The style comes first, because main() recognizes the folder of an earlier run by it.
        shutil.copyfile(TOP / "man/site.css", self.folder / "site.css")
        for source, body in self.guides.items():
            self.write_guide(source, body)
        self.write_guide("NEWS", news.as_html((TOP / "NEWS").read_text("utf-8"), self.guides))
        for manual in self.manuals.values():
            self.write_manual(manual)
        for source in TEXTS:
            name, text = posixpath.basename(source), (TOP / source).read_text("utf-8")
            self.write(self.places[source], name,
                       f'<h1>{name}</h1>\n<pre class="text">{html.escape(text)}</pre>\n')
        self.write_reference()
        self.write_index()
        self.write(download.DOWNLOAD, "Source and packages",
                   blocks.with_sessions(download.as_html(self.version, self.addresses)))
        for source in found(*PICTURES):
            shutil.copyfile(TOP / source, self.folder / source)


def address(field: str) -> str:
    variable = f"DHT_{field.upper()}_URL"
    value = os.environ.get(variable, "")
    if value and not re.fullmatch(r"https?://[^/\s]\S*", value):
        sys.exit(f"make_site.py: {variable} must begin with https:// or http://, and have no space")
    if "@" in "".join(value.split("/")[2:3]):
        sys.exit(f"make_site.py: {variable} has a user or a password, which the site would show")
    return value.rstrip("/")


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: make_site.py FOLDER VERSION")
    folder = pathlib.Path(sys.argv[1])
    for program in ("mandoc", LOWDOWN[0], "bash"):
        if not shutil.which(program):
            sys.exit(f"make_site.py: the web site needs {program}, which is not installed")
    addresses = download.Addresses(*(address(field.name)
                                     for field in dataclasses.fields(download.Addresses)))
    try:
        if folder.exists() and any(folder.iterdir()) and not (folder / "site.css").exists():
            sys.exit(f"make_site.py: {folder} has other files, and would be replaced")
        site = Site(folder, sys.argv[2], addresses)
        if folder.exists():
            shutil.rmtree(folder)
        site.write_all()
    except OSError as error:
        sys.exit(f"make_site.py: {error.filename or folder}: {error.strerror or error}")


if __name__ == "__main__":
    main()
