"""The transitions that a state must survive. Each follows the manual's steps, and returns the
broker that then has the state."""

import dataclasses
import os
import pathlib
from collections.abc import Callable

import archiving
import timing
from broker_pool import BrokerPool
from comparison import Loss
from fleet import Node
from generated_state import State
from house import NEW_TIMES, check_degraded
from running_broker import RABBITMQ, RELEASED, WARREN, Broker, api_path
from warren_cluster import CTL, wait_until


def stop(node: Node) -> Node:
    node.process.terminate()
    assert node.process.wait(timing.HANG_S) == 0, node.log()
    return node


def restart(state: State, nodes: list[Node], _: BrokerPool) -> Broker:
    """A crash and an orderly stop, in the order that the seed chooses."""
    for end in (Node.kill, stop)[::1 if state.seed % 2 else -1]:
        end(nodes[0]).start().ready()
    return Broker(nodes[0].port)


def failover(state: State, nodes: list[Node], _: BrokerPool) -> Broker:
    """Every group loses a leader. The node that the clients have used stays down."""
    for node in nodes[1:]:
        node.kill().start().ready()
    nodes[0].kill()
    survivor = Broker(nodes[1].port)
    wait_until(lambda: all(group["leader"] not in (None, "", nodes[0].name)
                           for group in survivor.api.get("warren/groups")),
               interval=0.2, what="new leaders")
    return survivor


def replace_disks(state: State, nodes: list[Node], _: BrokerPool) -> Broker:
    """In the end, no node has anything that it did not copy from another."""
    for node in nodes:
        node.wipe().start().ready().at_rest(len(nodes))
    return Broker(nodes[0].port)


def move_queues(state: State, _: list[Node], pool: BrokerPool) -> Broker:
    """Every queue that can move goes to the next group, while its clients stay connected."""
    api = state.broker.api
    group_count = max(group["group"] for group in api.get("warren/groups"))
    targets = {}
    for queue in api.get("queues"):
        path = api_path("queues", queue["vhost"], queue["name"], "move")
        answer = api.ask("GET", path)
        if answer.status == 200:
            target = answer.body["group"] % group_count + 1
            answer = api.ask("PUT", path, {"group": target})
        if answer.status == 202:
            targets[path] = target
        elif answer.status != 404:  # some queues expire meanwhile
            assert answer.status == 400 and "cannot move" in answer.body["reason"], answer
    assert targets
    wait_until(lambda: not api.get("queue-moves"), interval=0.2, what="the moves to end")
    for path, target in targets.items():
        answer = api.ask("GET", path)
        assert answer.status == 404 or answer.body["group"] == target, (path, answer)
    return state.broker


def upgrade(state: State, nodes: list[Node], _: BrokerPool) -> Broker:
    for node in nodes:
        stop(node).start().ready()
    nodes[0].ctl("enable_feature_flag", "all")
    return Broker(nodes[0].port)


def resume_links(target: Broker) -> Broker:
    """Restored and imported links must be paused."""
    for upstream in target.api.get("parameters/federation-upstream"):
        assert upstream["value"].pop("paused") is True
        path = api_path("parameters", "federation-upstream", upstream["vhost"], upstream["name"])
        target.api.do("PUT", path, {"value": upstream["value"]})
    return target


def back_up_and_restore(state: State, _: list[Node], pool: BrokerPool) -> Broker:
    """The tests build only the released server. Its warrenctl is used if it is named."""
    program = state.product == RELEASED and os.environ.get("WARREN_TEST_RELEASED_CTL") or CTL
    folder = pool.folder() / "backup"
    state.broker.ctl("backup", "--share", 100, folder, program=program)
    target = pool.single()
    target.ctl("verify_backup", folder)
    target.ctl("restore", folder)
    for shovel in target.api.get("parameters/shovel"):
        target.ctl("resume_shovel", "-p", shovel["vhost"], shovel["name"])
    return resume_links(target)


def start_archive(nodes: list[Node], pool: BrokerPool) -> None:
    archiving.start(nodes[0], f"file:{pool.folder()}")


def restore_archive(state: State, nodes: list[Node], _: BrokerPool) -> Broker:
    """All nodes lose their disks."""
    url, moment_ms = archiving.status(nodes[0])["url"], archiving.await_moment(nodes[0])
    archiving.lose(nodes)
    archiving.restore(nodes[0], url)
    state.stand_still((archiving.now_ms() - moment_ms) / 1000)
    nodes[0].ctl("resume_links")
    return Broker(nodes[0].port)


def restore_bases(state: State, nodes: list[Node], pool: BrokerPool) -> Broker:
    folder = archiving.status(nodes[0])["url"].removeprefix("file:")
    archiving.start_with_bases(nodes[0], pathlib.Path(folder))
    return restore_archive(state, nodes, pool)


def prepared_target(pool: BrokerPool) -> Broker:
    target = pool.single()
    target.ctl("enable", "rabbitmq_event_exchange")
    return target


def export_and_import(state: State, _: list[Node], pool: BrokerPool) -> Broker:
    file = pool.folder() / "definitions.json"
    state.broker.ctl("export_definitions", file)
    target = prepared_target(pool)
    target.ctl("import_definitions", file)
    return resume_links(target)


def move(state: State, _: list[Node], pool: BrokerPool) -> Broker:
    state.drop_connections()
    target = prepared_target(pool)
    topics = pool.folder() / "topics"
    topics.write_text("\n".join(state.retained_topics), encoding="utf-8")
    output = target.ctl("move_from", f"amqp://guest:guest@127.0.0.1:{state.broker.port}",
                        "--grace", 0, "--retained-topics", topics, "--allow-degraded")
    # RabbitMQ has no stream plugin, and the clients that built the state have stopped.
    check_degraded(output, NEW_TIMES, "moved without its reader")
    return target


@dataclasses.dataclass(frozen=True)
class Transition:
    run: Callable[[State, list[Node], BrokerPool], Broker]
    source: str = WARREN
    nodes: int = 1
    prepare: Callable[[list[Node], BrokerPool], None] = lambda *_: None  # before the state exists


TRANSITIONS = {
    "restart": Transition(restart),
    "failover": Transition(failover, nodes=3),
    "replaced_disk": Transition(replace_disks, nodes=3),
    "moved_queues": Transition(move_queues),
    "upgrade": Transition(upgrade, RELEASED, nodes=3),
    "backup": Transition(back_up_and_restore),
    "released_backup": Transition(back_up_and_restore, RELEASED),
    "archived_log": Transition(restore_archive, nodes=3, prepare=start_archive),
    "archived_state": Transition(restore_bases, prepare=start_archive),
    "export": Transition(export_and_import),
    "move": Transition(move, RABBITMQ),
}

# These apply to every feature.
COMMON_LOSSES = (
    Loss(["export"], "migrate/definitions.md#what-an-import-does",
         "Definitions have no messages and no sessions.", "^(messages|sessions) "),
    Loss(["move"], "migrate/messages.md#stop-and-resume",
         "The command's global parameters remain.",
         "^definitions > global-parameters: (warren-move from |delivery-limit-counts-nacks:)"),
)
