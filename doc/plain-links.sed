# SPDX-License-Identifier: BSD-2-Clause
# For `sed -E`: prepares a Markdown document for installation. The files to which it links are then
# elsewhere, compressed, or not installed. So a link to a file becomes text that names the file.
# Links to a heading of the same document, and to the web, stay. Pictures are left out.
/^<img .*>$/d
# The name of a file is enough: [NEWS](../NEWS) and [reply.c](src/reply.c) become their paths.
s,\[([^][]*[^][/])/?\]\((\.\./)*(([^():#]*/)?\1)(#[^()]*)?\),\3,g
s,\[([^][]+)\]\((\.\./)*([^():#]+)(#[^()]*)?\),\1 (\3),g
# The guides are installed as manual pages.
s,(^|[ (])(doc/)?(server-tutorial|tutorial|cluster|security|troubleshooting)\.md,\1dht-\3(7),g
s,(^|[ (])(doc/)?(channels|applications|rollouts|recipes)\.md,\1dht-share-\3(7),g
s,(^|[ (])(doc/)?containers\.md,\1dht-container(7),g
