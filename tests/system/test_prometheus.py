# SPDX-License-Identifier: BSD-2-Clause
"""Prometheus reads the servers' metrics. The alerts in the package fire when they should and end
again, and the dashboard asks only for what there is."""
import http.client
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest
import urllib.parse

import fleet
import lab
import raw
import tracker

SHIPPED = pathlib.Path(__file__).resolve().parents[2] / "monitoring"
ALERTS, DASHBOARD = SHIPPED / "prometheus-alerts.yml", SHIPPED / "grafana-dashboard.json"
METRICS, PROMETHEUS = 9470, 9090
HOUR = "+0x60"  # as promtool writes a value that stays for an hour, a minute each
LABELS = '{job="dht", instance="a"}'


def modes(**machines):
    """The series of machines with these modes. Each has its job as the first letter of its name."""
    return {f'dht_share_encryption{{job="{name[0]}", instance="{name}", mode="{mode}"}}':
            f"{int(mode == own)}{HOUR}"
            for name, own in machines.items() for mode in ("off", "accept", "use", "require")}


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
    "DhtShareUnencrypted": (modes(a1="off", a2="require", a3="require"), 14, 16,
                            modes(a1="off", a2="off", b1="require", c1="accept", c2="use")),
    "DhtShareNotAnnounced": (
        {f"dht_share_hashes{LABELS}": "5" + HOUR,
         f"dht_share_announced_hashes{LABELS}": "4" + HOUR}, 14, 16,
        {f"dht_share_hashes{LABELS}": "5" + HOUR,
         f"dht_share_announced_hashes{LABELS}": "5x29 0x10 5" + HOUR}),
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
    """A Prometheus that reads the metrics of some servers each second."""

    def __init__(self, servers, rules):
        self.address = lab.address()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="dht-lab-"))
        (self.folder / "alerts.yml").write_text(rules)
        targets = [f"{server.address}:{METRICS}" for server in servers]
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

    def test_a_server_that_stays_away(self):
        """The alert goes on for days, and ends when the server is back."""
        days = 3 * 24 * 60
        series = {f"up{LABELS}": f"1 1 0x{days} 1x60", f"dhtd_build_info{LABELS}": "1 1"}
        firing = {minute: 1 for minute in range(60, days, 60)}
        # Three days minute by minute would keep promtool busy for long.
        self.check([self.case("DhtServerUnreachable", series, {**firing, days + 30: 0})], "15m")

    def test_a_tile_is_red_when_all_servers_are_down(self):
        tile, = (one for one in json.loads(DASHBOARD.read_text())["panels"]
                 if one["title"] == "Servers down")
        self.assertIn({"color": "red", "value": 1},
                      tile["fieldConfig"]["defaults"]["thresholds"]["steps"])
        query = tile["targets"][0]["expr"].replace("$job", "dht")
        series = {f"up{LABELS}": "1x9 0x9", f"dhtd_healthy{LABELS}": "1x9 stale"}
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
        query = f'count(ALERTS{{alertname="{name}", alertstate="firing"}})'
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
        self.prometheus = Prometheus(self.servers, rules)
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


if __name__ == "__main__":
    lab.main()
