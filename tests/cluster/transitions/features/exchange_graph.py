"""A random graph of the standard exchange types, with cycles and alternate exchanges."""

from feature import ROUTING, Feature, Observations

WORDS = ["a", "b", "ü", ""]


class ExchangeGraph(Feature):
    def key(self, words: list[str]) -> str:
        return ".".join([self.tag, *self.random.choices(words, k=self.random.randint(1, 2))])

    def binding(self, exchange: str) -> dict:
        if self.kinds[exchange] == "headers":
            return {"arguments": {"x-match": self.random.choice(["all", "any", "any-with-x"]),
                                  "a": self.random.randint(0, 1), "x-b": "b"}}
        wildcards = ["*", "#"] if self.kinds[exchange] == "topic" else []
        return {"routing_key": self.key(WORDS + wildcards)}

    def build(self) -> None:
        channel, choice = self.amqp.channel, self.random.choice
        self.queues = [self.add_queue() for _ in range(4)]
        alternate = self.add_exchange("fanout", internal=True)
        channel.queue_bind(self.queues[0], alternate)
        self.kinds = {f"amq.{kind}": kind for kind in ("direct", "fanout", "topic", "headers")}
        for kind in ("direct", "fanout", "topic", "topic", "headers"):
            arguments = choice([None, {"alternate-exchange": alternate}])
            self.kinds[self.add_exchange(kind, arguments, auto_delete=choice([True, False]))] = kind
        self.put("policies", self.vhost, self.name(), pattern=f"^{self.tag}",
                 definition={"alternate-exchange": choice([alternate, "missing"])},
                 priority=1, **{"apply-to": "exchanges"})
        for source in self.kinds:
            for queue in self.random.sample(self.queues[1:], 2):
                channel.queue_bind(queue, source, **{"routing_key": ""} | self.binding(source))
            # Other features publish to amq.topic, and their keys must stay out of the graph.
            channel.exchange_bind(choice([one for one in self.kinds if one != "amq.topic"]), source,
                                  **self.binding(source))
        self.probes = [
            (exchange, self.key(WORDS), {"headers": {
                "a": self.random.randint(0, 1), choice(["x-b", "c"]): "b",
                choice(["CC", "BCC", "d"]): [self.key(WORDS)]}})
            for exchange in [*self.kinds] * 4 + [alternate]]

    def observe(self) -> Observations:
        yield ROUTING, "probes", self.route(self.probes, self.queues)
