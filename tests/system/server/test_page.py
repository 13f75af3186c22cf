# SPDX-License-Identifier: BSD-2-Clause
"""The page that dhtd serves at metrics.listen, in a real browser."""
import base64
import contextlib
import json
import re
import time
import unittest
import urllib.request

import browser
import fleet
import lab
import raw
import tracker
import webserver

PORT = 9470
SOON = 12  # seconds after which a killed server is dead on the page
FOLLOWS = 6  # seconds for the page to follow the server: a refresh, and a browser that has to wait
# Texts from outside that a careless page would take for markup.
NAME = "fleet <b>eu</b> & <img src=x onerror=alert(1)>"
ZONE = "<script>alert(1)</script>"

# The elements whose text has less contrast than WCAG 2 asks for (AA), with what they have.
FAINT = """
const parts = (color) => color.match(/[\\d.]+/g).map(Number);
const light = (color) => parts(color).slice(0, 3).map((n) => n / 255)
    .map((n) => n <= 0.04045 ? n / 12.92 : ((n + 0.055) / 1.055) ** 2.4)
    .reduce((all, n, i) => all + n * [0.2126, 0.7152, 0.0722][i], 0);
const behind = (node) => {
    const color = getComputedStyle(node).backgroundColor;
    return parts(color)[3] === 0 && node.parentElement ? behind(node.parentElement) : color;
};
return [...document.querySelectorAll("body *")].filter((node) => node.offsetParent &&
    [...node.childNodes].some((child) => child.nodeType === 3 && child.data.trim()))
    .map((node) => [light(getComputedStyle(node).color), light(behind(node)), node.textContent])
    .map(([a, b, text]) => [(Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05), text])
    .filter(([contrast]) => contrast < 4.5);
"""

# Whether the middle of the element is in the window, and nothing covers it.
IS_SEEN = """
const node = document.querySelector(arguments[0]), box = node.getBoundingClientRect();
return document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) === node;
"""


def url_of(server):
    return f"http://{server.address}:{PORT}/"


def overview_of(server):
    with urllib.request.urlopen(url_of(server) + "v1/overview", timeout=lab.PATIENCE) as answer:
        return json.load(answer)


def settings_at(address):
    return {"listen": {"address": address}, "metrics": {"listen": f"{address}:{PORT}"}}


class PageTest(unittest.TestCase):
    """Helpers for one browser that all tests of a class use."""
    browser = None

    @classmethod
    def setUpClass(cls):
        cls.browser = browser.Browser()
        cls.addClassCleanup(cls.browser.end)

    def visit(self, url, width=1280, scheme="light"):
        self.browser.look(width, 800, scheme)
        self.browser.open("about:blank")  # else a new #HASH would keep the page as it is
        self.browser.open(url)
        self.wait_text("#verdict", "ealthy", "egraded")
        self.assertEqual(self.browser.complaints(), [])

    def text(self, selector):
        """What the reader sees in the first such element; "" if it is hidden."""
        return self.browser.run("const node = document.querySelector(arguments[0]);"
                                "return node.checkVisibility() ? node.innerText : ''", selector)

    def rows(self, table):
        """A table's rows as lists of texts. A cell may have several lines."""
        return self.browser.run(
            "return [...document.querySelector(arguments[0]).tBodies[0].rows].map((row) =>"
            "[...row.cells].map((cell) => cell.innerText.trim()))", table)

    def wait_text(self, selector, *texts):
        """Waits until one of the texts stands there."""
        lab.wait_for(lambda: any(one in self.text(selector) for one in texts),
                     f"{texts} in {selector}")

    def assert_focus_is_seen(self, name):
        self.assertEqual(self.browser.run("return document.activeElement.id"), name)
        self.assertTrue(self.browser.run(IS_SEEN, f"#{name}"))

    def fits(self):
        """Nothing makes the reader scroll sideways."""
        wide, window = self.browser.run(
            "return [document.documentElement.scrollWidth, document.documentElement.clientWidth]")
        self.assertLessEqual(wide, window)


class Cluster(PageTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.fleet = fleet.Fleet(0, {"cluster": {"name": NAME, "zone": ZONE},
                                    "tracker": {"enabled": True}})
        cls.addClassCleanup(cls.fleet.end)
        for _ in range(3):
            cls.fleet.add(settings_at(lab.address()))
        cls.fleet.wait_members(3)
        cls.server = cls.fleet.servers[0]

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])

    def announce(self, key, *providers, port=8480, ttl=600):
        with lab.Client(self.server.address) as client:
            for provider in providers:
                transaction = raw.txid()
                raw.done_of(client.ask(raw.announce(transaction, [key], provider, port, ttl)),
                            transaction)

    def counted(self, kind):
        """The page's number of requests of this kind since the start."""
        numbers = {row[0]: int(row[2].replace(",", "")) for row in self.rows("#requests")}
        return numbers.get(kind, 0)

    def test_live(self):
        """Numbers change while the page stays as it is: scrolled, and with its selection."""
        self.visit(url_of(self.server))
        self.browser.run("scrollTo(0, 100); getSelection().selectAllChildren("
                         "document.querySelector('#servers tbody tr:last-child th'))")
        before, selected = self.counted("lookup"), self.browser.run("return String(getSelection())")
        self.assertIn(selected.strip(), [one.address for one in self.fleet.servers])
        with lab.Client(self.server.address) as client:
            for _ in range(40):
                client.ask(raw.lookup(raw.txid(), [lab.fresh_hash()]))
        lab.wait_for(lambda: self.counted("lookup") >= before + 40, "the page counts them")
        lab.wait_for(lambda: re.search(r"(?s)requests per second\n[1-9].*p50 latency here\n"
                                       r"[1-9][\d.]* [µm]?s", self.text("#facts")), "rate, latency")
        now = self.browser.run("return [scrollY, String(getSelection())]")
        self.assertEqual(now, [100, selected])

    def test_all_members_and_their_total(self):
        """The charts have a past when the page opens, and a healthy cluster shows no drops."""
        self.announce(lab.fresh_hash(), "192.0.2.7")
        lab.wait_for(lambda: len(overview_of(self.server)["cluster"]["history"]) > 2, "a past")
        self.visit(url_of(self.server))
        self.assertIn("L", self.browser.run("return $('rate-chart').lastChild.getAttribute('d')"))
        self.assertNotIn("unproven", self.text("main"))

        def adds_up():
            total, *each = self.browser.run(
                "return [$('total-records'), ...[...$('servers').tBodies[0].rows]"
                ".map((row) => row.cells[2])].map((cell) => cell.innerText.replace(',', ''))")
            return len(set(each)) == 1 and total == str(3 * int(each[0])) != "0"
        lab.wait_for(adds_up, "three servers have the same records")

    def test_a_torrent(self):
        torrent, v2 = lab.fresh_hash(), lab.fresh_hash(32)
        with tracker.Tracker(self.server.address, "127.200.0.1") as peer:
            peer.announce_all(tracker.announce_body(torrent, 1 + i, left=int(i > 1))
                              for i in range(300))
            peer.announce(v2[:20], left=1)
        self.visit(url_of(self.fleet.servers[1]))
        lab.wait_for(lambda: self.rows("#largest")[:1] == [[torrent.hex(), "2", "298"]], "it leads")
        self.wait_text("#swarms", "299 IPv4, 0 IPv6")
        self.browser.click("#largest a")
        self.wait_text("#found-says", "2 seeders and 298 leechers")
        trackers = "&tr=udp%3A%2F%2Ftracker.example%3A6969" * 500
        base64_v2 = base64.b64encode(v2).decode()
        for text, hash_, says in (
                (f"magnet:?dn=100%25&xt=urn:btih:{base64.b32encode(torrent).decode()}{trackers}",
                 torrent, "2 seeders"),
                (f"magnet:?xt=urn:btmh:1220{v2.hex()}", v2[:20], "0 seeders and 1 leecher,"),
                (f" sha256-{base64_v2} ", v2, "Nobody has it"),
                (f"urn:btih:{torrent.hex().upper()}", torrent, "2 seeders"),
                (f"registry.example/app:1@sha256:{v2.hex()}", v2, "Nobody has it")):
            self.browser.run("$('hash').value = arguments[0]", text)
            self.browser.click("#find button")
            lab.wait_for(lambda hash_=hash_: self.text("#found-hash") == hash_.hex(), text[:80])
            self.wait_text("#found-says", says)

    def test_storage(self):
        """What the page says is true for any storage.interval, and for a whole file too."""
        self.visit(url_of(self.server))
        self.assertIn("Changes are written\nin batches (storage.interval)", self.text("#storage"))
        self.assertNotIn("set aside", self.text("#storage"))
        shown = self.browser.run(
            "showStorage({...last.status.storage, lastWriteMicroseconds: 0, "
            "setAside: 'state.aside-1: of another cluster'}); return $('storage').innerText")
        self.assertIn("Unusable file, set aside\nstate.aside-1: of another cluster", shown)
        self.assertIn("Duration of the last write\n–", shown)

    def test_lookup(self):
        key, machines = lab.fresh_hash(32), [f"192.0.2.{n}" for n in range(1, 255)]
        self.announce(key, "192.0.2.7")
        self.visit(url_of(self.fleet.servers[1]))
        self.browser.click("#hash")
        self.browser.press("sha256:" + key.hex())
        self.browser.click("#find button")
        self.wait_text("#found-says", "1 machine has it")
        (machine, left), = self.rows("#providers")
        self.assertEqual(machine, "192.0.2.7:8480")
        self.assertRegex(left, r"^9m \d+s$|^10m$")
        self.assertEqual(sorted((at.split("\n")[0], *more) for at, *more in self.rows("#replicas")),
                         sorted((one.address, "complete", "1") for one in self.fleet.servers))

        self.announce(key, *machines)
        self.browser.click("#find button")
        self.wait_text("#more", "of 254")
        while self.text("#more"):
            before = self.text("#more")
            self.browser.click("#more")
            lab.wait_for(lambda said=before: self.text("#more") != said, "the next page comes")
        self.assertEqual(sorted(row[0] for row in self.rows("#providers")),
                         sorted(f"{machine}:8480" for machine in machines))

    def test_lookup_of_nothing(self):
        """The hash stands in the address, and what is wrong with it in words."""
        url = url_of(self.server)
        self.visit(f"{url}#{lab.fresh_hash().hex()}")
        self.wait_text("#found-says", "Nobody has it")
        self.assertEqual(self.text("#providers-part"), "")
        for wrong in ("abc", "xyz1", "00" * 65, "%3Cb%3E"):
            self.browser.run("location.hash = arguments[0]", wrong)
            self.wait_text("#found-says", "This is not a hash")
        self.browser.click("#close")
        self.assertEqual(self.text("#found"), "")
        self.assertEqual(self.browser.run("return location.href"), url)

    def test_a_mistyped_hash_gets_the_advice_of_dht_get(self):
        self.visit(url_of(self.server))
        digits = lab.fresh_hash(32).hex()
        for text, advice in ((digits[1:], "it has 63 digits, and a SHA-256 has 64"),
                             (f"sha256:{digits[2:]}", "it has 62 digits"),
                             (f"sha1:O{digits[:39]}", "character 6, 'O', is not"),
                             (f"{digits[1:]}<", "character 64, '<', is not"),
                             (f"{digits[1:]}é", "character 64 is not"),
                             (f"{digits[:12]}…", "it is cut short after 12 digits")):
            run = lab.dht("-S", self.server.address, "-o", "json", "get", text)
            hint = json.loads(run.stdout)["error"]["hint"]
            self.assertIn(advice, hint)
            self.browser.run("$('hash').value = arguments[0]", text)
            self.browser.click("#find button")
            self.wait_text("#found-says", f"This is not a hash: {hint}.")

    def test_markup_stays_text(self):
        conf = self.server.conf
        before = conf.read_text()
        conf.write_text(before + 'log: { level = "<img src=x onerror=alert(2)>"; };\n')
        try:
            lab.dhtctl("-s", self.server.folder / "control", "reload")
            self.visit(url_of(self.server))
            self.wait_text("#reasons", "<img src=x onerror=alert(2)>")
        finally:
            conf.write_text(before)
            lab.dhtctl("-s", self.server.folder / "control", "reload")
        self.assertEqual(self.text("#name"), NAME)
        self.assertIn(ZONE, self.text("#servers"))
        self.assertTrue(self.browser.run("return document.title").endswith(NAME))
        found = self.browser.run("return document.querySelectorAll('img, b, body script').length")
        self.assertEqual(found, 1, "the page's own script")

    def test_nothing_else_runs(self):
        """If somebody got markup into the page, the browser would still refuse to run it."""
        self.visit(url_of(self.server))
        self.browser.run("""
            const script = document.createElement("script");
            script.textContent = "window.ran = true";
            document.body.append(script);
            document.body.insertAdjacentHTML("beforeend", "<img src=x onerror='window.ran = 1'>")
            """)
        lab.wait_for(lambda: self.browser.run("return document.images[0].complete"), "it is tried")
        self.assertIsNone(self.browser.run("return window.ran"))
        refused = self.browser.complaints()
        self.assertTrue(refused)
        self.assertEqual([one for one in refused if "Content Security Policy" not in one], [])

    def test_phone(self):
        key = lab.fresh_hash(64)
        self.announce(key, "2001:db8:1234:5678:9abc:def0:1234:5678")
        for scheme in "light", "dark":
            self.visit(f"{url_of(self.server)}#{key.hex()}", 360, scheme)
            self.wait_text("#found-says", "1 machine has it")
            self.fits()
            self.assertEqual(self.browser.run(FAINT), [])
            self.browser.look(320, 800, scheme)
            self.fits()

    def test_keyboard(self):
        """Each thing that can be used is reached by Tab, shows that, and works."""
        key = lab.fresh_hash()
        self.announce(key, "192.0.2.7")
        self.visit(url_of(self.server))
        self.browser.press(browser.TAB + key.hex() + browser.ENTER)
        self.wait_text("#found-says", "1 machine has it")
        seen = []
        for _ in range(2):
            self.browser.press(browser.TAB)
            name, outline = self.browser.run(
                "const at = document.activeElement;"
                "return [at.innerText, getComputedStyle(at).outlineStyle]")
            seen.append(name)
            self.assertEqual(outline, "solid", name)
        self.assertEqual(seen, ["Look up", "Close"])
        self.browser.press(browser.ENTER)
        lab.wait_for(lambda: not self.text("#found"), "the result is closed")
        self.assertEqual(self.browser.run("return document.activeElement.id"), "hash")

    def test_the_focus_stays_in_view(self):
        """A link far down the page leads to a long result, in a low window."""
        torrent = lab.fresh_hash()
        with tracker.Tracker(self.server.address, "127.200.0.1") as peer:
            peer.announce_all(tracker.announce_body(torrent, 1 + i) for i in range(299))
        self.visit(url_of(self.server))
        self.browser.look(1280, 300)
        self.wait_text("#tracker", torrent.hex())
        self.browser.run("document.querySelector(arguments[0]).focus()",
                         f"#largest a[href='#{torrent.hex()}']")
        self.browser.press(browser.ENTER)
        self.wait_text("#more", "of 299")
        self.assert_focus_is_seen("found-title")
        self.browser.press(2 * browser.TAB)
        while before := self.text("#more"):
            self.assert_focus_is_seen("more")
            self.browser.press(browser.ENTER)
            lab.wait_for(lambda said=before: self.text("#more") != said, "the next page comes")
        self.assert_focus_is_seen("found-title")

    @contextlib.contextmanager
    def usual_timeouts(self):
        """For this time the servers have the default timeouts, and are not patient."""
        before = [one.settings for one in self.fleet.servers]
        for one in self.fleet.servers:
            cluster = {name: value for name, value in one.settings["cluster"].items()
                       if name not in fleet.PATIENT["cluster"]}
            fleet.configure(one, {**one.settings, "cluster": cluster})
        try:
            yield
        finally:
            for one, settings in zip(self.fleet.servers, before):
                fleet.configure(one, settings)

    def test_killed_server(self):
        self.visit(url_of(self.server))
        self.wait_text("#servers-count", "3 alive")
        last = self.fleet.servers.pop()
        self.addCleanup(last.end)
        with self.usual_timeouts():
            last.kill()
            killed = time.monotonic()
            noticed = lab.wait_for(lambda: fleet.state(self.server, last.address) == "dead"
                                   and time.monotonic(), "the server notices")
        lab.wait_for(lambda: self.rows("#servers")[0][:2] == [last.address, "dead"],
                     "it is dead on the page, and first")
        lab.timed("a killed server is dead on the page", time.monotonic() - killed,
                  max(SOON, noticed - killed + FOLLOWS))
        self.assertIn(last.address, self.text("#reasons") + self.text("#notes"))
        self.fleet.add(settings_at(last.address))
        self.wait_text("#servers-count", "3 alive")


class Alone(PageTest):
    def tearDown(self):
        """Closes the page, whose failed requests would count against the next test."""
        self.browser.open("about:blank")
        self.browser.complaints()

    def start(self, settings):
        server = lab.Server(settings)
        self.addCleanup(server.end)
        return server

    def test_server_is_away(self):
        """The page says since when, and goes on by itself when the server is back."""
        at = settings_at(lab.address())
        server = self.start(at)
        self.visit(url_of(server))
        self.wait_text("#verdict", "Healthy")
        self.assertEqual(self.text("#name"), "dht")
        server.stop()
        self.wait_text("#lost", "The server does not answer. No update since ")
        self.assertEqual(self.text("#verdict").strip(), "Unknown")
        said = self.text("#lost")
        self.browser.run("window.kept = true")
        complaints = self.browser.complaints()
        for _ in range(2):
            complaints += lab.wait_for(self.browser.complaints, "the page tries again")
        self.assertEqual(self.text("#lost"), said)
        self.start(at)
        self.wait_text("#verdict", "Healthy")
        self.assertEqual(self.text("#lost"), "")
        self.assertTrue(self.browser.run("return window.kept"))
        others = [one for one in complaints + self.browser.complaints()
                  if "ERR_CONNECTION" not in one]
        self.assertEqual(others, [])

    def test_a_failed_lookup_is_repeated(self):
        """The page stays where the reader has scrolled it."""
        at = settings_at(lab.address())
        server = self.start(at)
        self.visit(url_of(server), 360)
        server.stop()
        self.browser.run("location.hash = arguments[0]", lab.fresh_hash().hex())
        self.wait_text("#found-says", "The server does not answer. Retrying.")
        self.browser.run("$('storage').scrollIntoView()")
        self.start(at)
        self.wait_text("#found-says", "Nobody has it")
        self.assertLess(self.browser.run("return $('found').getBoundingClientRect().bottom"), 0)

    def test_the_banner_stays_in_view(self):
        server = self.start(settings_at(lab.address()))
        self.visit(url_of(server), 360)
        self.browser.run("$('storage').scrollIntoView()")
        server.stop()
        self.wait_text("#lost", "The server does not answer")
        for width in 360, 1280:
            self.browser.look(width, 400)
            self.browser.run("$('storage').scrollIntoView()")
            self.assertTrue(self.browser.run("return scrollY > 200"))
            self.assertTrue(self.browser.run(IS_SEEN, "#lost"))
        self.browser.run("location.hash = arguments[0]", lab.fresh_hash().hex())
        self.wait_text("#found-says", "The server does not answer")
        self.assertTrue(self.browser.run(IS_SEEN, "#found-title"))

    def test_all_times_are_in_one_zone(self):
        """The browser is in another zone than the servers. test_census.c varies the server's."""
        whole = fleet.Fleet(1)
        self.addCleanup(whole.end)
        whole.add(settings_at(lab.address()))
        whole.wait_members(2)
        other, server = whole.servers
        self.browser.develop("Emulation.setTimezoneOverride", timezoneId="Asia/Kathmandu")
        self.addCleanup(self.browser.develop, "Emulation.setTimezoneOverride", timezoneId="")
        began = int(time.time()) - 60  # a server was last heard before it stopped
        self.visit(f"{url_of(server)}#{lab.fresh_hash().hex()}")
        self.wait_text("#found-says", "as of")
        other.stop()
        self.wait_text("#health", "was stopped at")
        server.stop()
        self.wait_text("#lost", "No update since")
        minutes = {time.strftime("%H:%M", time.gmtime(second))
                   for second in range(began, int(time.time()) + 1)}
        for part in "#found-says", "#health", "#lost":
            self.assertIn(re.search(r"(\d\d:\d\d)(:\d\d)? UTC", self.text(part))[1], minutes)


def edited_site(test, edit):
    """Returns the URL of a real server's page, whose replies pass through edit(path, reply)."""
    server = lab.Server(settings_at(lab.address()))
    test.addCleanup(server.end)

    class Editor(webserver.Handler):
        def do_GET(self):
            with urllib.request.urlopen(url_of(server) + self.path[1:],
                                        timeout=lab.PATIENCE) as answer:
                body, headers = answer.read(), answer.headers
            if self.path.startswith("/v1/"):
                reply = json.loads(body)
                edit(self.path, reply)
                body = json.dumps(reply).encode()
            kept = "Content-Type", "Content-Security-Policy"
            self.reply(200, body, **{name: headers[name] for name in kept if headers[name]})

    site = webserver.Server((server.address, 0), Editor).start(test)
    test.addCleanup(test.browser.open, "about:blank")
    return f"http://{site.at}/"


def owners(*changes):
    """The replicas of a hash that nobody has, one for each dictionary of changes."""
    return [{"address": f"192.0.2.{n}", "port": 8471, "state": "alive", "self": False,
             "owner": True, "answered": True, "complete": True, "providers": 0, **change}
            for n, change in enumerate(changes, 1)]


class Moments(PageTest):
    """States that a real cluster is in only for a moment."""

    def test_nobody_has_it_only_if_a_complete_copy_says_so(self):
        copying, silent = {"complete": False}, {"answered": False, "complete": False}
        now = {}

        def edit(path, reply):
            if path == "/v1/overview":
                reply["status"].update(known=6, members=6 - now["dead"], health=now["health"])
            elif path.startswith("/v1/hashes/"):
                reply["replicas"] = now["replicas"]

        url = edited_site(self, edit)
        for dead, replicas, is_certain in ((0, owners(copying, copying, {}), True),
                                           (2, owners({}, {}, {}), True),
                                           (0, owners(copying, copying, copying), False),
                                           (0, owners(silent, {}, {}), False),
                                           (0, None, False),
                                           (3, owners({}, {}, {}), False)):
            with self.subTest(dead=dead, replicas=replicas):
                now.update(dead=dead, replicas=replicas, health="degraded")
                self.visit(f"{url}#{lab.fresh_hash().hex()}")
                self.wait_text("#found-says", "Nobody")
                self.assertIn("Nobody has it" if is_certain else "Nobody is known to have it",
                              self.text("#found-says"))
        now.update(dead=0, health="healthy")
        self.wait_text("#found-says", "Nobody has it")

    def test_no_rate_is_negative_after_a_restart(self):
        """The new process has run longer than the old one when the page first reaches it."""
        now = {"uptime": 1, "count": 9000}

        def edit(_, reply):
            reply["status"]["uptimeSeconds"] = now["uptime"]
            reply["stats"][now["group"]][now["name"]] = now["count"]

        url = edited_site(self, edit)
        for group, name, table in (("requests", "lookup", "#requests"),
                                   ("drops", "short", "#drops"),
                                   ("peerDrops", "forged", "#drops")):
            now.update(group=group, name=name, uptime=1, count=9000)
            self.visit(url)
            self.wait_text(table, "9,000")
            now.update(uptime=2, count=1234)
            self.wait_text(table, "1,234")
            self.assertNotRegex(self.text("#facts") + self.text(table), r"-\d")


class Large(PageTest):
    def test_thousand_members(self):
        """Those in trouble come first, and the others are there for the asking."""
        def add_members(_, overview):
            peer = {"port": 8471, "clientPort": 8470, "stopped": False, "link": "good",
                    "roundTripMicroseconds": 300, "lastHeardMilliseconds": 0, "version": "1"}
            overview["peers"]["peers"] = [
                dict(peer, address=f"10.0.{n // 250}.{n % 250}", zone=f"rack {n % 40}",
                     state="dead" if n == 700 else "alive") for n in range(999)]

        self.visit(edited_site(self, add_members), 360)
        self.wait_text("#servers-count", "999 alive, 1 dead")
        self.assertEqual(self.wait_rows(20)[0][:2], ["10.0.2.200\nrack 20", "dead"])
        self.browser.click("#filter")
        self.browser.press("rack 17")
        self.wait_text("#all", "Show all 25")
        self.assertEqual(self.wait_rows(20)[0][0], "10.0.0.17\nrack 17")
        self.browser.press("\ue003" * 7)  # Backspace
        self.wait_text("#all", "Show all 1,000")
        self.browser.click("#all")
        self.wait_rows(1000)
        self.fits()
        slowest = self.browser.run(
            "const began = performance.now(); show(last); return performance.now() - began")
        lab.timed("the page shows 1000 members anew", slowest / 1000, 1)

    @lab.stress
    def test_forty_servers(self):
        at = lab.address()
        whole = fleet.Fleet(39, {"tracker": {"enabled": True}, "listen": {"workers": 1}})
        self.addCleanup(whole.end)
        whole.add(settings_at(at))
        whole.wait_members(40)
        with tracker.Tracker(at, "127.200.0.1") as peer:
            peer.announce_all(tracker.announce_body(lab.fresh_hash(), 6881) for _ in range(1000))
        self.visit(url_of(whole.servers[-1]))
        self.wait_text("#servers-count", "40 alive")
        self.wait_text("#swarms", "Torrents\n1,000")
        self.wait_text("#total-records", "3,000")
        self.browser.click("#all")
        self.assertEqual(sum(int(row[2]) for row in self.wait_rows(40)), 3000)
        self.fits()
        self.browser.open("about:blank")

    def wait_rows(self, count):
        return lab.wait_for(lambda: len(self.rows("#servers")) == count and self.rows("#servers"),
                            f"{count} rows")


if __name__ == "__main__":
    browser.main()
