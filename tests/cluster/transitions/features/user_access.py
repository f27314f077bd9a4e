"""Users with every tag and kind of password, and their permissions and limits."""

import base64
import hashlib
import re

import pika
from feature import ACCESS, LIMITS, Feature, Observations
from management import Management
from protocol_clients.amqp091 import Amqp091

TAGS = ["", "management", "policymaker", "monitoring,custom", "administrator", "impersonator"]
PASSWORD = "sécret"


class UserAccess(Feature):
    def credentials(self) -> dict[str, str]:
        algorithm = self.random.choice(["sha256", "sha512", "md5"])
        salt = self.random.randbytes(4)
        digest = hashlib.new(algorithm, salt + PASSWORD.encode()).digest()
        return self.random.choice([{"password": PASSWORD}, {
            "password_hash": base64.b64encode(salt + digest).decode(),
            "hashing_algorithm": f"rabbit_password_hashing_{algorithm}"}])

    def build(self) -> None:
        self.queues = [self.add_queue(name=self.name()) for _ in range(2)]
        self.exchange = self.add_exchange("topic")
        patterns = [".*", ".*", "", f"^{re.escape(self.queues[0])}$", r"^amq\.default$|\.2$"]
        keys = [".*", r"^a\.", "^{username}$"]
        self.users = [self.name() for _ in TAGS]
        for user, tags in zip(self.users, TAGS, strict=True):
            self.put("users", user, tags=tags, **self.credentials())
            self.put("permissions", self.vhost, user, configure=self.random.choice(patterns),
                     write=self.random.choice(patterns), read=self.random.choice(patterns))
            self.put("topic-permissions", self.vhost, user, exchange=self.exchange,
                     write=self.random.choice(keys), read=self.random.choice(keys))
        self.put("permissions", self.vhost, self.users[0], configure=".*", write=".*", read=".*")
        self.without_password, self.limited = self.name(), self.name()
        self.put("users", self.without_password, password_hash="", tags="administrator")
        self.put("users", self.limited, password=PASSWORD, tags="")
        self.put("permissions", self.vhost, self.limited, configure="", write="", read="")
        self.put("user-limits", self.limited, "max-connections", value=0)
        self.put("user-limits", self.users[0], "max-channels", value=self.random.randint(20, 40))

    def log_in(self, vhost: str, user: str, password: str = PASSWORD) -> str:
        try:
            Amqp091(self.broker, vhost, user, password).close()
        except pika.exceptions.AMQPConnectionError as refusal:
            return type(refusal).__name__
        return "accepted"

    def operations(self, user: str) -> dict[str, str]:
        client = Amqp091(self.broker, self.vhost, user, PASSWORD)
        answers = {"configure": client.attempt("exchange_delete", self.queues[0]),
                   "impersonate": client.offer("", "nowhere", "probe", user_id="guest")}
        for queue in self.queues:
            answers[f"read {queue}"] = client.attempt("basic_get", queue)
        for key in ("a.b", user):
            answers[f"publish {key}"] = client.offer(self.exchange, key, "probe")
        answers["bind"] = client.attempt("queue_bind", self.queues[1], self.exchange, "a.c")
        client.close()
        return answers

    def observe(self) -> Observations:
        for user in self.users:
            yield ACCESS, f"{user} over AMQP", self.operations(user)
            api = Management(self.broker.api.port, f"{user}:{PASSWORD}")
            yield ACCESS, f"{user} over HTTP", {
                path: api.ask("GET", path).status
                for path in ("whoami", "users", "nodes", "policies")}
        other = next(vhost for vhost in self.state.vhosts if vhost != self.vhost)
        yield ACCESS, "another vhost", self.log_in(other, self.users[0])
        yield ACCESS, "a wrong password", self.log_in(self.vhost, self.users[0], "wrong")
        yield ACCESS, "no password", self.log_in(self.vhost, self.without_password, "")
        yield LIMITS, "connections", self.log_in(self.vhost, self.limited)
