"""Compares what a restored cluster has with the journal of loss_clients.py. It knows no broker.

Each flow sends one number at a time, so a consistent cut has all its numbers up to some last one.
"""

import collections
import dataclasses
import random

CHAIN = [f"chain{group}" for group in range(1, 9)]  # one publisher goes from group to group
PARTITIONS = range(3)
GROUP = "readers"
FLOWS = ("chain", "transactions", "jobs", "moves", "dead-letters", "amqp10", "stomp", "mqtt",
         "stream", "kafka-transactions", "kafka-offsets")
SIZES = [10] * 12 + [1000] * 7 + [50_000]

# The numbers in each queue, stream and partition, and Kafka's committed offsets.
Found = collections.defaultdict[str, list[int]]


def body_of(number: int) -> bytes:
    drawn = random.Random(number)
    return b"%d " % number + drawn.randbytes(drawn.choice(SIZES))


def number_of(body: bytes) -> int:
    number = body.partition(b" ")[0]
    assert number.isdigit() and body == body_of(int(number)), f"a wrong message: {body[:30]!r}"
    return int(number)


@dataclasses.dataclass
class Flow:
    sent: int = 0
    confirmed: int = 0  # before the moment


def read_journal(text: str, moment_ms: int) -> dict[str, Flow]:
    flows = {name: Flow() for name in FLOWS}
    for name, event, ms in map(str.split, text.splitlines(keepends=True)[:text.count("\n")]):
        flows[name].sent += event == "sent"
        flows[name].confirmed += event == "confirmed" and int(ms) < moment_ms
    return flows


def sequence_problems(subject: str, numbers: list[int], flow: Flow) -> list[str]:
    wrong = [(place, one) for place, one in enumerate(numbers, 1) if one != place]
    if wrong:
        return [f"{subject} has {wrong[0][1]} in place of {wrong[0][0]}"]
    if not flow.confirmed <= len(numbers) <= flow.sent:
        return [(f"{subject} ends at {len(numbers)}, but {flow.confirmed} were confirmed before "
                 f"the moment, and {flow.sent} were sent")]
    return []


def violations(flows: dict[str, Flow], found: Found) -> list[str]:
    partitions = [found[f"kafka-transactions-{index}"] for index in PARTITIONS]
    sequences = {
        "chain": sorted(number for queue in CHAIN for number in found[queue]),
        "transactions": found["first"], "jobs": found["outbox"] + sorted(found["inbox"]),
        "moves": found["outbox"],
        "dead-letters": sorted(set(found["dead"])),  # the loss of a leader may duplicate one
        "kafka-transactions": partitions[0], "kafka-offsets": found["kafka-offsets-0"],
        **{name: found[name] for name in ("amqp10", "stomp", "mqtt", "stream")}}
    problems = [problem for name, flow in flows.items()
                for problem in sequence_problems(name, sequences[name], flow)]
    if found["first"] != found["second"]:
        problems.append(f"an AMQP transaction is torn: {found['first'][-1:]} and "
                        f"{found['second'][-1:]} are the last in its queues")
    [offset] = found["kafka-transactions offset"]
    if any(one != partitions[0] for one in partitions) or offset != len(partitions[0]):
        problems.append(f"a Kafka transaction is torn: {[one[-1:] for one in partitions]} are the "
                        f"last in its partitions, and its offset is {offset}")
    [offset], records = found["kafka-offsets offset"], len(found["kafka-offsets-0"])
    if not max(flows["kafka-offsets"].confirmed, records - 1) <= offset <= records:
        problems.append(f"the committed offset is {offset}, with {records} records")
    return problems
