"""The state that a seed gives a broker: every feature in features/, in shared vhosts."""

import importlib
import inspect
import pathlib
import time
import traceback
from collections.abc import Collection
from random import Random
from typing import Any

from comparison import FAILURE, Observation
from definitions_listing import list_definitions
from feature import DEFINITIONS, KINDS, TIMERS_S, Feature
from running_broker import RABBITMQ, Broker, api_path

SHARED = "shared"  # owns the definitions that have no feature's tag
# A time to live that starts again at a transition then differs from one that continues.
AGE_BEFORE_TRANSITION_S = 2


def feature_classes() -> list[type[Feature]]:
    files = sorted(pathlib.Path(__file__).with_name("features").glob("*.py"))
    modules = [importlib.import_module(f"features.{file.stem}") for file in files]
    classes = [one for module in modules for _, one in inspect.getmembers(module, inspect.isclass)
               if issubclass(one, Feature) and one.__module__ == module.__name__]
    assert len(classes) == len(files), "each file in features/ must define one Feature"
    return classes


class State:
    def __init__(self, seed: int, broker: Broker) -> None:
        self.seed, self.broker, self.product = seed, broker, broker.product
        # A RabbitMQ is used for several states, and "/" cannot be deleted between them.
        self.vhosts = ["shop" if self.product == RABBITMQ else "/", "süd/ost 1%"]
        self.features = [one(self) for one in feature_classes() if self.product in one.products]
        Random(seed).shuffle(self.features)
        self.built = (0.0, 0.0)
        self.standstill_s = 0.0
        self.open_connections: list[Any] = []
        self.retained_topics: list[str] = []  # RabbitMQ cannot list them for a migration.

    def add_vhost(self, name: str, **metadata: Any) -> None:
        self.broker.api.do("PUT", api_path("vhosts", name), metadata)
        self.broker.api.do("PUT", api_path("permissions", name, "guest"),
                           {"configure": ".*", "write": ".*", "read": ".*"})

    def build(self) -> State:
        began = time.monotonic()
        for vhost in self.vhosts:
            self.add_vhost(vhost)
        for feature in self.features:
            feature.build()
        self.built = began, time.monotonic()
        time.sleep(AGE_BEFORE_TRANSITION_S)
        for feature in self.features:
            feature.start_timers()
        self.timers_end = time.monotonic() + TIMERS_S
        self.broker.disconnect()
        return self

    def stand_still(self, seconds: float) -> None:
        """The broker's time has stood still for at most this long, so its timers end later."""
        self.standstill_s = seconds
        self.timers_end += seconds
        self.built = self.built[0], self.built[1] + seconds

    def drop_connections(self) -> None:
        """Ends the connections that features have left open, as a crash of their clients would."""
        while self.open_connections:
            self.open_connections.pop().close()

    def owner(self, subject: str) -> str:
        tags = [feature.tag for feature in self.features if feature.tag in subject]
        return max(tags, key=len, default=SHARED)

    def observe(self, broker: Broker, without: Collection[str] = ()) -> Observation:
        """Consumes the state. `without` are the tags of features that are not observed."""
        self.drop_connections()
        self.broker = broker
        time.sleep(max(0, self.timers_end - time.monotonic()))
        features = [feature for feature in self.features if feature.tag not in without]
        seen: Observation = {tag: {kind: {} for kind in KINDS}
                             for tag in (SHARED, *(feature.tag for feature in features))}

        def record(feature: Feature, step: Any) -> None:
            try:
                for kind, subject, value in step() or ():
                    assert subject not in seen[feature.tag][kind], f"{subject} is observed twice"
                    seen[feature.tag][kind][subject] = value
            except Exception:
                seen[feature.tag].setdefault(FAILURE, traceback.format_exc())
                broker.abandon_clients()

        for feature in features:
            record(feature, feature.settle)
        for subject, value in list_definitions(broker):
            if (owner := self.owner(subject)) in seen:
                seen[owner][DEFINITIONS][subject] = value
        for feature in features:
            record(feature, feature.observe)
        broker.disconnect()
        return seen
