"""The client's side of SCRAM (RFC 5802), over Kafka's protocol."""

import base64
import hashlib
import hmac

from kafka_peer import SASL_AUTHENTICATE, SASL_HANDSHAKE, KafkaPeer

MECHANISMS = {"SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512"}
SASL_AUTHENTICATION_FAILED = 58


class ScramLogin:
    """The constructor runs the first round. `version` is that of SaslHandshake."""

    def __init__(self, peer: KafkaPeer, user: str, mechanism: str = "SCRAM-SHA-256",
                 version: int = 1) -> None:
        self.peer, self.hash, self.version = peer, MECHANISMS[mechanism], version
        assert peer.call(SASL_HANDSHAKE, version, mechanism=mechanism).error == 0
        first = f"n={user.replace('=', '=3D').replace(',', '=2C')},r=nonce"
        challenge = self.exchange(f"n,,{first}")
        self.transcript = f"{first},{challenge}"
        self.nonce, self.salt, self.iterations = (field[2:] for field in challenge.split(","))

    def exchange(self, message: str) -> str:
        """Returns "" for a refusal."""
        if self.version == 0:
            self.peer.send_frame(message.encode())
            return self.peer.receive_frame().decode()
        response = self.peer.call(SASL_AUTHENTICATE, 2, data=message.encode())
        assert response.error == (0 if response.data else SASL_AUTHENTICATION_FAILED), response
        return str(response.data.decode())

    def finish(self, password: str) -> bool:
        """Whether the login is accepted. The server's signature must then be right."""
        final = f"c=biws,r={self.nonce}"
        signed = f"{self.transcript},{final}".encode()
        secret = hashlib.pbkdf2_hmac(self.hash, password.encode(), base64.b64decode(self.salt),
                                     int(self.iterations))
        client_key = hmac.digest(secret, b"Client Key", self.hash)
        mask = hmac.digest(hashlib.new(self.hash, client_key).digest(), signed, self.hash)
        proof = bytes(a ^ b for a, b in zip(client_key, mask, strict=True))
        signature = hmac.digest(hmac.digest(secret, b"Server Key", self.hash), signed, self.hash)
        answer = self.exchange(f"{final},p={base64.b64encode(proof).decode()}")
        assert answer in ("", f"v={base64.b64encode(signature).decode()}")
        return bool(answer)


def scram_accepts(address: tuple[str, int], user: str, password: str,
                  preamble: bytes = b"") -> bool:
    """Tries both mechanisms, which must agree."""
    answers = set()
    for mechanism in MECHANISMS:
        with KafkaPeer(address, preamble=preamble) as peer:
            answers.add(ScramLogin(peer, user, mechanism).finish(password))
    [answer] = answers
    return answer
