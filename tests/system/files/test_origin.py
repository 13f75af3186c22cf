# SPDX-License-Identifier: BSD-2-Clause
"""dht fetch --from with origins that are private, busy or odd, and fetches without a dht server."""
import base64
import email.utils
import hashlib
import pathlib
import re
import signal
import socket
import time

import lab
import seeded
from machines import NEAR, MachinesTest, Peer

SIZE = MachinesTest.SIZE
HALF = SIZE // 2
PAGE = b"<html>Sign in</html>"
NO_PROXY = {name: "" for lower in ("http_proxy", "https_proxy", "all_proxy", "no_proxy")
            for name in (lower, lower.upper())}


class OriginTest(MachinesTest):
    def setUp(self):
        super().setUp()
        self.got, self.part = self.folder / "got", self.folder / f"{self.hash}.part"

    def run_fetch(self, url, *more, status=0, server=None, stdin=None, **environment):
        run = lab.dht("-S", server or self.server.address, "fetch", "--neighbours", NEAR, self.hash,
                      "-o", self.got, "--from", url, *more, env={**NO_PROXY, **environment},
                      stdin=stdin)
        self.assertEqual(run.returncode, status, run.stderr)
        if status == 0:
            self.assertTrue(self.got.read_bytes() == self.data)
            self.got.unlink()
        self.assertNotIn("secret", run.stdout + run.stderr)
        return run.stderr

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return f"@{self.folder / name}"

    def closed_port(self):
        """An address at which nothing listens, until a web server takes it."""
        with socket.socket() as one:
            one.bind((lab.address(), 0))
            return one.getsockname()

    def first_note(self, url, **environment):
        """The message of a fetch that would go on trying."""
        variables = (f"{name}={value}" for name, value in {**NO_PROXY, **environment}.items())
        process = lab.start_dht(*variables, lab.DHT, "-S", self.server.address, "fetch", self.hash,
                                "-o", self.got, "--from", url, program="env")
        try:
            return process.stderr.readline()
        finally:
            process.kill()
            process.communicate()


class Private(OriginTest):
    def test_secrets_come_from_files_and_do_not_show_in_ps(self):
        rest = self.event()
        web = self.web(lambda r: r.file(self.data, HALF, hold=rest))
        headers = self.write("h", "# a comment\r\nAuthorization: Bearer secret\r\n\nX-Key: secret")
        process = self.fetch(self.hash, "-o", self.got, "--header", headers, "--header", "X-Own: 1",
                             "--from", self.write("u", f"{web.url}?secret\n"))
        request = lab.wait_for(lambda: web.requests, "it asks")[0]
        self.assertNotIn(b"secret", pathlib.Path(f"/proc/{process.pid}/cmdline").read_bytes())
        rest.set()
        self.ends(process)
        self.assertEqual(request.path, "/file?secret")
        self.assertEqual([request.headers[name] for name in ("Authorization", "X-Key", "X-Own")],
                         ["Bearer secret", "secret", "1"])
        self.got.unlink()
        self.run_fetch(web.url, "--header", "@-", stdin="X-Key: secret2\n")
        self.assertEqual(web.requests[-1].headers["X-Key"], "secret2")

    def test_nothing_secret_follows_a_redirect_to_another_server(self):
        def answer(r):
            if r.path in moves:
                r.reply(302, b"moved", Location=moves[r.path])
            else:
                r.file(self.data)

        web, far = self.web(answer), self.web(answer)
        beside = self.web(answer, (web.server_address[0], 0))
        for other in (far, beside):
            moves = {"/a": "/b", "/b": f"http://{web.at}/c", "/c": f"http://{other.at}/d",
                     "/d": web.url}
            web.requests.clear()
            self.run_fetch(f"http://user:secret@{web.at}/a", "--header", "X-Key: secret")
            self.assertEqual([(r.path, "X-Key" in r.headers, "Authorization" in r.headers)
                              for r in web.requests + other.requests],
                             [("/a", True, True), ("/b", True, True), ("/c", True, True),
                              ("/file", False, False), ("/d", False, False)])

    def test_netrc_gives_each_host_its_own_password(self):
        far = self.web(lambda r: r.file(self.data))
        web = self.web(lambda r: r.reply(302, Location=far.url))
        self.write(".netrc", f"machine {web.server_address[0]} login user password secret\n")
        for where in ({"HOME": str(self.folder)}, {"NETRC": str(self.folder / ".netrc")}):
            self.run_fetch(web.url, **where)
            self.assertEqual([one.requests[-1].headers["Authorization"] for one in (web, far)],
                             ["Basic " + base64.b64encode(b"user:secret").decode(), None])

    def test_the_default_of_netrc_does_not_follow_a_redirect(self):
        """An object store refuses a signed URL that comes with a password."""
        store = self.web(lambda r: r.file(self.data))
        web = self.web(lambda r: r.reply(302, Location=f"{store.url}?Signature=00"))
        self.write(".netrc", f"# machine {store.server_address[0]}\n"
                             "default login anonymous password secret\n")
        self.run_fetch(web.url, HOME=str(self.folder))
        self.assertEqual([r.headers["Authorization"] for r in store.requests], [None])

    def test_other_machines_get_no_header(self):
        web, seen = self.web(lambda r: r.file(self.data)), []
        stranger = self.web(lambda r: seen.append(r.headers) or r.reply(404))
        stranger.RequestHandlerClass = type("Proves", (stranger.RequestHandlerClass,), {
            "do_HEAD": lambda r: r.head(200, Content_Length=100, ETag=f'"sha256:{self.hash}"')})
        ip, port = stranger.server_address
        lab.dht("-S", self.server.address, "put", self.hash, "--ip", ip, "--port", port)
        self.run_fetch(web.url, "--header", "X-Key: secret")
        self.assertEqual({one["X-Key"] for one in seen}, {None})

    def test_bad_options_are_explained_and_not_quoted(self):
        url = "http://%s:%d/" % self.closed_port()
        for arguments, say in (
                ([url + "my secret"], "%20"), (["secret"], "has to begin with"),
                (["http://user:secret@host:port/"], "host and port"),
                ([self.write("two", "http://secret/\nhttp://secret/\n")], "one line"),
                ([self.write("empty", "")], "one line"),
                ([url, "--header", "secret"], "Name: value"),
                ([url, "--header", "A: secret\r\nB: 1"], "Name: value"),
                ([url, "--header", self.write("token", "secret\n")], "token has something"),
                ([url, "--header", self.write("none", "\n")], "no header"),
                ([url, "--header", self.write("long", "A: " + "b" * 70000)], "65536"),
                ([url, "--header", "Range: bytes=0-"], "Range")):
            self.assertIn(say, self.run_fetch(*arguments, status=2))
        self.assertIn("needs --from", self.ends(self.fetch(self.hash, "--header", "A: b"), 2))
        self.assertIn("cannot be read", self.run_fetch(f"@{self.folder}/missing", status=1))


class Busy(OriginTest):
    def test_retry_after_is_honoured(self):
        for status, after in ((429, lambda: 1),
                              (503, lambda: email.utils.formatdate(time.time() + 2, usegmt=True))):
            def answer(r, status=status, after=after):
                if r.number == 0:
                    r.reply(status, b"later", Retry_After=after())
                else:
                    r.file(self.data)

            web = self.web(answer)
            self.run_fetch(web.url)
            self.assertGreater(web.requests[1].time - web.requests[0].time, 0.95)

    def test_a_server_that_is_busy_for_too_long_fails_at_once(self):
        web = self.web(lambda r: r.reply(429, Retry_After=3600))
        self.assertIn("asks to try again in 1h", self.run_fetch(web.url, status=1))
        self.assertEqual(len(web.requests), 1)

    def test_a_server_that_restarts_behind_a_redirect(self):
        """Each retry gets a new redirect, and there are more than the three of a brief failure."""
        address = self.closed_port()

        def redirect(r):
            if r.number == 3:
                self.web(lambda r: r.file(self.data), address)
            r.reply(307, Location="http://%s:%d/signed" % address)

        web = self.web(redirect)
        self.assertIn("http://%s:%d (a redirect from %s" % (*address, f"http://{web.at})"),
                      self.run_fetch(web.url))

    def test_the_line_waits_with_its_head(self):
        """In the long form, for longer than a member waits for a stalled machine."""
        def answer(r):
            if r.number == 0:
                r.file(self.data, HALF)
            elif free.is_set():
                r.file(self.data)
            else:
                r.reply(503, Retry_After=1)

        free = self.event()
        web, machines = self.web(answer), [Peer(self) for _ in range(3)]
        for one in machines:
            one.fetch("--from", web.url)
            one.has(HALF)
        lab.wait_for(lambda: machines[-1].status().get("waiting"), "the last one knows why")
        if lab.STRESS:
            time.sleep(10)
            self.assertEqual([one.status()["role"] for one in machines],
                             ["head", "member", "member"])
        free.set()
        for one in machines:
            one.finish()

    @lab.stress
    def test_machines_give_a_dead_server_up_together(self):
        url, machines = "http://%s:%d/" % self.closed_port(), [Peer(self) for _ in range(4)]
        for one in machines:
            one.fetch("--from", url)
        with lab.within("four machines give up", 60):
            for one in machines:
                self.assertIn("connect", self.ends(one.process, 1))


class Odd(OriginTest):
    def test_no_odd_reply_discards_what_has_arrived(self):
        def chunked(r):
            r.head(200, Transfer_Encoding="chunked")
            r.wfile.write(b"%x\r\n%s\r\n0\r\n\r\n" % (len(PAGE), PAGE))

        def redirected(r):
            if r.path == "/login":
                r.file(PAGE)
            else:
                r.reply(302, Location="/login")

        odd = {"page": lambda r: r.reply(200, PAGE, Content_Type="text/html"),
               "long page": lambda r: r.reply(200, PAGE * 60000), "chunked": chunked,
               "redirected": redirected, "empty": lambda r: r.reply(200),
               "no content": lambda r: r.head(204), "forbidden": lambda r: r.reply(403, PAGE),
               "beginning": lambda r: r.reply(200, self.data[:1000]),
               "no range": lambda r: r.reply(416)}
        for name, reply in odd.items():
            with self.subTest(name):
                web = self.web(lambda r, reply=reply: reply(r) if r.number else
                               r.file(self.data, HALF))
                self.part.unlink(missing_ok=True)
                for _ in ("after a break", "in a later fetch"):
                    said = self.run_fetch(web.url, status=1)
                    self.assertTrue(self.part.read_bytes() == self.data[:HALF], said)
                self.assertEqual("sign in" in said, name == "page", said)
        web = self.web(lambda r: r.file(self.data))
        self.run_fetch(web.url)
        self.assertEqual([r.start for r in web.requests], [HALF])

    def test_a_redirect_with_characters_that_a_url_may_not_have(self):
        store = self.web(lambda r: r.file(self.data))
        web = self.web(lambda r: r.reply(302, Location=place) if r.path == "/file"
                       else r.file(self.data))
        for start, server in ((f"http://{store.at}", store), (f"//{store.at}", store), ("", web)):
            for name, encoded in (("my model", "my%20model"), ("a%20b c", "a%20b%20c"),
                                  ("gr\xc3\xbcn", "gr%c3%bcn")):
                place = f"{start}/{name}"
                self.run_fetch(web.url)
                self.assertEqual(server.requests[-1].path.lower(), f"/{encoded}", place)

    def test_a_wrong_partial_file_is_replaced(self):
        for answer in (lambda r: r.file(self.data), lambda r: r.reply(200, self.data)):
            for wrong in (bytes(HALF), bytes(SIZE), self.data + b"more"):
                self.part.write_bytes(wrong)
                self.assertIn("do not match", self.run_fetch(self.web(answer).url))

    def test_errors_name_what_has_failed(self):
        web = self.web(lambda r: r.reply(302, Location=r.path))
        proxy, dead = self.web(lambda r: r.reply(407)), "%s:%d" % self.closed_port()
        self.assertIn("redirects again and again", self.run_fetch(web.url, status=1))
        for scheme in ("http", "https"):
            url, name = f"{scheme}://{web.at}/", f"{scheme}_proxy"
            self.assertIn(f"the proxy {proxy.at} wants a password", self.run_fetch(
                url, status=1, **{name: f"http://user:secret@{proxy.at}"}))
            self.assertIn(f"the proxy {dead} cannot be reached",
                          self.first_note(url, no_proxy="example.org", **{name: dead}))
        self.assertNotIn("proxy", self.first_note(f"http://{dead}/", http_proxy=proxy.at,
                                                  no_proxy=dead.partition(":")[0]))

    def test_a_status_names_the_proxy_only_if_it_was_used(self):
        web, proxy = (self.web(lambda r: r.reply(404)) for _ in range(2))
        for exempt, is_used in (("", True), ("example.org", True), ("*", False),
                                (f"example.org,{web.at.partition(':')[0]}", False)):
            said = self.run_fetch(web.url, status=1, http_proxy=proxy.at, no_proxy=exempt)
            self.assertEqual(f"404 through the proxy {proxy.at}" in said, is_used, said)


class Wrong(OriginTest):
    def line(self, answer, count):
        web, machines = self.web(answer), [Peer(self) for _ in range(count)]
        for one in machines:
            one.fetch("--from", web.url)
            one.has(HALF)
        return web, machines

    def test_two_machines_find_out_for_all(self):
        other, rest = seeded.data(SIZE), self.event()
        web, machines = self.line(lambda r: r.file(other, HALF, hold=rest), 6)
        rest.set()
        notes = [self.ends(one.process, 1) for one in machines]
        for one, said in zip(machines, notes):
            self.assertIn("sent a file with another hash", said)
            self.assertEqual(list(one.shared.iterdir()), [])
        self.assertTrue(any("downloaded it for this one" in said for said in notes), notes)
        web.answer = lambda r: r.file(self.data)
        for one in machines:
            one.fetch("--from", web.url)
        for one in machines:
            one.finish()

    def test_one_machine_that_gets_wrong_bytes_fails_alone(self):
        other, rest = seeded.data(SIZE), self.event()
        _, (head, *others) = self.line(
            lambda r: r.file(self.data if r.number else other, HALF, hold=rest), 3)
        rest.set()
        self.ends(head.process, 1)
        for one in others:
            one.finish()


class NoServer(OriginTest):
    def own_server(self, address=None):
        self.use_server({"listen": {"workers": 1, "address": address or lab.address()}})
        return self.server

    def test_any_failure_of_the_directory_leads_to_the_url(self):
        web = self.web(lambda r: r.file(self.data))
        # A label of this length is not valid, so no name server is asked.
        for server, reason in ((lab.address(), "no server can be reached"),
                               ("x" * 70 + ".invalid", "no server name could be resolved")):
            for more in ((), ("--wait", "1h")):
                said = self.run_fetch(web.url, *more, server=server)
                self.assertEqual(re.findall("cannot announce this download, .* too: (.*)", said),
                                 [reason])

    def test_a_server_that_stops_during_the_download_causes_a_warning(self):
        server, rest = self.own_server(), self.event()
        one = Peer(self)
        one.fetch("--from", self.web(lambda r: r.file(self.data, HALF, hold=rest)).url)
        one.has(HALF)
        server.stop()
        self.assertIn("cannot announce this download", one.process.stderr.readline())
        rest.set()
        self.assertNotIn("cannot announce", self.ends(one.process))

    def test_wait_outlasts_a_server_that_starts_later(self):
        address = lab.address()
        process = self.fetch("-S", address, self.hash, "-o", self.got, "--wait", "1h")
        self.assertIn("waiting for up to 1h", process.stderr.readline())
        self.own_server(address)
        Peer(self, files={"file": self.data})
        self.ends(process)

    def test_wait_ends_with_the_error_of_the_server(self):
        process = self.fetch("-S", lab.address(), self.hash, "-o", self.got, "--wait", "200ms")
        self.assertIn("is dhtd running", self.ends(process, 3))

    def test_a_server_that_is_away_between_two_files(self):
        second = seeded.data(SIZE)
        hashes = [self.hash, hashlib.sha256(second).hexdigest()]
        listed = self.write("list", "".join(f"{one}  {i}\n" for i, one in enumerate(hashes)))[1:]
        for number, arguments in enumerate((hashes, ["--list", listed])):
            server, rest = self.own_server(), self.event()
            web = self.web(lambda r, rest=rest: r.file(
                self.data if self.hash in r.path else second, HALF, hold=rest))
            web.RequestHandlerClass = type("Proves", (web.RequestHandlerClass,), {
                "do_HEAD": lambda r: r.head(200, Content_Length=SIZE,
                                            ETag=f'"sha256:{r.path[8:72]}"')})
            put = ("-S", server.address, "put", *hashes, "--ip", web.server_address[0], "--port",
                   web.server_address[1])
            lab.dht(*put)
            folder = self.folder / str(number)
            folder.mkdir()
            process = self.fetch(*arguments, "-o", folder)
            lab.wait_for(lambda web=web: web.requests, "the first file is on its way")
            server.stop()
            rest.set()
            self.assertIn("waiting for up to 30s", process.stderr.readline())
            lab.suspend(process)
            self.own_server(server.address)
            lab.dht(*put)
            process.send_signal(signal.SIGCONT)
            self.ends(process)
            self.assertEqual(sorted(p.stat().st_size for p in folder.iterdir()), [SIZE, SIZE])


lab.main()
