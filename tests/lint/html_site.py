# SPDX-License-Identifier: BSD-2-Clause
"""The web site of `make html` is whole, with and without a forge: each link leads to a file and an
anchor that exist, and shows no name of a Markdown file. Each page can be reached from the first,
and none has lost a word. Its index has each command, option and setting, and it shows no address of
its own but those of the build."""
import html.parser
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import urllib.parse

import tree

FORGE = "https://forge.example/dht/blob/v1/"
ADDRESSES = {"DHT_SOURCE_URL": FORGE, "DHT_GIT_URL": "https://forge.example/dht.git",
             "DHT_RELEASE_URL": "https://forge.example/releases?a=1&b=2",
             "DHT_APT_URL": "https://pages.example/dht/apt"}


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.links, self.anchors, self.text = [], [], ""
        self.feed(path.read_text())

    def handle_starttag(self, tag, attributes):
        values = dict(attributes)
        self.links += [values[name] for name in ("href", "src", "srcset") if name in values]
        self.anchors += [values["id"]] if "id" in values else []
        if tag == "a" and "href" not in values:
            self.links.append("a link without an address")

    def handle_data(self, data):
        self.text += data


def run_script(folder, addresses, **options):
    return subprocess.run([sys.executable, "-B", tree.SRC / "man/make_site.py", folder, "1"],
                          env={**os.environ, **dict.fromkeys(ADDRESSES, ""), **addresses},
                          text=True, **options)


def make_site(folder, addresses):
    run_script(folder, addresses, check=True)
    return {path: Page(path) for path in folder.rglob("*.html")}


def goal_of(path, link):
    """The file and the anchor to which a link within the site leads."""
    name, _, anchor = map(urllib.parse.unquote, link.partition("#"))
    return (path.parent / name).resolve() if name else path, anchor


def link_error(pages, path, link):
    if link.startswith(FORGE):
        return not goal_of(tree.SRC / "file", link.removeprefix(FORGE))[0].exists()
    if re.match("https://|data:", link):
        return False
    goal, anchor = goal_of(path, link)
    return not goal.is_file() or bool(anchor and anchor not in pages[goal].anchors)


def check_links(folder, pages, found):
    for path, page in pages.items():
        for anchor in {one for one in page.anchors if page.anchors.count(one) > 1}:
            found.add(path.relative_to(folder), 1, f"two elements have the id {anchor}")
        for link in page.links:
            if link_error(pages, path, link):
                found.add(path.relative_to(folder), 1, f"a dead link: {link}")
        for name in re.findall(r"<a [^>]*>(?:<\w+>)*([^<]*\.md)<", path.read_text()):
            found.add(path.relative_to(folder), 1, f"a link shows {name} instead of a title")
    reached, new = set(), {folder / "index.html"}
    while new:
        reached |= new
        new = {goal_of(path, link)[0] for path in new for link in pages[path].links}
        new = new.intersection(pages) - reached
    for path in sorted(set(pages) - reached):
        found.add(path.relative_to(folder), 1, "no link leads to this page")


def check_manual(folder, pages, found):
    """The index has each page of the manual, and the site has each word of it."""
    index = folder / "man/index.html"
    listed = {goal_of(index, link)[0] for link in pages[index].links}
    for source in tree.manual_pages().values():
        path = folder / f"{str(source.relative_to(tree.SRC)).removesuffix('.md')}.html"
        if path not in listed:
            found.add(source, 1, "the site's index lacks it")
            continue
        text = re.sub(r"(\[\S*\.md)?\]\([^()]*\)|```\w+", "", source.read_text()) \
            if source.suffix == ".md" else "\n".join(tree.rendered(source).splitlines()[1:])
        for word in set(re.findall(r"[A-Za-z]{4,}", text)):
            if word not in pages[path].text:
                found.add(source, 1, f"its page in the site lacks the word {word}")


def check_entries(folder, pages, found):
    """The index has each item that the roff shows, and a page's contents have its commands."""
    index = folder / "man/entries.html"
    words, goals = pages[index].text, {goal_of(index, link) for link in pages[index].links}
    for source in sorted(tree.SRC.glob("man/*.[158]")):
        roff, path = source.read_text().replace("\\-", "-"), folder / f"man/{source.name}.html"
        program = re.match(r"[a-z]+", source.name)[0]
        terms = " ".join(re.findall(r"(?m)^\.It (Fl .*)", roff))
        for option in re.findall(r"Fl (\S+)", terms):
            if f"option-{option}" not in pages[index].anchors:
                found.add(source, 1, f"the site's index lacks -{option}")
        for setting in re.findall(r"(?m)^\.It Ic (\S+)", roff):
            if (path, setting) not in goals:
                found.add(source, 1, f"the site's index lacks {setting}")
        section = "".join(re.findall(r"(?ms)^\.Sh COMMANDS$(.*?)^\.Sh", roff))
        outermost = re.sub(r"(?ms)(?<=.{2})^\.Bl.*?^\.El", "", section)
        contents = "".join(re.findall(r'(?s)<nav class="contents">.*?</nav>', path.read_text()))
        for command in re.findall(r"(?m)^\.It Cm (\S+)", outermost):
            if not all(f"{program} {command}" in text for text in (words, contents)):
                found.add(source, 1, f"the site's index or the page's contents lack {command}")
    for path, page in pages.items():
        if index not in (goal_of(path, link)[0] for link in page.links):
            found.add(path.relative_to(folder), 1, "its menu lacks the index")


def check_news(folder, found):
    news, page = (tree.SRC / "NEWS").read_text(), (folder / "NEWS.html").read_text()
    body = re.sub(r"(?s).*?</h1>|<nav.*?</nav>|</main>.*", "", page)
    for tag, pattern in (("h2", r"dht \d\S*$"), ("h3", r"  [A-Z][a-z ]*$"), ("li", r"  \* ")):
        if body.count(f"<{tag}") < len(re.findall(f"(?m)^{pattern}", news)):
            found.add("NEWS", 1, f"its page lacks a <{tag}> for a line that begins with {pattern}")
    text = html.unescape(re.sub("<[^>]*>", "", re.sub("<cite>.*?</cite>", "title.md", body)))
    words = [re.sub(r"[\w/-]+\.md\b", "GUIDE", one).split()
             for one in (text, re.sub(r"(?m)^ *\* ", "", news))]
    if words[0] != words[1]:
        found.add("NEWS", 1, "its page has other words")


def check_addresses(page, addresses, found):
    shown = {link.removesuffix("/dht.asc") for link in page.links if "://" in link}
    if shown != {address.rstrip("/") for address in addresses.values()}:
        found.add("man/website/download.py", 1, f"the build has other addresses than {shown}")


def check_mistakes(work, found):
    """A mistake gets a message of one line, and nothing is deleted."""
    own = work / "own"
    own.write_text("kept")
    for folder, addresses, message in (
            (own, {}, "Not a directory"), (work, {}, "has other files"),
            (work / "new", {"DHT_APT_URL": "javascript:1"}, "DHT_APT_URL must begin with"),
            (work / "new", {"DHT_GIT_URL": "https://ci:token@forge.example/"}, "a password")):
        run = run_script(folder, addresses, capture_output=True)
        if run.returncode != 1 or not re.fullmatch(f"make_site.py: .*{message}.*\n", run.stderr) \
                or not own.is_file():
            found.add("man/make_site.py", 1, f"expected '{message}', but got: {run.stderr}")


def main():
    found = tree.Findings()
    for program in ("mandoc", "lowdown"):
        tree.need(program)
    with tempfile.TemporaryDirectory() as work:
        folder = pathlib.Path(work).resolve() / "html"
        for addresses in ({}, ADDRESSES):
            pages = make_site(folder, addresses)
            check_addresses(pages[folder / "download.html"], addresses, found)
            check_links(folder, pages, found)
            links = {link for page in pages.values() for link in page.links}
            if (f"{FORGE}src/server/core/reply/reply.c" in links) != bool(addresses):
                found.add("man/make_site.py", 1, "links into the source must go to the forge")
        check_manual(folder, pages, found)
        check_entries(folder, pages, found)
        check_news(folder, found)
        check_mistakes(folder.parent, found)
    found.end(f"{len(pages)} pages")


main()
