"""New queues are spread over three nodes with four reactors each."""

import collections
import concurrent.futures
import re
import urllib.request

from fleet import Fleet, Node, wait_until
from management import Management

REACTORS = 4


def put(node: Node, path: str, body: dict, method: str = "PUT") -> None:
    Management(node.port + 10000).do(method, path, body)


def declare_concurrently(nodes: list[Node], prefix: str, arguments: dict) -> None:
    def declare(number: int) -> None:
        with nodes[number % len(nodes)].connect() as connection:
            connection.channel().queue_declare(f"{prefix}-{number}", durable=True,
                                               arguments=arguments)

    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        list(pool.map(declare, range(12)))


def test_new_queues_use_all_nodes_and_reactors(fleet: Fleet) -> None:
    for node in fleet.nodes:
        node.reactors = REACTORS
    fleet.nodes[2].common.append("queue_master_locator = min-masters")
    nodes = first, second, third = fleet.start(3, "warren.lead_patience_ms = 100")
    everywhere = {(node.name, reactor): 1 for node in nodes for reactor in range(REACTORS)}

    def spread(rows: list[dict]) -> dict[tuple[str, int], int]:
        return collections.Counter((row["leader"], row["group"] % REACTORS) for row in rows)

    def queues(prefix: str) -> list[dict]:
        rows = first.rows("list_queues", "name", "leader", "group")
        return [row for row in rows if row["name"].startswith(prefix)]

    wait_until(lambda: spread(first.rows("list_groups")[1:13]) == everywhere,
               what="a leader on every reactor")

    declare_concurrently([first, second], "argument", {"x-queue-leader-locator": "balanced"})
    declare_concurrently([third], "setting", {})
    first.ctl("set_policy", "spread", "^policy", '{"queue-leader-locator": "balanced"}')
    declare_concurrently([first], "policy", {})
    declare_concurrently([second], "local", {})
    declare_concurrently(nodes, "related", {"x-queue-affinity": "orders"})
    put(first, "queues/%2F/named", {"durable": True, "node": second.name})
    first.ctl("add_super_stream", "added", "--partitions", 12)
    put(first, "definitions/%2F", {
        "exchanges": [{"name": "imported", "type": "direct",
                       "arguments": {"x-super-stream": True}}],
        "queues": [{"name": f"imported-{number}", "arguments": {"x-queue-type": "stream"}}
                   for number in range(12)]}, "POST")

    for prefix in ("argument", "setting", "policy", "added", "imported"):
        assert spread(queues(prefix)) == everywhere, prefix
    assert spread(queues("local")) == {(second.name, reactor): 3 for reactor in range(REACTORS)}
    assert len({row["group"] for row in queues("related")}) == 1
    assert first.queue("named")["leader"] == second.name

    url = f"http://{first.host}:{first.port + 10020}/metrics"
    with urllib.request.urlopen(url, timeout=30) as reply:
        page = reply.read().decode()
    seconds = re.findall(r'^warren_reactor_cpu_seconds_total\{reactor="\d"\} (\S+)', page, re.M)
    assert len(seconds) == REACTORS
    assert all(float(value) > 0 for value in seconds)
