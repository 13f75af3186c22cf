# SPDX-License-Identifier: BSD-2-Clause
"""A headless Chromium for tests of web pages, through the WebDriver protocol of chromium-driver.

It reaches only addresses in 127.0.0.0/8: names are not looked up, and it gets no updates.
"""
import base64
import json
import os
import re
import shutil
import subprocess
import tempfile
import urllib.error
import urllib.request

import lab

CHROMIUM, DRIVER = shutil.which("chromium"), shutil.which("chromedriver")
MISSING = next((f"there is no {name}" for name, path in (("chromium", CHROMIUM),
                                                         ("chromedriver", DRIVER)) if not path), "")
ARGUMENTS = ["--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run",
             "--disable-background-networking", "--disable-component-update", "--disable-sync",
             "--disable-dev-shm-usage", "--hide-scrollbars",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*"]
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the key of an element's id in replies
TAB, ENTER, CONTROL = "\ue004", "\ue007", "\ue009"


class Browser:
    """One Chromium with one window."""

    def __init__(self):
        self.folder = tempfile.TemporaryDirectory(prefix="dht-browser-")
        self.driver = subprocess.Popen(
            [DRIVER, "--port=0"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, text=True,
            env=lab.clean_environment(HOME=self.folder.name, TMPDIR=self.folder.name))
        self.session = ""
        try:
            ports = (re.search(r"started success\w+ on port (\d+)", line)
                     for line in self.driver.stdout)
            self.root = f"http://127.0.0.1:{next(filter(None, ports)).group(1)}/session"
            arguments = ARGUMENTS + [f"--user-data-dir={self.folder.name}/profile"]
            if os.geteuid() == 0:
                arguments.append("--no-sandbox")  # Chromium does not start as root otherwise
            wanted = {"browserName": "chrome", "goog:loggingPrefs": {"browser": "ALL"},
                      "goog:chromeOptions": {"binary": CHROMIUM, "args": arguments}}
            reply = self.call("POST", "", {"capabilities": {"alwaysMatch": wanted}})
            self.session = "/" + reply["sessionId"]
        except BaseException:
            self.end()
            raise

    def end(self):
        """Closes the window, which ends Chromium, and ends the driver."""
        try:
            if self.session:
                self.call("DELETE", "")
        finally:
            self.driver.terminate()
            self.driver.communicate(timeout=lab.PATIENCE)
            self.folder.cleanup()

    def call(self, method, path, body=None):
        request = urllib.request.Request(
            self.root + self.session + path, method=method,
            data=json.dumps(body or {}).encode() if method == "POST" else None,
            headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=lab.PATIENCE) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{method} {path}: {error.read().decode()[:500]}") from error

    def open(self, url):
        self.call("POST", "/url", {"url": url})

    def run(self, script, *arguments):
        """Runs the body of a JavaScript function in the page, and returns its value."""
        return self.call("POST", "/execute/sync", {"script": script, "args": arguments})

    def element(self, selector):
        return "/element/" + self.call("POST", "/element", {
            "using": "css selector", "value": selector})[ELEMENT]

    def click(self, selector):
        self.call("POST", self.element(selector) + "/click")

    def press(self, keys):
        """Presses and releases one key after the other, for the element that has the focus."""
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard",
                                                    "actions": actions}]})

    def press_with_control(self, key: str) -> None:
        actions = [{"type": kind, "value": value} for kind, value in (
            ("keyDown", CONTROL), ("keyDown", key), ("keyUp", key), ("keyUp", CONTROL))]
        self.call("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard",
                                                    "actions": actions}]})

    def drag(self, start: list[int], end: list[int]) -> None:
        """Moves the mouse from one point of the window to another, with its button pressed."""
        first, last = ({"type": "pointerMove", "x": x, "y": y, "duration": 0}
                       for x, y in (start, end))
        actions = [first, {"type": "pointerDown", "button": 0},
                   last, {"type": "pointerUp", "button": 0}]
        self.call("POST", "/actions", {"actions": [{"type": "pointer", "id": "mouse",
                                                    "actions": actions}]})

    def complaints(self):
        """What came on the console since the last call: errors, and violations of the page's
        policy. The messages of Chromium's own start page are left out."""
        messages = (one["message"] for one in self.call("POST", "/se/log", {"type": "browser"}))
        return [message for message in messages if not message.startswith("chrome://")]

    def develop(self, command, **parameters):
        """A command of Chromium's DevTools protocol."""
        return self.call("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def look(self, width, height, scheme="light", scale=1):
        """The size of the window in CSS pixels, and the colours that the reader prefers."""
        self.develop("Emulation.setDeviceMetricsOverride", width=width, height=height,
                     deviceScaleFactor=scale, mobile=width < 600)
        self.develop("Emulation.setEmulatedMedia",
                     features=[{"name": "prefers-color-scheme", "value": scheme}])

    def picture(self):
        """What the window shows, as PNG."""
        return base64.b64decode(self.develop("Page.captureScreenshot", format="png")["data"])


def main():
    """Runs the tests of the calling file, as lab.main() does. Skips them without a browser."""
    lab.main(why_not=MISSING)
