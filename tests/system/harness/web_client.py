# SPDX-License-Identifier: BSD-2-Clause
"""Requests to dhtd's HTTP port, and a parser of its metrics."""
import contextlib
import http.client
import re

import lab

PORT = 9470


def ask(server, path="/metrics", method="GET", port=PORT, **headers):
    """(status, headers, body) of one request."""
    link = http.client.HTTPConnection(server.address, port, timeout=lab.PATIENCE)
    with contextlib.closing(link):
        link.request(method, path, headers={k.replace("_", "-"): v for k, v in headers.items()})
        answer = link.getresponse()
        return answer.status, answer.headers, answer.read().decode()


def samples(text):
    """{"name{label}": number} of metrics."""
    return {name: float(value) for name, value in re.findall(r"^([a-z]\S+) (\S+)$", text, re.M)}


def metrics(server):
    status, _, text = ask(server)
    assert status == 200, text
    return samples(text)
