# SPDX-License-Identifier: BSD-2-Clause
"""Lines whose near holders refuse, whose dht server is gone, or whose head is stopped or waits."""
import hashlib
import signal
import time

import lab
import line_members
import machines
import provider
import raw
from line_members import HALF, SIZE


class Near(provider.Missing):
    """Says that it has the file in the zone "near", but heads no line and sends nothing."""

    def prove(self, handler):
        handler.head(200, self.length, ETag=f'"sha256:{self.hash}"', Dht_Zone="near")


class LineFaultTest(line_members.ReleaseLineTest):
    def holder(self, is_release):
        """Returns a machine that holds back a new file or release."""
        self.setUp()
        self.is_release = is_release
        if is_release:
            return self.origin(holds=True)
        self.total = SIZE
        return self.machines(1, data=self.data, holds=True)[0]

    def line_up(self, *options):
        line = self.machines(3, *options)
        for one in line:
            self.fetch(one) if self.is_release else one.fetch()
            one.has_begun()
        return line

    def finish_all(self, line):
        for one in line:
            self.finish(one) if self.is_release else one.finish()


class Zones(LineFaultTest):
    def refuse_nearby(self, data):
        one = Near(data)
        self.addCleanup(one.end)
        self.client().ask(raw.announce(raw.txid(), [hashlib.sha256(data).digest()], one.address,
                                       one.port))

    def forms_a_line(self, is_release):
        holder = self.holder(is_release)
        for _ in range(2):
            self.refuse_nearby((self.folder / "source/SHA256SUMS").read_bytes() if is_release
                               else self.data)
        line = self.line_up("--zone", "near")
        holder.let_go()
        self.finish_all(line)
        self.assert_copies({holder: 1, line[0]: 1, line[1]: 1, line[2]: 0}, self.total)

    def test_a_far_holder_heads_the_line_of_a_file(self):
        self.forms_a_line(is_release=False)

    def test_a_far_holder_heads_the_line_of_a_release(self):
        self.forms_a_line(is_release=True)

    def test_a_release_is_refused_so_often_that_it_pauses_before_its_first_file(self):
        self.origin()
        self.list = self.folder / "source/SHA256SUMS"
        for _ in range(30):
            self.refuse_nearby(self.list.read_bytes())
        machine, = self.machines(1, "--zone", "near")
        self.fetch(machine)
        self.finish(machine)


class NoServer(LineFaultTest):
    def goes_on(self, is_release, victim):
        self.use_server()
        holder = self.holder(is_release)
        line = self.line_up()
        self.server.kill()
        if victim is not None:
            line.pop(victim).process.terminate()
        holder.let_go()
        self.finish_all(line)
        self.assert_copies({holder: 1}, self.total)

    def test_a_file_whose_first_member_is_interrupted(self):
        self.goes_on(is_release=False, victim=0)

    def test_a_file_whose_second_member_is_interrupted(self):
        self.goes_on(is_release=False, victim=1)

    def test_a_release(self):
        self.goes_on(is_release=True, victim=None)

    def test_a_release_whose_first_member_is_interrupted(self):
        self.goes_on(is_release=True, victim=0)


class NobodyLeft(machines.MachinesTest):
    def test_a_member_that_has_asked_no_provider_still_gives_a_reason(self):
        holder = machines.Peer(self, settings={"upload_rate": "16K"}, files={"file": self.data})
        first, second = machines.Peer(self), machines.Peer(self)
        for one in first, second:
            one.fetch()
            lab.wait_for(lambda one=one: one.status().get("bytes"), "it is in the line")
        holder.switch_off()
        first.switch_off()
        self.assertRegex(self.ends(second.process, 1), r"could deliver the file: \S")


class Head(machines.MachinesTest):
    SIZE = SIZE

    def line_behind_a_busy_server(self, sent):
        """The web server sends so many bytes, and is then busy until `free` is set."""
        def answer(r):
            if self.free.is_set():
                r.file(self.data)
            elif r.start < sent:
                r.file(self.data, sent)
            else:
                r.reply(503, Retry_After=1)

        self.free = self.event()
        web, line = self.web(answer), [machines.Peer(self) for _ in range(3)]
        for one in line:
            one.fetch("--from", f"{web.url}/{one.ip}")
            lab.wait_for(lambda one=one: one.status().get("waiting"), "it knows why it waits")
            one.has(sent)
        return web, line

    def finish(self, web, line):
        """Only one of these machines may ask the web server for the rest. A request of a head that
        was stopped may still be on its way, so each machine has a URL of its own."""
        self.free.set()
        before = len(web.requests)
        for one in line:
            one.finish()
        asked = [r.path for r in web.requests[before:]]
        self.assertLessEqual(sum(asked.count(f"/file/{one.ip}") for one in line), 1, asked)

    def is_skipped(self, sent):
        web, (head, *others) = self.line_behind_a_busy_server(sent)
        lab.suspend(head.process)
        self.finish(web, others)
        head.process.send_signal(signal.SIGCONT)
        head.finish()

    def test_one_that_is_stopped_before_the_first_byte_is_skipped(self):
        self.is_skipped(0)

    def test_one_that_is_stopped_in_the_middle_is_skipped(self):
        self.is_skipped(HALF)

    def test_one_that_waits_for_its_web_server_is_not(self):
        """Its retries take longer than a member waits for a stopped or stalled machine."""
        web, line = self.line_behind_a_busy_server(0)
        before = len(web.requests)
        lab.wait_for(lambda: len(web.requests) >= before + 4, "it tries again and again")
        self.assertEqual([one.status()["role"] for one in line], ["head", "member", "member"])
        self.finish(web, line)

    def test_nor_is_one_whose_web_server_hangs(self):
        """In the long form, for longer than a member waits for a stalled machine."""
        self.free = self.event()
        web = self.web(lambda r: r.file(self.data, HALF, hold=self.free))
        line = [machines.Peer(self) for _ in range(3)]
        for one in line:
            one.fetch("--from", f"{web.url}/{one.ip}")
            one.has(HALF)
        lab.wait_for(lambda: line[-1].status().get("waiting"), "the last one knows why it waits")
        if lab.STRESS:
            time.sleep(10)
        self.assertEqual([one.status()["role"] for one in line], ["head", "member", "member"])
        self.finish(web, line)


class ExpiredUrl(machines.MachinesTest):
    """The web server holds its first request at half of the file, and refuses all later ones."""
    SIZE = SIZE

    def line_up(self, refusal=403, count=3):
        def answer(r):
            if r.number > 0:
                r.reply(refusal, b"<p>This link has expired.")
                return
            r.file(self.data, HALF)
            sent = HALF
            while not free.wait(2):  # the head would give up on a silent server
                sent += r.wfile.write(self.data[sent:sent + 100])
            r.wfile.write(self.data[sent:])

        free = self.free = self.event()
        self.origin, line = self.web(answer), [machines.Peer(self) for _ in range(count)]
        for one in line:
            one.fetch("--from", self.origin.url)
            lab.wait_for(lambda one=one: one.status().get("bytes", 0) >= HALF, "it has half")
        return line

    def waits(self, one):
        for note in one.process.stderr:
            if "waiting for the machine that was downloading the file" in note:
                return
        self.fail(f"{one.ip} has given up")

    def stop_service(self, one):
        one.service.terminate()
        one.service.wait(lab.PATIENCE)

    def one_is_refused(self):
        lab.wait_for(lambda: len(self.origin.requests) > 1, "the URL refuses another machine")

    def all_return(self, line):
        """They must be back in the head's line before the head finishes."""
        lab.wait_for(lambda: all(one.status().get("role") == "member" for one in line[1:]),
                     "all follow the head again")
        self.free.set()
        for one in line:
            one.finish()

    def test_the_others_return_to_a_head_whose_service_restarts(self):
        for refusal in 403, 400, 200:
            with self.subTest(refusal=refusal):
                self.setUp()
                line = self.line_up(refusal)
                self.stop_service(line[0])
                self.one_is_refused()
                line[0].serve()
                self.all_return(line)

    def test_they_return_to_a_head_that_was_stopped(self):
        line = self.line_up()
        lab.suspend(line[0].process)
        self.one_is_refused()
        line[0].process.send_signal(signal.SIGCONT)
        self.all_return(line)

    def test_they_return_without_a_dht_server(self):
        self.use_server()
        line = self.line_up(count=2)
        self.server.kill()
        self.stop_service(line[0])
        self.one_is_refused()
        line[0].start_service()
        self.all_return(line)

    def test_they_get_the_file_from_a_head_that_finishes_meanwhile(self):
        head, other = self.line_up(count=2)
        self.stop_service(head)
        self.waits(other)
        self.free.set()
        head.finish()
        head.serve()
        other.finish()

    def test_a_machine_that_starts_during_the_restart_waits_too(self):
        (head,), late = self.line_up(count=1), machines.Peer(self)
        self.stop_service(head)
        late.fetch("--from", self.origin.url)
        self.waits(late)
        head.serve()
        self.all_return([head, late])

    def test_a_machine_that_is_refused_is_no_longer_listed_as_elected(self):
        """The next one would wait for it."""
        web, one = self.web(lambda r: r.reply(403)), machines.Peer(self)
        one.fetch("--from", web.url)
        self.assertNotIn("waiting", self.ends(one.process, 1))
        next_one = machines.Peer(self)
        next_one.fetch("--from", web.url)
        self.assertNotIn("waiting", self.ends(next_one.process, 1))


if __name__ == "__main__":
    lab.main()
