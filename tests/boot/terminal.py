# SPDX-License-Identifier: BSD-2-Clause
"""A terminal of a booted machine: a test types there as people do, and reads the screen."""
import os
import pty
import re
import select
import subprocess
import termios
import time

import lab

USER, HOME = "user", "/home/user"  # somebody without rights; make_user() adds the account
PATH = "/usr/local/bin:/usr/bin:/bin"  # Debian's for anybody but root
PROMPT = r"\[status (\d+)\] "


def pasting(token):
    """For Terminal.type(): pastes the token, if the command asks for one."""
    return (("Token: ", f"{token}\n"),) if token else ()


def make_user(machine):
    machine.run("useradd", "--create-home", USER)


class Terminal:
    """A new shell in its user's home folder. variables: more of its environment. A context
    manager."""

    def __init__(self, machine, root=True, **variables):
        env = {"TERM": "dumb", "PS1": "[status $?] ", "PS2": "", "EDITOR": "tee", **variables}
        as_user = () if root else ("env", f"HOME={HOME}", f"PATH={PATH}")
        self.screen, end = pty.openpty()
        mode = termios.tcgetattr(end)
        mode[1] &= ~termios.OPOST
        mode[3] &= ~termios.ECHO
        termios.tcsetattr(end, termios.TCSANOW, mode)
        line = machine.line(*as_user, "setsid", "--ctty", "bash", "--noprofile", "--norc",
                            "--noediting", "-i", user=None if root else USER, env=env)
        self.shell = subprocess.Popen(line, stdin=end, stdout=end, stderr=end,
                                      start_new_session=True)
        os.close(end)
        self.unread = ""
        self.wait_for(PROMPT)
        self.type("cd")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        os.close(self.screen)  # hangs up
        self.shell.wait(lab.PATIENCE)

    def press(self, keys):
        os.write(self.screen, keys.encode())

    def wait_for(self, pattern, seconds=lab.PATIENCE):
        """Reads the screen up to a pattern. Returns the match, and the text before it."""
        end = time.monotonic() + seconds
        while not (found := re.search(pattern, self.unread)):
            if not select.select([self.screen], [], [], max(0, end - time.monotonic()))[0]:
                raise AssertionError(f"no {pattern} within {seconds} s: {self.unread}")
            try:
                self.unread += os.read(self.screen, 65536).decode(errors="replace")
            except OSError:
                raise AssertionError(f"the shell has ended: {self.unread}") from None
        before, self.unread = self.unread[:found.start()], self.unread[found.end():]
        return found, before

    def type(self, text, then=(), seconds=lab.PATIENCE):
        """Types a command, and returns its exit status and what the screen shows. then: pairs of a
        pattern, and keys to press when it is on the screen."""
        self.press(text + "\n")
        shown = ""
        for pattern, keys in then:
            found, before = self.wait_for(f"{PROMPT}|{pattern}", seconds)
            shown += before
            if found[1]:  # the command has ended already
                return int(found[1]), shown
            shown += found[0]
            self.press(keys)
        found, before = self.wait_for(PROMPT, seconds)
        return int(found[1]), shown + before
