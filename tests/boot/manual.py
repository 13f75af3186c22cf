# SPDX-License-Identifier: BSD-2-Clause
"""The commands that the documents show, with the output that they show for them.

In a manual page they are in what .Dl and .Bd -literal display. There each has a prompt before it:
"$ " for anybody, "# " for root. In Markdown they are in the indented blocks, which have the same
prompts or are scripts for root, and in the sentences: code there that has a space is a command for
root. A block in fences is a file.
"""
import dataclasses
import pathlib
import re

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PROMPTS = ("# ", "$ ")
MARKDOWN = ("README.md", "doc/install.md")
PAGES = "man/*.[1578]"  # tests/lint/manual.py compiles what section 3 shows

# test_readme.py and test_manual.py type the commands of all sections but these: (document, section)
# → the test that types them, and fails if one is left over.
OTHER_TESTS = {
    ("README.md", "In Kubernetes"): "tests/kubernetes/test_cluster.py",
    ("dht-cluster.7", "SETTING UP BY HAND"): "tests/boot/test_setup.py",
    ("dht-container.7", "EXAMPLES"): "tests/boot/test_podman.py",
    **{("dht-security.7", section): "tests/system/test_key_changes.py"
       for section in ("SWITCHING TO A SHARE KEY", "CHANGING THE SHARE KEY")},
    ("dht-container.7", "KUBERNETES"): "tests/kubernetes/test_cluster.py",
    ("dht-share.1", "DESCRIPTION"): "tests/boot/test_share.py",
    **{("dht-share-recipes.7", section): "tests/boot/test_recipes.py"
       for section in ("DESCRIPTION", "CONTAINERD", "NIX", "ARIA2", "CURL AND WGET", "NGINX")},
    **{("dht-share-rollouts.7", section): "tests/system/test_rollout_recipes.py"
       for section in ("A MODEL FOLDER", "ONE DOWNLOAD FROM S3 OR A WEB SERVER", "APT",
                       "HUGGING FACE", "OLLAMA")},
    **{("dht-share-channels.7", section): "tests/boot/test_channels.py"
       for section in ("SETTING UP", "PUBLISHING A RELEASE", "THE VERDICT", "GOING BACK")},
    **{("dht-share-channels.7", section): "tests/boot/test_batches.py"
       for section in ("BATCHES", "THE FOLLOWER")},
    ("dht-share-channels.7", "MOVING TO ANOTHER KEY"): "tests/boot/test_new_key.py",
    ("dht-share-channels.7", "BEHIND A LOAD BALANCER"): "tests/boot/test_load_balancer.py",
    **{("dht-tutorial.7", section): "tests/boot/test_tutorial.py"
       for section in ("INSTALL", "JOIN", "THE FIRST RELEASE", "A RELEASE FROM CI",
                       "A BAD RELEASE STOPS", "A ROLLBACK", "WHAT NEXT")},
}

# Hashes of files, shortened or not, times, numbers of tries, and the width of columns.
VARIES = re.compile(r"\b[0-9a-f]{64}\b|\b[0-9a-f]{8}\.{3}|\b[\d.]+ [um]?s\b|\b\d+m( \d+s)?\b"
                    r"|\b\d+ (try|tries)\b| +")


def masked(text):
    """Output without what varies. A command that takes more than a second says that it waits."""
    return VARIES.sub("*", re.sub(r"(?m)^\w+: waiting .*\n", "", text).strip())


@dataclasses.dataclass
class Command:
    text: str  # as it is typed, in one line or several
    root: bool
    shown: list = dataclasses.field(default_factory=list)  # the lines that follow it


@dataclasses.dataclass
class Block:
    document: str
    line: int
    section: str
    text: str
    script: bool  # has no prompts

    def __str__(self):
        return f"{self.document}:{self.line}"

    def commands(self):
        """The commands, in order. There are none in a block with something else, as a file."""
        found, lines = [], self.text.splitlines()
        if not self.script and not self.text.startswith(PROMPTS):
            return found
        while lines:
            line = lines.pop(0)
            if self.script and line.lstrip()[:1] in ("", "#"):
                continue
            if not self.script and not line.startswith(PROMPTS):
                found[-1].shown.append(line)
                continue
            typed = line if self.script else line[2:]
            while lines and _goes_on(typed):
                typed += "\n" + lines.pop(0)
            found.append(Command(typed, self.script or line.startswith("# ")))
        return found


def _goes_on(typed):
    """Whether the shell waits for another line."""
    end = re.search(r"<<'?(\w+)", typed)
    return typed.endswith(("|", "\\", "&&")) or (end and not typed.endswith("\n" + end.group(1)))


def _markdown(document):
    """The blocks of a Markdown file: in fences, indented, and in sentences."""
    text = (SOURCE / document).read_text()
    for match in re.finditer(r"^```\w*\n((?:.*\n)+?)```$|((?:^ {4}.*\n)+)|`(\w[^\s`]* [^`\n]+)`",
                             text, re.M):
        before = text[:match.start()]
        fenced, indented, inline = match.groups()
        block = fenced or inline or re.sub(r"^ {4}", "", indented, flags=re.M)
        yield Block(document, before.count("\n") + 1, re.findall(r"^#+ (.*)", before, re.M)[-1],
                    block, not fenced and not block.startswith(PROMPTS))


def _page(path):
    """The blocks of a manual page."""
    text = path.read_text()
    for match in re.finditer(r"^\.Dl (.*\n)|^\.Bd -literal.*\n((?:.*\n)+?)\.Ed$", text, re.M):
        before = text[:match.start()]
        block = (match.group(1) or match.group(2)).replace("\\e", "\\").replace("\\&", "")
        yield Block(path.name, before.count("\n") + 1, re.findall(r"^\.Sh (.*)", before, re.M)[-1],
                    block, False)


def blocks(document=None):
    """The blocks of all documents, or those of one. dht-cluster(7) is the first page, because
    it sets up the cluster that the others use."""
    found = [block for name in MARKDOWN for block in _markdown(name)]
    for path in sorted(SOURCE.glob(PAGES), key=lambda page: (page.stem != "dht-cluster", page)):
        found += _page(path)
    return [block for block in found if document in (None, block.document)]
