"""The queues and the runs of `move_from` that a seed chooses. It knows no broker."""

import dataclasses
from collections.abc import Iterable
from random import Random
from signal import SIGHUP, SIGINT, SIGKILL, SIGTERM, Signals
from typing import Any

VHOST, EXCHANGE = "shop", "orders"
DEAD_LETTERS = "dead-letters"  # an exchange and its queue
EXPIRES_S = 6
LARGE_BYTES = 1_200_000
BEFORE, STARTING, MOVING, FORWARDING = "before", "starting", "moving", "forwarding"
REFUSALS = ("storage_limit", "message_size_limit", "disk_alarm", "memory_alarm")
FAILURES = ("killed_destination", "frozen_destination")
SOURCE_FAILURE = "killed_source_node"


@dataclasses.dataclass(frozen=True)
class Queue:
    name: str
    arguments: dict[str, Any]
    backlog: int  # it is filled up to this length before each run
    large_share: float = 0
    requeues: int = 0  # of its first messages, before each run
    has_publisher: bool = False
    has_consumer: bool = False

    @property
    def expires_soon(self) -> bool:
        return self.arguments.get("x-expires") == EXPIRES_S * 1000


@dataclasses.dataclass(frozen=True)
class Run:
    options: tuple[str, ...]
    fault: str  # a method of Faults
    moment: str  # when the fault begins
    fault_s: float
    signal: Signals  # unless the command ends by itself
    recovers: bool  # the fault ends before the signal


@dataclasses.dataclass(frozen=True)
class Scenario:
    queues: list[Queue]
    runs: list[Run]
    last_options: tuple[str, ...]


def random_queues(random: Random, has_low_limits: bool) -> list[Queue]:
    def queue(name: str, kind: str = "", more: dict | None = None, **fields: Any) -> Queue:
        arguments: dict[str, Any] = {"x-queue-type": kind or random.choice(["classic", "quorum"])}
        if arguments["x-queue-type"] == "quorum":
            arguments["x-delivery-limit"] = random.choice([2, 3, 5] if has_low_limits else [-1, 50])
        if random.random() < 0.6:
            arguments["x-dead-letter-exchange"] = DEAD_LETTERS
        if random.random() < 0.2:
            arguments["x-expires"] = 3_600_000
        chosen = {"backlog": random.choice([20, 60, 150]), "has_publisher": random.random() < 0.5}
        return Queue(name, arguments | (more or {}), **chosen | fields)

    in_use: dict[str, Any] = {"has_publisher": True, "has_consumer": True}
    queues = [
        queue("classic", "classic"), queue("quorum", "quorum"),
        queue("consumed-classic", "classic", **in_use),
        queue("consumed-quorum", "quorum", **in_use),
        queue("large", backlog=6, large_share=0.5, has_publisher=False),
        queue("bounded", more={"x-max-length": 30, "x-overflow": "reject-publish"}, backlog=25)]
    if has_low_limits:
        limit = random.choice([2, 3])
        limited = {"x-delivery-limit": limit}
        queues += [
            queue("at-limit", "quorum", limited, requeues=limit, backlog=12, large_share=0.1,
                  has_publisher=False),
            queue("near-limit", "quorum", limited, requeues=limit - 1),
            queue("lowest-limit", "quorum", {"x-delivery-limit": random.choice([0, 1])}),
            queue("expiring", more={"x-expires": EXPIRES_S * 1000}, backlog=60, **in_use)]
    return queues


def random_options(random: Random, flags: Iterable[str]) -> tuple[str, ...]:
    reading = random.choice(["", "", "--read-as amqp091", "--read-as amqp10"])
    window = random.choice(["", "", "--window 1", "--window 7", "--window 50"])
    return (*reading.split(), *window.split(), *flags)


def random_run(random: Random, fault: str, signals: list[Signals]) -> Run:
    shares = {"--no-wait": 0.4, "--force": 0.7, "--allow-degraded": 0.7}
    flags = [flag for flag, share in shares.items() if random.random() < share]
    moments = [STARTING, MOVING, MOVING, MOVING, FORWARDING]
    if fault in (*REFUSALS, SOURCE_FAILURE):
        moments += [BEFORE] * 3
    moment = BEFORE if fault == "message_size_limit" else random.choice(moments)
    return Run(random_options(random, flags), fault, moment, random.choice([0, 0.3, 1, 4]),
               random.choice(signals), recovers=random.random() < 0.4)


def without_clients(scenario: Scenario) -> Scenario:
    """Only without clients can a disturbed run reach its end, and so claim a success."""
    queues = [dataclasses.replace(queue, has_publisher=False, has_consumer=False)
              for queue in scenario.queues if not queue.expires_soon]
    runs = [dataclasses.replace(run, fault_s=run.fault_s if run.recovers else 10, options=(
        *(option for option in run.options if option != "--no-wait"), "--no-wait"))
        for run in scenario.runs]
    return Scenario(queues, runs, scenario.last_options)


def generate(seed: int, fault_count: int, source_nodes: int) -> Scenario:
    """Odd seeds have low delivery limits and a queue that expires soon. Only even seeds kill the
    command or a source node, because RabbitMQ then drops such messages under any consumer."""
    random = Random(f"{seed} {source_nodes}")
    has_low_limits = seed % 2 == 1
    queues = random_queues(random, has_low_limits)
    signals = [SIGINT, SIGTERM, SIGHUP, *([] if has_low_limits else [SIGKILL] * 2)]
    faults = random.sample([*REFUSALS, *FAILURES, "no_fault"], fault_count - 1)
    if source_nodes > 1 and not has_low_limits:
        faults[:2] = [SOURCE_FAILURE] * 2
    groups = [[random_run(random, fault, signals)] for fault in faults]
    # Every seed has an operator who repeats the command against a full destination.
    groups.append([Run(random_options(random, ["--force", "--allow-degraded"]), "storage_limit",
                       BEFORE, 1, random.choice(signals), recovers=False)
                   for _ in range(fault_count)])
    random.shuffle(groups)
    last_options = random_options(random, ["--allow-degraded"])
    if "--read-as" not in last_options:  # Two reads need a delivery limit of 2.
        queues = [queue for queue in queues if queue.name != "lowest-limit"]
    scenario = Scenario(queues, [run for group in groups for run in group], last_options)
    return without_clients(scenario) if seed % 3 == 0 else scenario
