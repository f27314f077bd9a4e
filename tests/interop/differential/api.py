"""The HTTP API of a broker: both have it at the same distance from their AMQP port."""

import base64
import json
import urllib.error
import urllib.request

HTTP_OFFSET = 10000
TIMEOUT = 60


def call(port, method, path, body=""):
    """(status, what came as JSON or None)"""
    login = base64.b64encode(b"guest:guest").decode()
    request = urllib.request.Request(
        f"http://127.0.0.1:{port + HTTP_OFFSET}/api/{path}", method=method, data=body.encode(),
        headers={"Authorization": f"Basic {login}", "Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=TIMEOUT) as reply:
            status, octets = reply.status, reply.read()
    except urllib.error.HTTPError as refusal:
        status, octets = refusal.code, refusal.read()
    return status, json.loads(octets) if octets else None
