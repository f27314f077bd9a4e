"""A client of the management node of AMQP 1.0."""

from typing import Any

from amqp10_peer import Peer, composite, section
from proton import symbol, ulong


class LinkPair:
    def __init__(self, peer: Peer) -> None:
        fields = {"name": f"pair-{peer.next_handle}", "snd_settle_mode": 1,
                  "properties": {symbol("paired"): True},
                  "source": composite("source", address="/management"),
                  "target": composite("target", address="/management")}
        self.peer = peer
        self.requests, self.replies = peer.sender(**fields), peer.receiver(**fields)
        self.sent = self.answered = 0

    def send(self, method: str | None, path: str, body: Any = None) -> None:
        self.sent += 1
        properties = section(0x73, [ulong(self.sent), None, path, method, "$me"])
        self.requests.send(properties + section(0x77, body), settled=True)

    def receive(self) -> tuple[int, Any]:
        """Returns the status and the body of the next reply."""
        self.replies.grant(1)
        properties, headers, body = self.replies.receive().sections(0x73, 0x74, 0x77)
        self.answered += 1
        assert properties[5] == self.answered
        assert headers == {"http:response": "1.1"}
        return int(properties[3]), body

    def ask(self, method: str | None, path: str, body: Any = None) -> tuple[int, Any]:
        self.send(method, path, body)
        return self.receive()
