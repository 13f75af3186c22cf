# SPDX-License-Identifier: BSD-2-Clause
"""The page that says where the source and the packages come from. The tree knows no address of its
own, so each comes from the environment of the build, and may be missing."""
import dataclasses
import html
import shlex

from .markup import link_to

DOWNLOAD = "download.html"


@dataclasses.dataclass(frozen=True)
class Addresses:
    """Each field is a variable DHT_..._URL, without a slash at its end, or is empty."""
    source: str  # the tree on a forge, to which a file's path can be appended
    git: str  # the repository, for git clone
    release: str  # the page with this version's files
    apt: str  # the apt repository


def shown(address: str) -> str:
    return link_to(address, html.escape(address))


def session(line: str) -> str:
    return f'<pre><code class="language-console">{html.escape(line)}\n</code></pre>\n'


def source(version: str, addresses: Addresses) -> str:
    body = f"<p>This site was made from the source of dht {html.escape(version)}."
    if addresses.source:
        body += f" You can {link_to(addresses.source, 'browse that source')}."
    body += " The guides run commands such as <code>./package</code> in its top folder.</p>\n"
    if addresses.git:
        clone = shlex.join(("git", "clone", "--branch", f"v{version}", addresses.git, "dht"))
        body += f"<p>The repository is {shown(addresses.git)}:</p>\n"
        body += session(f"$ {clone}\n$ cd dht")
    archive = f"<code>dht-{html.escape(version)}.tar.xz</code>"
    return f"{body}<p>The source is among the files of a release, as {archive}.</p>\n"


def packages(addresses: Addresses) -> str:
    body = ("<p><code>./package</code> builds the files of a release from that source: the .deb "
            "files, the rpm, the archive for other systems, and this site. "
            f"{link_to('doc/install.html', 'The guide to installing')} says how to use them.</p>\n")
    if addresses.release:
        body += f"<p>Download them, with their checksums, from {shown(addresses.release)}.</p>\n"
    if addresses.apt:
        body += (f"<p>The apt repository is signed with "
                 f"{link_to(f'{addresses.apt}/dht.asc', 'the key dht.asc')}. Set its address, and "
                 f"then take {link_to('doc/install.html#an-apt-repository', 'the steps for apt')} "
                 "on each machine:</p>\n" + session(f"# url={shlex.quote(addresses.apt)}"))
    if not addresses.release and not addresses.apt:
        body += ("<p>This copy of the site names no address for downloads. Build the packages "
                 "yourself, or get them where you got the site.</p>\n")
    return body


def as_html(version: str, addresses: Addresses) -> str:
    return (f"<h1>Source and packages</h1>\n<h2>The source</h2>\n{source(version, addresses)}"
            f"<h2>The packages</h2>\n{packages(addresses)}")
