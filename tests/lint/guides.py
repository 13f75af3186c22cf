# SPDX-License-Identifier: BSD-2-Clause
"""The Markdown documents can be read on a forge and as manual pages: each link leads to a file and
a heading that exist, no link leads to roff, each section that a message or a page names is there,
and the generated pages are whole. It also counts the words, because the manual must stay short."""
import re
import shutil

import tree

LINK = re.compile(r"\[([^][]+)\]\(([^()]+)\)")
MANUAL_WORDS = 50000
WORDS = {"README.md": 1499, "HACKING.md": 900}


def documents():
    return [*tree.SRC.glob("*.md"),
            *tree.files(["archive", "bench", "container", "doc", "examples", "src", "tests"],
                        [".md"])]


def prose(path):
    """A document without its fenced blocks. Its lines keep their numbers."""
    return re.sub(r"(?ms)^ *```.*?^ *```$", lambda block: "\n" * block[0].count("\n"),
                  path.read_text())


def headings(path):
    return re.findall(r"^#+ (.*)", prose(path), re.M)


def anchors(path):
    """What forges make of the headings."""
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings(path)}


def link_error(path, text, target):
    """What is wrong with a link in the document at path, or None."""
    name, _, anchor = target.partition("#")
    goal = (path.parent / name).resolve() if name else path
    if not goal.exists():
        return f"there is no {name}"
    if anchor and anchor not in anchors(goal):
        return f"{goal.name} has no heading #{anchor}"
    if goal in tree.manual_pages().values() and goal.suffix != ".md":
        return f"a forge shows {name} as roff: name the page without a link"
    if "\n" in text and path in tree.guides().values():
        return "man/from-guide needs a link on one line"
    return None


def check_links(path, found):
    text = prose(path)
    for match in LINK.finditer(text):
        error = "://" not in match[2] and link_error(path, *match.groups())
        if error:
            found.add(path, text.count("\n", 0, match.start()) + 1, error)


def check_named_sections(found):
    """Checks phrases such as "see ADDING A FOLDER in dht-cluster(7)" in messages and pages."""
    pages = tree.manual_pages()
    phrase = r"\b((?:[A-Z][A-Z0-9'-]* )*[A-Z][A-Z0-9'-]+) in (?:\.Xr )?(dht[\w.-]*)[( ](\d)"
    for path in tree.files(["src", "man", "systemd", "debian", "etc", "doc"], [""]):
        text = re.sub(r'"\s+"|(?<=\n) ?[*#] ', "", path.read_text(errors="replace"))
        for section, name, number in re.findall(phrase, " ".join(text.split())):
            page = pages.get(f"{name}.{number}")
            if not page:
                found.add(path, 1, f"there is no page {name}({number})")
                continue
            titles = headings(page) if page.suffix == ".md" else \
                re.findall(r"^\.S[hs] (.*)", page.read_text(), re.M)
            if not any(section.endswith(title.upper()) for title in titles):
                found.add(path, 1, f"{name}({number}) has no section {section}")


def check_plain_build(found):
    """README names the packages that .ci/setup installs, with which ./demo builds dht."""
    readme = (tree.SRC / "README.md").read_text()
    shown = re.search(r"apt-get install -y (gcc(?:.*\\\n)*.*)", readme)
    needed = re.search(r"^build='(.*?)'", (tree.SRC / ".ci/setup").read_text(), re.M | re.S)
    for name in sorted(set(shown[1].replace("\\", "").split()) ^ {*needed[1].split(), "clang-22"}):
        found.add("README.md", 1, f"the plain build and .ci/setup disagree about {name}")


def check_figures(found):
    """README repeats the table that bench/results.py writes."""
    table = (tree.SRC / "bench/RESULTS.md").read_text().split("\n\n")[1]
    if f"\n\n{table}\n\n" not in (tree.SRC / "README.md").read_text():
        found.add("README.md", 1, "its figures differ from the first table of bench/RESULTS.md")


def check_generated(path, page, found):
    """Checks that the page has each line of the guide's blocks, and no Markdown outside them."""
    lines = {line.strip() for line in page.splitlines()}
    for block in re.finditer(r"(?ms)^ *```\w*\n(.*?)^ *```$", path.read_text()):
        for line in map(str.strip, block[1].splitlines()):
            if line.isascii() and line not in lines:
                found.add(path, 1, f"its manual page lacks the line: {line}")
            page = page.replace(f" {line}\n", "\n")
    for line in re.findall(r".*(?:\]\(|`|\*\*|\| ---).*", page):
        found.add(path, 1, f"its manual page shows Markdown: {line.strip()}")


def check_manual(found):
    total = 0
    for name, path in sorted(tree.manual_pages().items()):
        page = tree.rendered(path)
        if path.suffix == ".md":
            check_generated(path, page, found)
        total += len(page.split())
        print(f"{len(page.split()):6} words in {name}")
    print(f"{total:6} words in the manual")
    if total > MANUAL_WORDS:
        found.add("doc/README.md", 1, f"the manual has more than {MANUAL_WORDS} words")


def main():
    found = tree.Findings()
    for path in documents():
        check_links(path, found)
    check_named_sections(found)
    check_plain_build(found)
    check_figures(found)
    for name, most in WORDS.items():
        words = len((tree.SRC / name).read_text().split())
        print(f"{words:6} words in {name}")
        if words > most:
            found.add(name, 1, f"it has more than {most} words")
    missing = [name for name in ("mandoc", "lowdown") if not shutil.which(name)]
    if not missing:
        check_manual(found)
    elif not found.count:
        tree.skip(f"{missing[0]} is not installed; the links were checked, and nothing found")
    found.end(f"{len(documents())} documents")


main()
