"""Exchanges that choose one queue. A key must keep its queue, whatever the order of declarations
and bindings was."""

from comparison import Loss
from feature import ROUTING, Feature, Observations

HASHED = [("x-consistent-hash", {}), ("x-consistent-hash", {"hash-header": "h"}),
          ("x-consistent-hash", {"hash-property": "message_id"}), ("x-modulus-hash", {})]


class HashExchanges(Feature):
    losses = (Loss(["move"], "migrate/definitions.md#what-an-import-does",
                   "RabbitMQ distributes keys differently.", "that have moved"),)

    def bind_all(self, exchange: str) -> str:
        for queue in self.random.sample(self.queues, len(self.queues)):
            self.amqp.channel.queue_bind(queue, exchange, str(self.random.randint(1, 3)))
        return exchange

    def build(self) -> None:
        names = [self.unusual_name() for _ in range(4)]
        self.queues = [self.add_queue(name=name) for name in self.random.sample(names, len(names))]
        exchanges = [self.bind_all(self.add_exchange(*one)) for one in HASHED]
        self.random_exchange = self.bind_all(self.add_exchange("x-random"))
        self.amqp.channel.queue_delete(self.queues.pop(1))
        self.probes = {exchange: [(exchange, key, {"message_id": key, "headers": {"h": key}})
                                  for key in "abcdefgh"] for exchange in exchanges}
        self.routes = {exchange: self.route(self.probes[exchange], self.queues)
                       for exchange in exchanges}

    def observe(self) -> Observations:
        for exchange, probes in self.probes.items():
            before, after = self.routes[exchange], self.route(probes, self.queues)
            yield ROUTING, f"keys of {exchange} that have moved", {
                probe: f"from {before[probe]} to {after[probe]}"
                for probe in before if before[probe] != after[probe]}
        firsts = [probes[0] for probes in self.probes.values()]
        routes = self.route([*firsts, (self.random_exchange, "", {})], self.queues)
        yield ROUTING, "queues for each message", [len(one) - 1 for one in routes.values()]
