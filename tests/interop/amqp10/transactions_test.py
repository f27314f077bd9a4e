"""Local transactions: declare, discharge, and what a refused or interrupted commit leaves."""

import itertools
import time

import pytest
from amqp10_peer import RECEIVER, SENDER, Peer, composite, section
from one_node import Node
from pika import BasicProperties
from port_blocks import module_ports
from proton import Message, symbol
from warren_cluster import SANITIZED, Cluster, wait_until

OWN_PORT = module_ports()
ROLLBACK = "amqp:transaction:rollback"
UNKNOWN_ID = "amqp:transaction:unknown-id"
LARGE = bytes(range(256)) * 10_000


def request(kind, **fields):
    return section(0x77, composite(kind, **fields))


class Transaction:
    def __init__(self, client, control=None):
        self.client = client
        self.control = control or client.sender(target=composite("coordinator"))
        self.id = self.control.publish(request("declare")).txn_id
        self.state = composite("transactional_state", txn_id=self.id)

    def publish(self, link, body, **fields):
        state = link.publish(Message(body=body, inferred=True, **fields), state=self.state)
        assert state.txn_id == self.id
        return state.outcome.kind

    def send(self, queue, *bodies):
        """Detaches its link before the commit, as JMS applications do."""
        link = self.client.sender(f"/queues/{queue}")
        for body in bodies:
            assert self.publish(link, body) == "accepted"
        link.detach()

    def settle(self, transfer, outcome="accepted", settled=True, **fields):
        state = composite("transactional_state", txn_id=self.id,
                          outcome=composite(outcome, **fields))
        self.client.send("disposition", role=RECEIVER, first=transfer.delivery_id,
                         settled=settled, state=state)

    def discharge(self, fail=False):
        """Returns "accepted" or the error's condition."""
        state = self.control.publish(request("discharge", txn_id=self.id, fail=fail))
        return state.error.condition if state.kind == "rejected" else state.kind


def open_session(address):
    client = Peer(address)
    client.open()
    client.begin()
    return client


def take_all(channel, queue):
    return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))


def receive_job(client, channel, queue):
    channel.basic_publish("", queue, b"job")
    link = client.receiver(f"/queues/{queue}", credit=5)
    return link, link.receive()


@pytest.fixture(params=[(1, 1, 1), (1, 2, 3)], ids=["one group", "three groups"])
def queues(request, declare):
    """A source, a target, and a target that takes two messages."""
    limits = [{}, {}, {"x-max-length": 2, "x-overflow": "reject-publish"}]
    return [declare({"x-queue-type": "quorum", "x-warren-group": group, **limit})
            for group, limit in zip(request.param, limits, strict=True)]


def test_work_takes_effect_at_the_commit(peer, channel, queues):
    source, first, second = queues
    txn = Transaction(peer(2))
    link, job = receive_job(txn.client, channel, source)
    txn.settle(job)
    txn.send(first, b"a", LARGE, b"b")
    txn.send(second, LARGE, b"c")
    assert take_all(channel, first) == take_all(channel, second) == []
    assert txn.discharge() == "accepted"
    link.detach()
    assert [take_all(channel, name) for name in queues] == [[], [b"a", LARGE, b"b"], [LARGE, b"c"]]


@pytest.mark.parametrize("order", [1, -1])
def test_a_full_queue_refuses_everything(peer, channel, queues, order):
    source, free, limited = queues
    txn = Transaction(peer())
    link, job = receive_job(txn.client, channel, source)
    txn.settle(job)
    for target in [free, limited][::order]:
        txn.send(target, b"a", b"b", b"c")
    assert txn.discharge() == ROLLBACK
    assert link.receive().message.delivery_count == 1
    assert take_all(channel, free) == take_all(channel, limited) == []


@pytest.mark.parametrize("end", ["discharge", "detach"])
def test_a_rollback_drops_publishes_and_requeues_settled_deliveries(peer, channel, queue, end):
    txn = Transaction(peer())
    link, job = receive_job(txn.client, channel, queue)
    txn.settle(job)
    txn.send(queue, b"a", LARGE)
    if end == "detach":
        txn.control.detach()
    else:
        assert txn.discharge(fail=True) == "accepted"
    again = link.receive().message
    assert (again.body, again.delivery_count) == (b"job", 1)
    assert link.drain(5) == []


def test_an_unsettled_delivery_outlives_a_rollback_and_is_settled_by_a_commit(peer, channel, queue):
    client = peer()
    link, job = receive_job(client, channel, queue)
    for fail in (True, False):
        txn = Transaction(client)
        txn.settle(job, settled=False)
        assert txn.discharge(fail) == "accepted"
    assert client.expect("disposition", role=SENDER, first=job.delivery_id).settled
    link.detach()
    assert take_all(channel, queue) == []


def test_a_modified_outcome_keeps_its_annotations(peer, channel, queues):
    txn = Transaction(peer())
    link, job = receive_job(txn.client, channel, queues[0])
    txn.settle(job, "modified", message_annotations={symbol("x-opt-why"): "busy"})
    txn.send(queues[1], b"a")
    assert txn.discharge() == "accepted"
    assert link.receive().message.annotations["x-opt-why"] == "busy"


def test_a_requeued_delivery_fails_the_commit(peer, channel, queue):
    txn = Transaction(peer())
    link, job = receive_job(txn.client, channel, queue)
    txn.settle(job)
    txn.send(queue, b"result")
    link.detach()
    assert txn.discharge() == ROLLBACK
    assert take_all(channel, queue) == [b"job"]


@pytest.mark.parametrize("fields, outcome, result, bodies", [
    ({"address": "/exchanges/amq.direct/unbound"}, "released", "accepted", [b"a"]),
    ({}, "rejected", ROLLBACK, []),
])
def test_only_a_rejected_message_fails_the_commit(peer, channel, queue, fields, outcome, result,
                                                  bodies):
    txn = Transaction(peer())
    txn.send(queue, b"a")
    assert txn.publish(txn.client.sender(), b"b", **fields) == outcome
    assert txn.discharge() == result
    assert take_all(channel, queue) == bodies


def test_a_deleted_target_fails_the_commit(peer, channel, queue):
    txn = Transaction(peer())
    txn.send(queue, b"a")
    channel.queue_delete(queue)
    channel.queue_declare(queue, durable=True)
    assert txn.discharge() == ROLLBACK


def test_a_prepared_publish_fails_the_commit(peer, queue):
    txn = Transaction(peer())
    txn.publish(txn.client.sender(f"/queues/{queue}"), b"a",
                annotations={symbol("x-prepare-id"): "1"})
    assert txn.discharge() == ROLLBACK


def test_an_applications_own_commit_id_does_not_fail_the_commit(peer, channel, queue):
    txn = Transaction(peer())
    txn.publish(txn.client.sender(f"/queues/{queue}"), b"a",
                annotations={symbol("x-commit-id"): "9fceb02"})
    assert txn.discharge() == "accepted"
    assert channel.basic_get(queue, auto_ack=True)[2] == b"a"


def test_qpid_jms_gets_the_condition_that_it_reports_as_a_rollback(peer):
    client = peer()
    control = client.sender(name="qpid-jms:coordinator:1", target=composite("coordinator"))
    txn = Transaction(client, control)
    assert txn.publish(client.sender(), b"no address") == "rejected"
    assert txn.discharge() == "amqp:precondition-failed"


def test_a_direct_reply_is_sent_only_by_a_commit(peer, channel, queue):
    replies = channel.consume("amq.rabbitmq.reply-to", auto_ack=True, inactivity_timeout=0.05)
    next(replies)
    channel.basic_publish("", queue, b"", BasicProperties(reply_to="amq.rabbitmq.reply-to"))
    client = peer(2)
    link = client.sender(client.receiver(f"/queues/{queue}", credit=1).receive().message.reply_to)
    for body, fail in [(b"dropped", True), (b"sent", False)]:
        txn = Transaction(client)
        assert txn.publish(link, body) == txn.discharge(fail) == "accepted"
    assert next(body for _, _, body in itertools.islice(replies, 300) if body) == b"sent"


def test_an_aborted_transfer_is_left_out(peer, channel, queue):
    txn = Transaction(peer())
    link = txn.client.sender(f"/queues/{queue}")
    link.send(section(0x75, LARGE)[:-1], state=txn.state, more=True)
    link.transfer(b"", aborted=True)
    assert txn.publish(link, b"a") == "accepted"
    assert txn.discharge() == "accepted"
    assert take_all(channel, queue) == [b"a"]


def test_transactions_on_one_link_are_independent(peer, channel, queue):
    first = Transaction(peer())
    second = Transaction(first.client, first.control)
    link = first.client.sender(f"/queues/{queue}")
    for body, state in [(b"first", first.state), (b"second", second.state), (b"plain", None)]:
        link.send(section(0x75, body), state=state, settled=True)
    assert second.discharge() == first.discharge(fail=True) == "accepted"
    assert take_all(channel, queue) == [b"plain", b"second"]


def test_bodies_may_exceed_the_size_limit_but_properties_may_not(peer, channel, queue):
    txn = Transaction(peer())
    txn.send(queue, *[LARGE[:900_000]] * 40)
    assert txn.discharge() == "accepted"
    txn = Transaction(txn.client)
    link = txn.client.sender(f"/queues/{queue}")
    for _ in range(350):
        txn.publish(link, b"", properties={"padding": "x" * 50_000})
    assert txn.discharge() == ROLLBACK
    assert channel.queue_delete(queue).method.message_count == 40


def test_bad_requests_are_rejected(peer, queue):
    txn = Transaction(peer())
    assert txn.discharge() == "accepted"
    assert txn.discharge() == UNKNOWN_ID
    for message, condition in [(request("declare", global_id=b"xid"), "amqp:not-implemented"),
                               (request("discharge"), "amqp:decode-error"),
                               (b"\xff", "amqp:decode-error")]:
        assert txn.control.publish(message).error.condition == condition
    link = txn.client.sender(f"/queues/{queue}")
    link.send(Message(body="late"), state=txn.state, settled=True)
    assert link.expect("detach").error.condition == UNKNOWN_ID


def test_errors_detach_a_control_link_that_does_not_support_rejected(peer):
    control = peer().sender(target=composite("coordinator"),
                            source=composite("source", outcomes="amqp:accepted:list"))
    control.send(request("discharge", txn_id=b"none"))
    assert control.expect("detach").error.condition == UNKNOWN_ID


def test_open_transactions_are_limited(peer):
    control = peer().sender(target=composite("coordinator"))
    for _ in range(1024):
        assert control.publish(request("declare")).kind == "declared"
        control.peer.pending.clear()
    assert control.publish(request("declare")).error.condition == "amqp:resource-limit-exceeded"


@pytest.mark.skipif(SANITIZED, reason="not applicable: sanitizers keep freed memory")
def test_failed_transactions_do_not_keep_their_outcomes_in_memory():
    count = 1000
    with Node(OWN_PORT) as node:
        client = open_session(("127.0.0.1", node.wait().port))
        with client.socket:
            sender, anonymous = client.sender("jobs"), client.sender()
            receiver = client.receiver("jobs", credit=count)
            for _ in range(count):
                sender.send(section(0x75, b""), settled=True)
            ids = [receiver.receive().delivery_id for _ in range(count)]
            control = client.sender(target=composite("coordinator"))
            before = node.resident()
            for _ in range(300):
                txn = Transaction(client, control)
                state = composite("transactional_state", txn_id=txn.id,
                                  outcome=composite("accepted"))
                for _ in range(2):  # before and after the transaction has failed
                    client.send("disposition", role=RECEIVER, first=ids[0], last=ids[-1],
                                state=state)
                    assert txn.publish(anonymous, b"no address") == "rejected"
            assert node.resident() - before < 30 << 20
            assert txn.discharge() == ROLLBACK


@pytest.fixture
def short_timeout_cluster():
    with Cluster(base_port=OWN_PORT,
                 settings=["test.placement=true", "publish.timeout_ms=2000"]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


def test_a_commit_without_a_quorum_is_not_accepted_and_stays_atomic(short_timeout_cluster):
    cluster = short_timeout_cluster

    def move_job(groups):
        """Opens a transaction that moves a job from the first queue to the others."""
        for name, group in groups.items():
            channel.queue_declare(name, durable=True, arguments={"x-warren-group": group})
        source, *targets = groups
        txn = Transaction(open_session(cluster.address(1)))
        txn.settle(receive_job(txn.client, channel, source)[1])
        for target in targets:
            txn.send(target, b"result")
        return txn

    def ready(name):
        return cluster.queues(1)[name]["messages_ready"]

    with cluster.connect(1) as connection:
        channel = connection.channel()
        single, spread = move_job({"a": 1, "b": 1, "c": 1}), move_job({"x": 1, "y": 2, "z": 3})
        for node in (2, 3):
            cluster.hang(node)
        try:
            with single.client.socket, spread.client.socket:
                single.control.send(request("discharge", txn_id=single.id))
                assert spread.discharge() == ROLLBACK
                assert single.client.expect("close").error.condition == "amqp:internal-error"
                assert "disposition" not in [one.kind for one in single.client.pending]
        finally:
            for node in (2, 3):
                cluster.unhang(node)
        cluster.wait_for_leaders(1)
        wait_until(lambda: ready("x") and (ready("a") or ready("b")), what="both results")
        rolled_back, committed = [[b"job"], [], []], [[], [b"result"], [b"result"]]
        assert [take_all(channel, name) for name in "abc"] in (rolled_back, committed)
        assert [take_all(channel, name) for name in "xyz"] == rolled_back


def test_each_job_is_in_one_queue_after_the_node_dies_during_commits(peer, channel, declare, kill):
    source, target = declare({"x-warren-group": 1}), declare({"x-warren-group": 2})
    jobs = [b"%02d" % number for number in range(30)]
    client = peer(3)
    receiver = client.receiver(f"/queues/{source}", credit=len(jobs))
    transactions = [Transaction(client) for _ in jobs]
    for txn, job in zip(transactions, jobs, strict=True):
        channel.basic_publish("", source, job)
        txn.settle(receiver.receive())
        txn.send(target, job)
    assert transactions[0].discharge() == "accepted"
    for txn in transactions[1:]:
        time.sleep(0.0005)  # spreads the commits over the steps of the protocol
        txn.control.send(request("discharge", txn_id=txn.id))
    kill(3)
    found, deadline = [], time.monotonic() + 30
    while len(found) < len(jobs) and time.monotonic() < deadline:
        time.sleep(0.2)
        found += take_all(channel, source) + take_all(channel, target)
    assert sorted(found) == jobs


def test_a_policy_makes_released_and_modified_count_as_failures(peer, api, channel, queue):
    api.do("PUT", f"policies/%2F/{queue}",
           {"pattern": f"^{queue}$", "definition": {"delivery-limit-counts-nacks": True}})
    client = peer()
    link, transfer = receive_job(client, channel, queue)
    client.settle(transfer, "released")
    client.settle(link.receive(), "modified")
    transaction = Transaction(client)
    transaction.settle(link.receive(), "released")
    assert transaction.discharge() == "accepted"
    assert link.receive().message.delivery_count == 3
