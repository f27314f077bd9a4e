"""The general check: a generated state must look the same to clients after each transition.

Observing consumes a state, so a seed is built twice. One copy is observed as it is, on the kind of
broker that the transition starts from, and the other after the transition.
"""

import contextlib
import functools
import re
from collections.abc import Iterator

import pytest
import released
from broker_pool import BrokerPool, emptied, new_rabbitmq
from comparison import FAILURE, Difference, Loss, Observation, compare, describe
from feature import KINDS, Feature
from generated_state import State, feature_classes
from live_move.migration import check_live_move
from packages import Unavailable
from planted_changes import PLANTED
from running_broker import RABBITMQ, WARREN, Broker
from transition_table import COMMON_LOSSES, TRANSITIONS, prepared_target
from warren_cluster import ROOT


def build_and_observe(seed: int, broker: Broker) -> Observation:
    seen = State(seed, broker).build().observe(broker)
    failures = [one[FAILURE] for one in seen.values() if FAILURE in one]
    assert not failures, f"seed {seed}, without a transition:\n" + "\n".join(failures)
    return seen


def without_product_differences(seed: int, differences: list[Difference]) -> list[Difference]:
    """Warren presents some things differently from RabbitMQ, such as numbers in STOMP headers. A
    migrated value is right if Warren also gives it when the clients have used Warren all along."""
    with BrokerPool() as pool:
        native = build_and_observe(seed, Broker(prepared_target(pool).port, RABBITMQ))
    return [one for one in differences if not one.is_also_found_in(native)]


class Sources(contextlib.ExitStack):
    """The brokers that states are built on, and what clients see there without a transition."""

    def __init__(self) -> None:
        super().__init__()
        self.references: dict[tuple[int, str], Observation] = {}

    @functools.cached_property
    def rabbit(self):
        return self.enter_context(new_rabbitmq())

    def start(self, pool: BrokerPool, product: str, count: int = 1) -> tuple[Broker, list]:
        try:
            if product == RABBITMQ:
                return emptied(self.rabbit), []
            nodes = pool.start(count, product)
        except (Unavailable, released.HistoryIsMissing) as why:
            pytest.skip(str(why))
        return Broker(nodes[0].port, product), nodes

    def reference(self, seed: int, product: str) -> Observation:
        if (seed, product) not in self.references:
            with BrokerPool() as pool:
                broker, _ = self.start(pool, product)
                self.references[seed, product] = build_and_observe(seed, broker)
        return self.references[seed, product]


@pytest.fixture(scope="module")
def sources() -> Iterator[Sources]:
    with Sources() as started:
        yield started


def losses_in(transition: str, feature: Feature | None) -> list[Loss]:
    return [loss for loss in (*COMMON_LOSSES, *(feature.losses if feature else ()))
            if transition in loss.transitions]


@pytest.mark.parametrize("name", TRANSITIONS)
def test_clients_see_the_same_after(name: str, seed: int, sources: Sources) -> None:
    transition = TRANSITIONS[name]
    expected = sources.reference(seed, transition.source)
    with BrokerPool() as pool:
        broker, nodes = sources.start(pool, transition.source, transition.nodes)
        transition.prepare(nodes, pool)
        state = State(seed, broker).build()
        features = {feature.tag: feature for feature in state.features}
        lost = [tag for tag in features
                if any(not loss.path for loss in losses_in(name, features[tag]))]
        found = state.observe(transition.run(state, nodes, pool), without=lost)
        differences = [one for one in compare(expected, found) if one.feature not in lost
                       and not one.is_covered_by(losses_in(name, features.get(one.feature)))]
        if transition.source == RABBITMQ:
            differences = without_product_differences(seed, differences)
        if differences:
            pytest.fail(f"Seed {seed} differs after {name}. To see it again, run\n"
                        f"  python -m pytest tests/cluster/transitions --seeds {seed} "
                        f"-k 'after[{seed}-{name}]'\n{describe(differences)}", pytrace=False)


def test_a_disturbed_move_loses_nothing(seed: int, sources: Sources) -> None:
    """The short form of live_move_long.py. It is here to share the RabbitMQ."""
    with BrokerPool() as pool:
        sources.start(pool, RABBITMQ)
        check_live_move(seed, [sources.rabbit], pool, fault_count=2)


def test_planted_changes_of_every_kind_are_noticed(sources: Sources) -> None:
    expected = sources.reference(1, WARREN)
    with BrokerPool() as pool:
        state = State(1, pool.single()).build()
        features = {feature.tag: feature for feature in state.features}
        for tag, _, plant in PLANTED:
            plant(features[tag])
        state.broker.disconnect()
        differences = compare(expected, state.observe(state.broker))
    assert {path.split()[0] for _, path, _ in PLANTED} == set(KINDS)
    for tag, path, plant in PLANTED:
        assert any(one.feature == tag and re.search(path, one.path) for one in differences), (
            f"{plant.__name__} went unnoticed:\n{describe(differences)}")
    assert {one.feature for one in differences} == {tag for tag, _, _ in PLANTED}, (
        describe(differences))


def test_every_loss_names_a_section_of_the_manual() -> None:
    for loss in (*COMMON_LOSSES, *(loss for one in feature_classes() for loss in one.losses)):
        page, anchor = loss.page.split("#")
        headings = re.findall(r"(?m)^#+ (.+)", (ROOT / "docs" / page).read_text(encoding="utf-8"))
        assert anchor in [re.sub(r"[^\w -]", "", one).lower().replace(" ", "-")
                          for one in headings], loss
        assert set(loss.transitions) <= TRANSITIONS.keys(), loss
