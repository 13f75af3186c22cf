# SPDX-License-Identifier: BSD-2-Clause
"""The commands that the documents show, with the output that they show for them.

In a guide they are in the fenced blocks, and in a manual page in what .Dl and .Bd -literal display.
There each has a prompt before it: "$ " for anybody, "# " for root. A block without one is a file.

In the documents of FIRST_STEPS, an indented block without prompts is a script for root, and code in
a sentence is a command for root if it has a space.
"""
import dataclasses
import pathlib
import re
import textwrap

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PROMPTS = ("# ", "$ ")
FIRST_STEPS = ("README.md", "doc/install.md", "doc/building.md")
# The guide to clusters is the first, because it sets up the cluster that the others use.
GUIDES = tuple(f"doc/{name}.md" for name in (
    "cluster", "containers", "kubernetes", "security", "channels", "applications", "recipes",
    "rollouts", "troubleshooting", "server-tutorial", "tutorial"))
READMES = ("container/README.md", "examples/ansible/README.md")
PAGES = "man/*.[1578]"  # tests/lint/manual.py compiles what section 3 shows

# readme.py and test_manual.py type the commands of all sections but these: (document, section)
# → the test that types them, and fails if one is left over.
OTHER_TESTS = {
    ("README.md", "Container images"): "tests/kubernetes/test_cluster.py",
    ("doc/install.md", "An apt repository"): "tests/boot/test_repository.py",
    **{("examples/ansible/README.md", section): "tests/boot/test_ansible.py"
       for section in ("Setting up", "Changes")},
    ("doc/cluster.md", "Setting up by hand"): "tests/boot/test_setup.py",
    ("container/README.md", "Examples"): "tests/boot/test_podman.py",
    **{("doc/containers.md", section): "tests/boot/test_docker.py"
       for section in ("Docker", "An image as a release")},
    **{("doc/security.md", section): "tests/system/setup/test_key_changes.py"
       for section in ("Switching to a share key", "Changing the share key")},
    **{("doc/kubernetes.md", section): "tests/kubernetes/test_cluster.py"
       for section in ("Installing", "Does it work?", "Upgrading and removing")},
    ("dht-share.1", "DESCRIPTION"): "tests/boot/test_pages.py",
    **{(page, "EXAMPLES"): "tests/boot/test_pages.py" for page in ("dht.1", "dhtctl.8", "dhtd.8")},
    **{("doc/recipes.md", section): "tests/boot/test_recipes.py"
       for section in ("containerd", "Nix", "aria2", "curl and wget", "nginx")},
    **{("doc/rollouts.md", section): "tests/system/files/test_rollout_recipes.py"
       for section in ("A model folder", "One download from S3 or a web server", "apt",
                       "Hugging Face", "ollama")},
    **{("doc/channels.md", section): "tests/boot/test_channels.py"
       for section in ("Setting up", "Publishing a release", "The verdict", "Going back")},
    **{("doc/channels.md", section): "tests/boot/test_batches.py"
       for section in ("Batches", "The follower")},
    ("doc/channels.md", "Signers"): "tests/boot/test_signers.py",
    ("doc/channels.md", "Who runs what"): "tests/boot/test_who_runs_what.py",
    ("doc/channels.md", "Holding a release"): "tests/boot/test_hold.py",
    **{("doc/applications.md", section): "tests/system/releases/test_ci_job.py"
       for section in ("A CI job that does not wait for the fleet", "A CI runner without root")},
    **{("doc/channels.md", section): "tests/system/releases/test_ci_job.py"
       for section in ("From CI", "A time limit for the hook")},
    ("doc/applications.md", "Deploying an application"): "tests/boot/test_application.py",
    ("doc/channels.md", "Moving to another key"): "tests/boot/test_new_key.py",
    ("doc/applications.md", "A hook that reboots"): "tests/boot/test_commands.py",
    ("doc/applications.md", "Behind a load balancer"): "tests/boot/test_load_balancer.py",
    **{("doc/server-tutorial.md", section): "tests/boot/test_server_tutorial.py"
       for section in ("Install", "Change a setting", "Announce and look up", "Three servers",
                       "Kill one", "Freeze one")},
    **{("doc/tutorial.md", section): "tests/boot/test_tutorial.py"
       for section in ("Install", "Join", "The first release", "A release from CI",
                       "A bad release stops", "A rollback", "What next")},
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
    """The blocks of a Markdown file. Their section is the last heading with "##", or ""."""
    text, section = (SOURCE / document).read_text(), ""
    pattern = r"^## (?P<heading>.*)|^ *```\w*\n(?P<fenced>(?:.*\n)+?) *```$"
    if document in FIRST_STEPS:
        pattern += r"|(?P<indented>(?:^ {4}.*\n)+)|`(?P<inline>\w[^\s`]* [^`\n]+)`"
    for match in re.finditer(pattern, text, re.M):
        block = textwrap.dedent(match[match.lastgroup])
        if match["heading"]:
            section = block
            continue
        yield Block(document, text.count("\n", 0, match.start()) + 1, section, block,
                    not match["fenced"] and not block.startswith(PROMPTS))


def _page(path):
    """The blocks of a manual page."""
    text = path.read_text()
    for match in re.finditer(r"^\.Dl (.*\n)|^\.Bd -literal.*\n((?:.*\n)+?)\.Ed$", text, re.M):
        before = text[:match.start()]
        block = (match.group(1) or match.group(2)).replace("\\e", "\\").replace("\\&", "")
        yield Block(path.name, before.count("\n") + 1, re.findall(r"^\.Sh (.*)", before, re.M)[-1],
                    block, False)


def blocks(document=None):
    """The blocks of all documents, or those of one."""
    found = [block for name in (*FIRST_STEPS, *GUIDES, *READMES, "PROTOCOL.md")
             for block in _markdown(name)]
    for path in sorted(SOURCE.glob(PAGES)):
        found += _page(path)
    return [block for block in found if document in (None, block.document)]


def commands(document=None, *sections):
    """The commands of all documents, of one, or of some of its sections, in the order shown."""
    return [command for block in blocks(document) if not sections or block.section in sections
            for command in block.commands()]
