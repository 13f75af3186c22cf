# SPDX-License-Identifier: BSD-2-Clause
"""A part of user_day.py: the HTTP routes and the metrics of dhtd and dht share."""
import collections
import contextlib
import http.client
import json
import re
import socket
import string

import json_shape
import lab

DHTD, SHARE, SHARE_METRICS = "dhtd", "dht share", "share.metrics"
PORTS = {DHTD: 9470, SHARE: 8480, SHARE_METRICS: 8481}
SETTINGS = {
    "/etc/dht/dht.conf.d/50-metrics.conf": f'metrics: {{ listen = "127.0.0.1:{PORTS[DHTD]}"; }};\n',
    "/etc/dht/share.conf.d/50-metrics.conf":
        f'share: {{ metrics = ( "127.0.0.1:{PORTS[SHARE_METRICS]}" ); }};\n',
}

# Each path is requested with each method, at each port. So a route that is opened shows too.
METHODS = ("GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS")
PATHS = """
/ /missing /metrics /v1/overview /v1/parse?text=$same /v1/hashes/$same /v1/hashes/no-hash
/sha256/$same /sha256/$nobodys /sha256/no-hash /sha256:$same
/v2/ /v2/app/blobs/sha256:$same /v2/app/blobs/sha256:$same?ns=registry.invalid
/v2/app/manifests/latest /v1/providers/$same /v1/providers/no-hash /v1/files/$same
/v1/pieces/$large /v1/pieces/$nobodys /v1/line/$nobodys /v1/reach/$nobodys /v1/progress/$nobodys
/v1/channel/$app_id /v1/channel/$nobodys /v1/releases/$app_id /v1/releases/$nobodys
/v1/channels/0 /v1/announce /v1/withdraw /v1/health /v1/mirror /v1/coded/$same /v1/coded-files/$same
/v1/privacy/$same
""".split()
FORMATS = {"Prometheus": "text/plain", "OpenMetrics": "application/openmetrics-text"}
VARYING_LABELS = ("version", "id", "channel", "label")  # only whether a metric has them


def request(system, server, method, path, **headers):
    """Returns (response, body) from a server on a booted machine's loopback interface."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PORTS[server])) as client:
        client.sock = system.socket(socket.AF_INET, socket.SOCK_STREAM)
        client.sock.settimeout(lab.PATIENCE)
        client.sock.connect((client.host, client.port))
        client.request(method, path, headers=headers)
        response = client.getresponse()
        return response, response.read()


def routes(system, server, words):
    """Returns {what: value}. words: what the $NAMEs in PATHS stand for."""
    seen = {}
    for path in PATHS:
        for method in METHODS:
            reply, body = request(system, server, method, string.Template(path).substitute(words))
            name = f"{server}: {method} {path}"
            seen[f"{name}: status"] = reply.status
            seen.update({f"{name}: {header}": reply.headers[header]
                         for header in ("Content-Type", "Allow") if header in reply.headers})
            # The overview is for the status page, and its figures appear as time passes.
            is_json = reply.headers.get_content_type() == "application/json"
            if is_json and body and path != "/v1/overview":
                seen.update(json_shape.shape(json.loads(body), f"{name}: json"))
    return seen


def describe_metrics(text):
    """Returns {what: value}: each family's type, each sample's labels, and each label's values."""
    found = collections.defaultdict(set)
    for family, kind in re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M):
        found[f"{family}: type"].add(kind)
    for sample, rest in re.findall(r"^(\w+)(.*)$", text, re.M):
        labels = dict(re.findall(r'(\w+)="((?:\\.|[^"\\])*)"', rest))
        found[f"{sample}: labels"].add("{" + ",".join(sorted(labels)) + "}")
        for label in labels.keys() - VARYING_LABELS:
            found[f"{sample}: label {label}"].add(labels[label])
    return {what: " ".join(sorted(values)) for what, values in found.items()}


def metrics(system, server):
    """Returns {what: value}, for both formats."""
    seen = {}
    for form, media_type in FORMATS.items():
        reply, body = request(system, server, "GET", "/metrics", Accept=media_type)
        found = {"Content-Type": reply.headers["Content-Type"], **describe_metrics(body.decode())}
        seen.update({f"{server}: {form}: {what}": value for what, value in found.items()})
    return seen
