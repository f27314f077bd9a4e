"""Global parameters, and a running shovel."""

from feature import ROUTING, Feature, Observations
from running_broker import api_path


class RuntimeParameters(Feature):
    def build(self) -> None:
        for value in ("grüß", 2**53 + 1, {"list": [1, 2.5, True], "inner": {"a": "b"}}):
            self.put("global-parameters", self.unusual_name(), value=value)
        self.source, self.destination = self.add_queue(), self.add_queue()
        uri = "amqp:///" + api_path(self.vhost)
        self.put("parameters", "shovel", self.vhost, self.unusual_name(), value={
            "src-uri": uri, "src-queue": self.source, "src-predeclared": True, "dest-uri": uri,
            "dest-queue": self.destination, "dest-predeclared": True, "reconnect-delay": 1})

    def observe(self) -> Observations:
        self.amqp.put(self.source, "probe")
        self.amqp.await_count(self.destination, 1)
        yield ROUTING, "through the shovel", self.amqp.drain(self.destination)["order"][0]
