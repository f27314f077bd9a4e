"""The HTTP API of Warren or RabbitMQ, as a tool asks it."""

import base64
import dataclasses
import json
import urllib.error
import urllib.request
from typing import Any

import api_contract
import timing

JSON = {"Content-Type": "application/json"}
# A node also says these if it, or the others, have stalled for longer than its routing lease.
NO_QUORUM = "nothing was changed, because this node cannot reach a quorum"
NO_LEASE = "no messages can be read, because this node cannot reach a quorum"


def authorization(login: str = "guest:guest") -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()}


def request_json(url: str, body: object = None, login: str = "guest:guest",
                 timeout: float = 30) -> Any:
    """A GET, or a POST of `body`. A refusal raises urllib's HTTPError."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, authorization(login) | JSON)
    with urllib.request.urlopen(request, timeout=timeout) as reply:
        content = reply.read()
    api_contract.check(request.get_method(), url, reply, content)
    return json.loads(content if body is None else content or "null")


@dataclasses.dataclass
class Answer:
    status: int
    body: Any  # JSON, text, or None
    warnings: list[str]


@dataclasses.dataclass
class Management:
    port: int
    login: str = "guest:guest"
    host: str = "127.0.0.1"

    def ask(self, method: str, path: str, body: object = None, timeout: float = 60) -> Answer:
        data = body if isinstance(body, bytes | None) else json.dumps(body).encode()
        request = urllib.request.Request(
            f"http://{self.host}:{self.port}/api/{path}", data, method=method,
            headers=authorization(self.login) | JSON)
        try:
            reply = urllib.request.urlopen(request, timeout=timeout)
        except urllib.error.HTTPError as refusal:
            reply = refusal
        with reply:
            content = reply.read()
            api_contract.check(method, request.full_url, reply, content)
            text = content.decode()
            is_json = text and "json" in reply.headers.get("Content-Type", "")
            return Answer(reply.status, json.loads(text) if is_json else text or None,
                          [one.encode("latin-1").decode()
                           for one in reply.headers.get_all("Warren-Warning", [])])

    def do(self, method: str, path: str, body: object = None) -> Any:
        answer = timing.repeat_after_stall(
            lambda: self.ask(method, path, body),
            lambda answer: answer.status == 503 and any(
                reason in str(answer.body) for reason in (NO_QUORUM, NO_LEASE)))
        assert answer.status < 300, f"{method} {path}: {answer}"
        return answer.body

    def get(self, path: str) -> Any:
        return self.do("GET", path)
