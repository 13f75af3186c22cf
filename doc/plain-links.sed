# SPDX-License-Identifier: BSD-2-Clause
# For `sed -E`: prepares a Markdown document for installation. The files to which it links are then
# elsewhere, compressed, or not installed. So a link to a file becomes text that names the file.
# Links to a heading of the same document, and to the web, stay. Pictures are left out.
/^<img .*>$/d
# The name of a file is enough: [NEWS](../NEWS) and [reply.c](src/reply.c) become their paths.
s,\[([^][]*[^][/])/?\]\((\.\./)*(([^():#]*/)?\1)(#[^()]*)?\),\3,g
s,\[([^][]+)\]\((\.\./)*([^():#]+)(#[^()]*)?\),\1 (\3),g
