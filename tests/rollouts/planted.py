# SPDX-License-Identifier: BSD-2-Clause
"""For each check of the oracle, a rollout without faults in which dht seems to break that promise.

The harm is done around the real programs, and the oracle is not told of it."""
import os
import signal

import pipeline
import provider
import roles
from testbed import PORT
from plan import Plan, Step

PATIENCE = 5  # for the checks that wait in vain


class Planted:
    """command: rewrites the words of the update's fetch. after: is called when that has ended.
    at_end: is called before the oracle's last checks."""
    publisher_class = None

    def __init__(self, command=None, after=None, at_end=None, **plan):
        self.plan = Plan(receivers=1, **plan)
        self.at_end = at_end

        class Faulty(roles.Fetcher):
            def command(self, release):
                words = super().command(release)
                return command(self, words) if command and release.number == 2 else words

            def fetch(self, release):
                if command and release.number == 2:
                    self.rollout.oracle.patience = PATIENCE
                job = super().fetch(release)
                if after and release.number == 2:
                    after(self.folder, release)
                return job

        self.receiver_class = Faulty

    def before_the_end(self, rollout):
        rollout.oracle.patience = PATIENCE
        if self.at_end:
            self.at_end(rollout)


class PlantedLink(Planted):
    """harm: is called with the follower's folder when that has its second release."""

    def __init__(self, harm):
        super().__init__(kind="channel")

        class Faulty(roles.Follower):
            def run(self):
                self.keep = 2
                super().run()
                self.machine.job.end()
                harm(self.folder)
                self.look()

        self.receiver_class = Faulty


class PlantedPipeline(Planted):
    """step: for the second release. command: rewrites the words of dht publish for it. script:
    rewrites the command of the first follower. after: is called when the batches have ended."""

    def __init__(self, step, command=None, script=None, after=None):
        super().__init__(kind="pipeline")
        self.plan.receivers = 4

        class FaultyPublisher(pipeline.Pipeline):
            def draw_step(self, number):
                return step if number == 2 else Step()

            def wait_seconds(self):
                return max(pipeline.WAIT_SECONDS)

            def command(self, words):
                is_faulty = command and self.concluded
                return super().command(command(self, words) if is_faulty else words)

            def in_batches(self, release, course):
                outcome = super().in_batches(release, course)
                if after:
                    after(self, release)
                return outcome

        class Faulty(pipeline.Service):
            def script(self):
                is_faulty = script and self.machine.name == "m1"
                return script(super().script()) if is_faulty else super().script()

        self.publisher_class, self.receiver_class = FaultyPublisher, Faulty


def _batch(size):
    """Gives dht publish another size of batch, or none. The commands last long enough to meet."""
    def command(publisher, words):
        for machine in publisher.rollout.receivers:
            (machine.home / "slow").write_text("5")
        if "--batch" not in words:
            return words
        at = words.index("--batch")
        return [*words[:at], *["--batch", size] * bool(size), *words[at + 2:]]
    return command


def _roll_back_at_once(publisher, words):
    return _batch(None)(publisher, words) if "--rollback" in words else words


def _fail_unseen(script):
    """When the oracle has seen its link, the command fails without a word in the journal."""
    return script.replace("tell begins;", """tell begins; if test $DHT_SEQUENCE = 2; then
        until grep -q "m1 switches 2" $journal; do sleep 0.1; done; exit 1; fi;""")


def _run_without_turn(publisher, release):
    """A machine that had no turn runs its command for the release that was aborted."""
    name = next(machine.name for machine in publisher.rollout.receivers
                if machine.name not in publisher.journal.machines(release))
    with publisher.journal.path.open("a") as file:
        file.write(f"{name} begins 2 2 -\n")


def _go_back(folder):
    (folder / "current").unlink()
    (folder / "current").symlink_to(next(folder.glob("releases/1-*")))


def _shell(script):
    """In the place of the fetch, a script in its folder."""
    return lambda receiver, _: ["sh", "-c", f"cd {receiver.folder} && {script}"]


def _lie(rollout):
    """A web server takes the place of the service."""
    machine, release = rollout.bed.machines[1], rollout.releases[-1]
    machine.service.end()
    provider.Wrong(release.files["model"], release.hash, machine.space.socket(), "127.0.0.1", PORT)


def _announce_former(rollout):
    """With another port, because dht share may still withdraw its own announcement."""
    rollout.bed.machines[1].dht("put", rollout.releases[0].hash, "--port", PORT + 1)


PLANTED = dict(
    wrong_file=Planted(after=lambda folder, _: (folder / "version").write_bytes(b"other")),
    wrong_reply=Planted(at_end=_lie, kind="file", releases=1),
    wrong_announcement=Planted(at_end=_announce_former, kind="file"),
    incomplete=Planted(_shell("true")),
    failed=Planted(lambda _, words: [*words, "--neighbours", "10.63.255.0/24"]),
    silent=Planted(_shell("false")),
    hang=Planted(_shell("exec sleep infinity")),
    mixed=Planted(_shell("cp ../../../../m0/disk/shared/release2/version . && echo oh && false")),
    lost=Planted(after=lambda folder, _: (folder / "notes").unlink(missing_ok=True)),
    left_over=Planted(lambda _, words: [one for one in words if one != "--delete"], delete=True),
    litter=Planted(after=lambda folder, release: (folder / ".rest").write_bytes(
        release.files["version"][:-1])),
    not_found=Planted(at_end=lambda rollout: rollout.bed.machines[1].service.end()),
    unhealthy=Planted(at_end=lambda rollout: rollout.bed.servers[1].service.end(), servers=3),
    not_whole=PlantedLink(lambda folder: (folder / "current/more").touch()),
    backwards=PlantedLink(_go_back),
    no_failure=PlantedPipeline(Step("1"), script=_fail_unseen),
    false_verdict=PlantedPipeline(
        Step(), script=lambda text: f"test $DHT_SEQUENCE = 2 && exit; {text}"),
    too_early=PlantedPipeline(Step("2"), _batch(None)),
    too_many=PlantedPipeline(Step("1"), _batch(3)),
    too_many_down=PlantedPipeline(Step("1", then="rollback", interrupt_at=3), _roll_back_at_once),
    stays=PlantedPipeline(Step("1", ("m1",)), script=lambda text: f"({text}) || {{ {text}; }}"),
    no_turn=PlantedPipeline(Step("2", ("m1", "m2", "m3", "m4")), after=_run_without_turn),
    plain=Planted(kind="file", counts=True, plain=1),
    crash=Planted(at_end=lambda rollout: os.kill(rollout.origin.service.pid, signal.SIGKILL)))
