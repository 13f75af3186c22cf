# SPDX-License-Identifier: BSD-2-Clause
"""Prometheus reads the metrics of servers and followers. The alerts in the package fire when they
should and end again, and the dashboard asks only for what there is."""
import http.client
import json
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
import urllib.parse

import channels
import fleet
import lab
import testbed
import raw
import tracker

SHIPPED = lab.TOP / "monitoring"
ALERTS, DASHBOARD = SHIPPED / "prometheus-alerts.yml", SHIPPED / "grafana-dashboard.json"
METRICS, PROMETHEUS = 9470, 9090
HOUR = "+0x60"  # as promtool writes a value that stays for an hour, a minute each
LABELS = '{job="dht", instance="a"}'


def modes(**own_modes):
    """The series of machines with these modes. Each has its job as the first letter of its name."""
    return {f'dht_share_encryption{{job="{name[0]}", instance="{name}", mode="{mode}"}}':
            f"{int(mode == own)}{HOUR}"
            for name, own in own_modes.items() for mode in ("off", "accept", "use", "require")}


def follower(instance, **values):
    """The series of a follower that has release 1, but for `values`. A number stays for an hour."""
    values = {"newest": 1, "trial": 0, "current": 1, "complete": 1, "failing": 0, "running": 1,
              "expected": 1, **values}
    return {f'dht_share_{"channel" if name in ("newest", "trial") else "follower"}_{name}'
            f'{{job="dht", instance="{instance}", channel="c"}}':
            value if isinstance(value, str) else f"{value}{HOUR}" for name, value in values.items()}


# For each alert: series that must set it off, after how many minutes at least, and at most. And
# series that look alike but must not.
CASES = {
    "DhtServerUnreachable": (
        {f"up{LABELS}": f"1 1 0{HOUR}", f"dhtd_build_info{LABELS}": "1 1 _x60"}, 3, 5,
        {f"up{LABELS}": "0" + HOUR}),
    "DhtServerNeverScraped": (
        {'up{job="dht", instance="b"}': "0" + HOUR, f"dhtd_build_info{LABELS}": "1" + HOUR}, 14, 16,
        {'up{job="other", instance="b"}': "0" + HOUR, f"up{LABELS}": f"1 1 0{HOUR}",
         f"dhtd_build_info{LABELS}": "1 1 _x60"}),
    "DhtRestarting": (
        {f"process_start_time_seconds{LABELS}": "0+60x60", f"dhtd_build_info{LABELS}": "1" + HOUR},
        3, 6,
        {f"process_start_time_seconds{LABELS}": "0x9 600x9 1200" + HOUR,
         'process_start_time_seconds{job="other", instance="a"}': "0+60x60",
         f"dhtd_build_info{LABELS}": "1" + HOUR}),
    "DhtServerDead": ({'dhtd_members{job="dht", instance="a", state="dead"}': "1" + HOUR}, 1, 3,
                      {'dhtd_members{job="dht", instance="a", state="stopped"}': "1" + HOUR}),
    "DhtDegraded": ({f"dhtd_healthy{LABELS}": "0" + HOUR}, 9, 11,
                    {f"dhtd_healthy{LABELS}": "0x8 1" + HOUR}),
    "DhtRecordsRefused": ({f"dhtd_records_refused_total{LABELS}": "0+5x60"}, 4, 8,
                          {f"dhtd_records_refused_total{LABELS}": "5" + HOUR}),
    "DhtNearLimit": (
        {f"dhtd_table_memory_bytes{LABELS}": "95" + HOUR,
         f"dhtd_table_memory_limit_bytes{LABELS}": "100" + HOUR}, 14, 16,
        {f"dhtd_records{LABELS}": "95" + HOUR, f"dhtd_records_limit{LABELS}": "200" + HOUR}),
    "DhtNotWritten": ({f"dhtd_storage_failing{LABELS}": "1" + HOUR}, 4, 6,
                      {f"dhtd_storage_failing{LABELS}": "0" + HOUR}),
    "DhtRequestsRefused": (
        {'dhtd_dropped_requests_total{job="dht", instance="a", reason="full"}': "0+600x60",
         'dhtd_requests_total{job="dht", instance="a", kind="get"}': "0+6000x60"}, 15, 18,
        {'dhtd_dropped_requests_total{job="dht", instance="a", reason="short"}': "0+600x60",
         'dhtd_requests_total{job="dht", instance="a", kind="get"}': "0+6000x60"}),
    "DhtSlow": (
        {'dhtd_request_duration_seconds_bucket{job="dht", instance="a", le="0.262144"}': "0+90x60",
         'dhtd_request_duration_seconds_bucket{job="dht", instance="a", le="1.048576"}': "0+99x60",
         'dhtd_request_duration_seconds_bucket{job="dht", instance="a", le="+Inf"}': "0+99x60"},
        15, 18,
        {'dhtd_request_duration_seconds_bucket{job="dht", instance="a", le="0.262144"}': "0+99x60",
         'dhtd_request_duration_seconds_bucket{job="dht", instance="a", le="+Inf"}': "0+99x60"}),
    "DhtShareUnreachable": (
        {f"up{LABELS}": f"1 1 0{HOUR}", f"dht_share_files{LABELS}": "1 1 stale"}, 16, 18,
        {f"up{LABELS}": "1x29 0x10 1", f"dht_share_files{LABELS}": "1x29 stale _x10 1",
         'up{job="dht", instance="server:8481"}': f"1 1 0{HOUR}",
         'dhtd_build_info{job="dht", instance="server:8481"}': "1 1 stale",
         'up{job="dht", instance="b:9470"}': "0" + HOUR,
         'up{job="other", instance="b:8481"}': "0" + HOUR}),
    "DhtShareWaitingForAddress": (
        {f"dht_share_waiting_for_address{LABELS}": "1" + HOUR}, 9, 11,
        {f"dht_share_waiting_for_address{LABELS}": "0x32 1x8 0"}),
    "DhtShareUnencrypted": (modes(a1="off", a2="require", a3="require"), 14, 16,
                            modes(a1="off", a2="off", b1="require", c1="accept", c2="use")),
    "DhtShareNotAnnounced": (
        {f"dht_share_hashes{LABELS}": "5" + HOUR,
         f"dht_share_announced_hashes{LABELS}": "4" + HOUR}, 14, 16,
        {f"dht_share_hashes{LABELS}": "5" + HOUR,
         f"dht_share_announced_hashes{LABELS}": "5x29 0x10 5" + HOUR}),
    "DhtFollowerBehind": (
        follower("a", complete=0), 29, 31,
        follower("a", complete="1x19 0x25") | follower("once", complete=0, expected=0)),
    "DhtFollowerFailing": (follower("a", failing=1), 4, 6, follower("a", failing="0x37 1x3 0")),
    "DhtFollowerNotRunning": (
        follower("a", running=0), 4, 6,
        follower("a", running="1x37 0x3 1") | follower("once", running=0, expected=0)),
    "DhtBatchesStuck": (
        follower("a", trial=2, current="1 2" + HOUR) | follower("b", trial=2, complete=0), 34, 37,
        follower("was off", trial=2) | follower("b", newest=2, current=2)),
}


def promtool(*arguments, stdin=""):
    return subprocess.run(["promtool", *map(str, arguments)], input=stdin, text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=lab.PATIENCE)


def names_in(expression):
    return set(re.findall(r"\b(?:dhtd|process)_\w+", expression))


def expressions():
    """All queries of the dashboard, with values for its variables."""
    text = DASHBOARD.read_text()
    found = re.findall(r'"expr": ("(?:[^"\\]|\\.)*")', text)
    found = [json.loads(one) for one in found]
    for name, value in (("$__rate_interval", "1m"), ("$job", ".*"), ("$instance", ".*")):
        found = [one.replace(name, value) for one in found]
    return found


class Prometheus:
    """A Prometheus that reads the metrics at some addresses each second."""

    def __init__(self, targets, rules):
        self.address = lab.address()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="dht-lab-"))
        (self.folder / "alerts.yml").write_text(rules)
        conf = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
                "rule_files": ["alerts.yml"],
                "scrape_configs": [{"job_name": "dht", "static_configs": [{"targets": targets}]}]}
        (self.folder / "conf.yml").write_text(json.dumps(conf))  # which is YAML as well
        self.log = open(self.folder / "log", "w+", encoding="utf-8")
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "prometheus", "--log.level=warn",
             f"--config.file={self.folder}/conf.yml",
             f"--storage.tsdb.path={self.folder}/data",
             f"--web.listen-address={self.address}:{PROMETHEUS}"],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log,
            env=lab.clean_environment(GOMAXPROCS="1"))

    def end(self):
        self.process.terminate()
        try:
            self.process.wait(lab.PATIENCE)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.log.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def ask(self, path, **query):
        """The answer's data; None while it does not answer."""
        link = http.client.HTTPConnection(self.address, PROMETHEUS, timeout=lab.PATIENCE)
        try:
            link.request("GET", f"/api/v1/{path}?{urllib.parse.urlencode(query)}")
            answer = link.getresponse()
            if answer.status == 503:  # it has only just started
                return None
            reply = json.loads(answer.read())
        except ConnectionRefusedError:
            assert self.process.poll() is None, (self.folder / "log").read_text()
            return None
        finally:
            link.close()
        assert reply["status"] == "success", (query, reply)
        return reply["data"]

    def query(self, expression):
        """{labels: value}, without the metric's name."""
        data = self.ask("query", query=expression)
        return {tuple(sorted(one["metric"].items())): float(one["value"][1])
                for one in data["result"]} if data else {}

    def firing(self):
        data = self.ask("alerts") or {"alerts": []}
        return {one["labels"]["alertname"] for one in data["alerts"] if one["state"] == "firing"}


class Shipped(unittest.TestCase):
    """What is in the package, by itself."""

    def setUp(self):
        if not shutil.which("promtool"):
            self.skipTest("there is no promtool: apt-get install prometheus")

    def test_the_rules(self):
        run = promtool("check", "rules", "--lint-fatal", ALERTS)
        self.assertEqual(run.returncode, 0, run.stdout)

    def test_when_alerts_fire(self):
        """Each fires after its time, and not before. What only looks like it sets off nothing."""
        text = ALERTS.read_text()
        self.assertEqual(set(re.findall(r"- alert: (\w+)", text)), set(CASES))
        self.check([test for name, (series, quiet, fires, harmless) in CASES.items()
                    for test in (self.case(name, series, {quiet: 0, fires: 1}),
                                 self.case(name, harmless, {40: 0}))])

    def test_a_machine_that_is_left_behind_in_a_switch_over(self):
        self.check([self.case("DhtShareUnencrypted", modes(a1=behind, a2=ahead), {16: 1})
                    for behind, ahead in (("off", "accept"), ("accept", "require"),
                                          ("use", "require"))])

    def test_a_follower_that_has_not_heard_of_a_release(self):
        """It may take itself for complete, or still wait for its turn."""
        ahead = follower("b", newest=2, current=2)
        self.check([self.case("DhtFollowerBehind", behind | ahead, {31: 1})
                    for behind in (follower("a"), follower("a", trial=2, complete=0))])

    def test_a_release_that_is_only_downloaded(self):
        series = follower("a", trial=2, complete=0) | follower("b", trial=2, complete=0)
        self.check([self.case(name, series, {59: 0})
                    for name in ("DhtFollowerBehind", "DhtBatchesStuck")])

    def test_batches_that_take_long(self):
        """A machine switches every 25 minutes."""
        series = {}
        for name, minute in (("a", 5), ("b", 30), ("c", 55)):
            series |= follower(name, trial=2, current=f"1x{minute} 2{HOUR}",
                               complete=f"0x{minute} 1{HOUR}")
        self.check([self.case(name, series, dict.fromkeys(range(60), 0))
                    for name in ("DhtFollowerBehind", "DhtBatchesStuck")])

    def test_a_server_that_stays_away(self):
        """The alert goes on for days, and ends when the server is back."""
        days = 3 * 24 * 60
        series = {f"up{LABELS}": f"1 1 0x{days} 1x60", f"dhtd_build_info{LABELS}": "1 1"}
        firing = {minute: 1 for minute in range(60, days, 60)}
        # Three days minute by minute would keep promtool busy for long.
        self.check([self.case("DhtServerUnreachable", series, {**firing, days + 30: 0})], "15m")

    def test_a_member_that_stays_away_is_no_server(self):
        """One was scraped before, and one never. Only their own alert fires, until they are back.
        A step is an hour here, because promtool is slow."""
        series = {f"up{LABELS}": "1x60", f"dhtd_build_info{LABELS}": "1x60",
                  'up{job="dht", instance="b"}': "1 1 0x50 1x7",
                  'dht_share_files{job="dht", instance="b"}': "1 1",
                  'up{job="dht", instance="c:8481"}': "0x52 1x7"}
        firing = {**{60 * hour: 2 for hour in range(3, 53)}, 60 * 54: 0}
        self.check([{**self.case("DhtShareUnreachable", series, firing), "interval": "1h"},
                    {**self.case("DhtServer.*", series, dict.fromkeys(firing, 0)),
                     "interval": "1h"}], "1h")

    def test_a_member_that_was_never_scraped_in_a_job_without_servers(self):
        series = {f"dht_share_files{LABELS}": "1" + HOUR,
                  'up{job="dht", instance="b:8481"}': "0" + HOUR}
        self.check([self.case("DhtShareUnreachable", series, {14: 0, 16: 1})])

    def test_a_member_that_leaves_the_targets(self):
        series = {f"up{LABELS}": "1x9 0x5 stale", f"dht_share_files{LABELS}": "1x9 stale"}
        self.check([self.case("DhtShareUnreachable", series, dict.fromkeys(range(60), 0))])

    def test_a_missing_address_is_not_reported_twice(self):
        self.check([self.case("DhtShareNotAnnounced", {
            **CASES["DhtShareNotAnnounced"][0],
            f"dht_share_waiting_for_address{LABELS}": f"{waits}{HOUR}"}, {16: 1 - waits})
            for waits in (0, 1)])

    def test_a_tile_is_red_when_all_servers_are_down(self):
        tile, = (one for one in json.loads(DASHBOARD.read_text())["panels"]
                 if one["title"] == "Servers down")
        self.assertIn({"color": "red", "value": 1},
                      tile["fieldConfig"]["defaults"]["thresholds"]["steps"])
        query = tile["targets"][0]["expr"].replace("$job", "dht")
        series = {f"up{LABELS}": "1x9 0x9", f"dhtd_healthy{LABELS}": "1x9 stale",
                  # Members do not count.
                  'up{job="dht", instance="b"}': "1 0x60",
                  'up{job="dht", instance="c:8481"}': "0x60",
                  'dht_share_files{job="dht", instance="b"}': "1 stale"}
        self.check([{"interval": "1m",
                     "input_series": [{"series": k, "values": v} for k, v in series.items()],
                     "promql_expr_test": [
                         {"expr": query, "eval_time": f"{minute}m",
                          "exp_samples": [{"labels": "{}", "value": down}]}
                         for minute, down in ((5, 0), (11, 1), (60, 1))]}])

    def check(self, tests, every="1m"):
        with tempfile.TemporaryDirectory(prefix="dht-lab-") as folder:
            path = pathlib.Path(folder) / "tests.yml"
            path.write_text(json.dumps({"rule_files": [str(ALERTS)], "evaluation_interval": every,
                                        "tests": tests}))
            run = promtool("test", "rules", path)
        self.assertEqual(run.returncode, 0, run.stdout)

    @staticmethod
    def case(name, series, firing):
        """A test for promtool. firing: {minute: how many of these alerts fire then}. It counts
        them, as their texts are no matter here."""
        query = f'count(ALERTS{{alertname=~"{name}", alertstate="firing"}})'
        return {"interval": "1m",
                "input_series": [{"series": k, "values": v} for k, v in series.items()],
                "promql_expr_test": [
                    {"expr": query, "eval_time": f"{minute}m",
                     "exp_samples": [{"labels": "{}", "value": count}] if count else []}
                    for minute, count in firing.items()]}


class Live(fleet.FleetTest):
    """A Prometheus that reads three servers."""

    def setUp(self):
        if not shutil.which("prometheus"):
            self.skipTest("there is no Prometheus: apt-get install prometheus")
        self.whole = self.fleet(1, self.own())
        for _ in range(2):
            self.whole.add(self.own())
        self.whole.wait_members(3)
        self.servers = self.whole.servers
        # The real times are those of test_when_alerts_fire().
        rules = re.sub(r"for: \d+m", "for: 1s", ALERTS.read_text())
        self.prometheus = Prometheus([f"{one.address}:{METRICS}" for one in self.servers], rules)
        self.addCleanup(self.prometheus.end)
        lab.wait_for(lambda: self.sees("sum(up)", 3), "Prometheus reads all servers")

    @staticmethod
    def own():
        address = lab.address()
        return {"listen": {"address": address}, "metrics": {"listen": f"{address}:{METRICS}"},
                "tracker": {"enabled": True}}

    def sees(self, expression, value):
        return self.prometheus.query(expression) == {(): value}

    def wait_alerts(self, *names):
        lab.wait_for(lambda: self.prometheus.firing() == set(names), f"alerts: {names}")

    def test_a_server_that_dies(self):
        self.wait_alerts()
        address = self.servers[2].address
        self.servers[2].kill()
        fleet.wait_dead(self.servers[:2], address)
        lab.wait_for(lambda: {"DhtServerDead", "DhtServerUnreachable"} <= self.prometheus.firing(),
                     "the alerts")
        self.whole.add(lab.merged(self.own(), {
            "listen": {"address": address}, "metrics": {"listen": f"{address}:{METRICS}"}}))
        self.wait_alerts()

    def test_the_dashboard(self):
        """All of its queries work, and name only what the servers have. So do the alerts."""
        def grows():
            client.answers(*[raw.get(b"abc")] * 50)
            return self.prometheus.query(
                'sum(increase(dhtd_requests_total{kind="get"}[1m]))').get((), 0) > 0

        with tracker.Tracker(self.servers[0].address) as peer:
            peer.announce(lab.fresh_hash(), left=1)
        lab.wait_for(lambda: self.sees("count(dhtd_tracker_top_leechers)", 3), "the torrent")
        with lab.Client(self.servers[0].address) as client:
            lab.wait_for(grows, "Prometheus sees the requests")
        # When a reading has come too late, the series have no present value until the next one.
        known = {name for name in self.prometheus.ask("label/__name__/values")
                 if self.prometheus.query(f"count(last_over_time({name}[5m]))")}
        metrics = lab.dhtctl("-s", self.servers[0].folder / "control", "metrics").stdout
        run = promtool("check", "metrics", stdin=metrics)
        self.assertEqual((run.returncode, run.stdout), (0, ""))
        self.assertLessEqual(names_in(re.sub(r"(?m)^#.*|{.*", "", metrics)), known)
        self.assertGreater(len(expressions()), 15)
        for expression in expressions():
            self.assertLessEqual(names_in(expression), known, expression)
            self.prometheus.query(expression)
        alerts = "".join(re.findall(r"expr:(.*?)for:", ALERTS.read_text(), re.S))
        self.assertLessEqual(names_in(alerts), known)
        p99 = "histogram_quantile(0.99, sum by (le) (dhtd_request_duration_seconds_bucket))"
        lab.wait_for(lambda: self.prometheus.query(p99).get((), 0) > 0, p99)


class Followers(channels.ChannelsTest):
    """A Prometheus that reads a publisher and three followers. Their command waits while there is a
    file `hold`, and fails for a release with a file `bad`."""

    # These fire in states that must set off no alert. So a test knows that the rules have seen one.
    MARKS = {
        "AllDone": "sum(dht_share_follower_complete) == 3",
        "FirstBatch": "count(dht_share_channel_trial == 2) == 4 "
                      "and count(dht_share_follower_current == 2) == 1 "
                      "and sum(dht_share_follower_complete) == 0",
        "AllAtThird": "count(dht_share_channel_newest == 3) == 4",
        "Removed": "count(dht_share_follower_complete) == 2",
    }

    def setUp(self):
        if not shutil.which("prometheus"):
            self.skipTest("there is no Prometheus: apt-get install prometheus")
        super().setUp()
        self.hold = self.folder / "hold"
        self.command = f"while test -e {self.hold}; do sleep 0.05; done; test ! -e $DHT_RELEASE/bad"
        self.nodes = self.followers(3, "--run", self.command)
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        self.start_prometheus()
        self.wait_alerts(AllDone=[])

    def start_prometheus(self):
        # The real times are those of test_when_alerts_fire().
        rules = re.sub(r"for: \d+m", "for: 0s", ALERTS.read_text())
        for name, expression in self.MARKS.items():
            rules += f"      - {json.dumps({'alert': name, 'expr': expression})}\n"
        self.prometheus = Prometheus(
            [f"{node.ip}:{testbed.METRICS}" for node in (self.origin, *self.nodes)], rules)
        self.addCleanup(self.prometheus.end)

    def wait_alerts(self, **wanted):
        """Waits until exactly these alerts fire, each for these machines."""
        def firing():
            found = {}
            for labels in map(dict, self.prometheus.query('ALERTS{alertstate="firing"}')):
                ips = found.setdefault(labels["alertname"], set())
                if "instance" in labels:
                    ips.add(labels["instance"].partition(":")[0])
            return found

        ips = {name: {node.ip for node in nodes} for name, nodes in wanted.items()}
        lab.wait_for(lambda: firing() == ips, f"alerts: {ips}")

    def panel(self, title):
        """{legend: value} for the queries of one of the dashboard's panels."""
        found, = (one for one in json.loads(DASHBOARD.read_text())["panels"]
                  if one["title"] == title)
        return {target["legendFormat"].replace("{{", "{").replace("}}", "}").format(**dict(labels)):
                value for target in found["targets"]
                for labels, value in self.prometheus.query(target["expr"]).items()}

    def shows(self, behind, failing, not_running):
        wanted = {"model: behind": behind, "model: failing": failing,
                  "model: not running": not_running}
        lab.wait_for(lambda: self.panel("Followers that are not done") == wanted, f"{wanted}")

    def test_a_follower_that_hangs(self):
        hung = self.nodes[0]
        lab.suspend(hung.follower)
        self.origin.publish(files={"a": b"2"})
        self.wait_alerts(DhtFollowerBehind=[hung])
        for node in self.nodes[1:]:
            self.row(node, state="complete", sequence=2)
        self.shows(1, 0, 0)
        lab.wait_for(lambda: self.panel("Followers by release") ==
                     {"model: release 1": 1, "model: release 2": 2}, "the releases")
        hung.follower.send_signal(signal.SIGCONT)
        self.wait_alerts(AllDone=[])

    def test_who_runs_what(self):
        hung = self.nodes[0]
        lab.suspend(hung.follower)
        self.origin.publish("--label", "v2", files={"a": b"2"})
        panel, = (one for one in json.loads(DASHBOARD.read_text())["panels"]
                  if one["title"] == "Who runs what")

        def rows():
            found = self.prometheus.query(panel["targets"][0]["expr"])
            return sorted((row["instance"].partition(":")[0], row["name"], number, row.get("label"))
                          for row, number in zip(map(dict, found), found.values()))

        wanted = sorted((node.ip, "model", *((1, None) if node is hung else (2, "v2")))
                        for node in self.nodes)
        lab.wait_for(lambda: rows() == wanted, f"{wanted}")

    def test_a_command_that_fails(self):
        self.origin.publish(files={"bad": b""})
        self.wait_alerts(DhtFollowerFailing=self.nodes, DhtFollowerBehind=self.nodes)
        self.shows(3, 3, 0)
        self.origin.publish(*self.WAIT, files={"a": b"3"})
        self.wait_alerts(AllDone=[], AllAtThird=[])

    def test_a_follower_that_has_ended_until_it_is_removed(self):
        node = self.nodes[0]
        node.follower.kill()
        self.wait_alerts(DhtFollowerNotRunning=[node], DhtFollowerBehind=[node])
        self.shows(1, 0, 1)
        self.ends(node.follow("--remove").follower)
        self.wait_alerts(Removed=[])

    def test_batches_are_quiet_until_they_are_stuck(self):
        self.hold.touch()
        channels.write(self.origin.source, {"a": b"2"})
        publisher = self.origin.sign(self.origin.source, "--batch", 1, *self.WAIT)
        self.wait_alerts(FirstBatch=[])
        publisher.kill()
        # A new Prometheus has seen no machine switch, as if the last switch were long ago.
        self.start_prometheus()
        self.wait_alerts(FirstBatch=[], DhtBatchesStuck=[])
        self.hold.unlink()
        self.origin.publish(self.origin.source, "--batch", 1, *self.WAIT)
        self.wait_alerts(AllDone=[])

    def test_machines_that_a_bad_release_has_never_reached_are_not_behind(self):
        self.origin.publish("--batch", 1, *self.WAIT, files={"bad": b""}, status=7)
        self.wait_alerts(AllDone=[], AllAtThird=[])
        self.shows(0, 0, 0)


if __name__ == "__main__":
    lab.main()
