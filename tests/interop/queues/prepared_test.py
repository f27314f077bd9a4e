"""Prepared publishes through real clients: nobody sees them before their commit, nor after a
rollback; who has not decided is asked; and a leader's death forgets nothing."""

import pika
import pytest
from queue_helpers import drain, fresh, ready
from warren_cluster import wait_until

DURABLE = {"durable": True}
KINDS = [pytest.param(DURABLE, id="replicated"), pytest.param({"exclusive": True}, id="exclusive")]
every_kind = pytest.mark.parametrize("kind", KINDS)


def declare(channel, kind=DURABLE, name="prepared"):
    queue = fresh(name)
    channel.queue_declare(queue, **kind)
    return queue


def properties(reply_to=None, **headers):
    return pika.BasicProperties(delivery_mode=2, reply_to=reply_to, headers={
        f"x-{name.replace('_', '-')}": value for name, value in headers.items()})


def decide(channel, queue, exchange="", **headers):
    """x-commit-id or x-rollback-id; nothing of the message itself is needed."""
    channel.basic_publish(exchange, queue, b"", properties(**headers))


def get(channel, queue, timeout=20):
    """The next message: its properties and body."""
    found = []

    def something():
        method, told, body = channel.basic_get(queue, auto_ack=True)
        if method is not None:
            found.append((told, body))
        return found
    wait_until(something, timeout=timeout, what=f"a message in {queue}")
    return found[0]


@every_kind
def test_a_commit_makes_it_the_newest_message(channel, kind):
    queue, order = declare(channel, kind), fresh("order")
    channel.basic_publish("", queue, b"prepared", properties(prepare_id=order))
    channel.basic_publish("", queue, b"before")
    assert ready(channel, queue) == 1
    decide(channel, queue, commit_id=order)
    decide(channel, queue, commit_id=order)  # as one who has not heard the confirm
    assert get(channel, queue)[1] == b"before"
    told, body = get(channel, queue)
    assert body == b"prepared" and told.headers == {"x-prepared-id": order}
    assert ready(channel, queue) == 0


@every_kind
def test_a_rollback_drops_it_and_a_commit_is_refused_then(channel, kind):
    queue, order = declare(channel, kind), fresh("order")
    channel.basic_publish("", queue, b"a", properties(prepare_id=order))
    decide(channel, queue, rollback_id=order)
    with pytest.raises(pika.exceptions.NackError):
        decide(channel, queue, commit_id=order)
    assert ready(channel, queue) == 0


def test_a_commit_of_what_was_never_prepared_is_refused(channel):
    queue = declare(channel)
    with pytest.raises(pika.exceptions.NackError):
        decide(channel, queue, commit_id=fresh("order"))
    with pytest.raises(pika.exceptions.NackError):
        decide(channel, fresh("no-queue"), commit_id=fresh("order"))


def test_a_rollback_after_the_commit_is_refused(channel):
    queue, order = declare(channel), fresh("order")
    channel.basic_publish("", queue, b"a", properties(prepare_id=order))
    decide(channel, queue, commit_id=order)
    with pytest.raises(pika.exceptions.NackError):
        decide(channel, queue, rollback_id=order)
    assert get(channel, queue)[1] == b"a"


def test_a_commit_reaches_every_queue_that_it_was_routed_to(channel):
    order, exchange = fresh("order"), fresh("all")
    channel.exchange_declare(exchange, "fanout", durable=True)
    queues = [declare(channel) for _ in range(4)]
    for queue in queues:
        channel.queue_bind(queue, exchange)
    channel.basic_publish(exchange, "", b"a", properties(prepare_id=order))
    late = declare(channel)
    channel.queue_bind(late, exchange)  # it knows nothing of this order, and refuses nothing
    decide(channel, "", exchange, commit_id=order)
    assert [get(channel, queue)[1] for queue in queues] == [b"a"] * 4
    assert ready(channel, late) == 0


@every_kind
def test_who_has_not_decided_is_asked_and_anybody_may_answer(channel, connect, kind):
    queue, answers, order = declare(channel, kind), declare(channel, kind), fresh("order")
    channel.basic_publish("", queue, b"a", properties(answers, prepare_id=order,
                                                      prepare_timeout=300))
    question, body = get(channel, answers)
    assert body == b""
    assert question.headers == {"x-prepare-id": order, "x-exchange": "", "x-routing-key": queue}
    other = connect(2).channel()
    other.confirm_delivery()
    decide(other, question.headers["x-routing-key"], question.headers["x-exchange"],
           commit_id=question.headers["x-prepare-id"])
    assert get(channel, queue)[1] == b"a"


@pytest.mark.parametrize("headers, text", [
    ({"prepare_id": 5}, "x-prepare-id"), ({"commit_id": ""}, "x-commit-id"),
    ({"prepare_id": "a", "rollback_id": "a"}, "a message may have only one of"),
    ({"prepare_id": "a", "prepare_timeout": -1}, "x-prepare-timeout")])
def test_wrong_headers_are_refused(connect, headers, text):
    channel = connect(1).channel()
    channel.confirm_delivery()
    with pytest.raises(pika.exceptions.ChannelClosedByBroker) as refused:
        channel.basic_publish("", "any", b"", properties(**headers))
    assert refused.value.reply_code == 406 and text in refused.value.reply_text


def test_listings_count_it_and_a_purge_takes_it(cluster, channel):
    queue, order = declare(channel), fresh("order")
    channel.basic_publish("", queue, b"a", properties(prepare_id=order))

    def counted():
        row = cluster.http(2, f"/api/queues/%2F/{queue}")
        return row.get("messages"), row.get("messages_ready"), row.get("messages_delayed")

    wait_until(lambda: counted() == (1, 0, 1), what="the counts")
    assert channel.queue_purge(queue).method.message_count == 1
    with pytest.raises(pika.exceptions.NackError):
        decide(channel, queue, commit_id=order)


def test_transactions_and_large_bodies(connect, channel):
    queue, order = declare(channel), fresh("order")
    body = bytes(range(256)) * 16384  # 4 MiB
    tx = connect(1).channel()
    tx.tx_select()
    tx.basic_publish("", queue, body, properties(prepare_id=order))
    tx.tx_commit()
    assert ready(channel, queue) == 0
    decide(tx, queue, commit_id=order)
    assert ready(channel, queue) == 0
    tx.tx_commit()
    assert get(channel, queue)[1] == body


def test_a_transaction_fails_whose_commit_reaches_nothing(connect):
    tx = connect(1).channel()
    queue = declare(tx)
    tx.basic_publish("", queue, b"input")
    tx.tx_select()
    method, _, _ = tx.basic_get(queue)
    tx.basic_ack(method.delivery_tag)
    decide(tx, fresh("no-queue"), commit_id=fresh("order"))
    with pytest.raises(pika.exceptions.ChannelClosedByBroker) as refused:
        tx.tx_commit()
    assert refused.value.reply_code == 406
    assert get(connect(1).channel(), queue)[1] == b"input"


def test_what_is_prepared_outlives_the_leader(cluster, connect):
    lost = cluster.connect(2).channel()  # dies with its node
    lost.confirm_delivery()
    queue, answers = declare(lost), declare(lost)
    orders = [fresh("order") for _ in range(20)]
    for order in orders:
        lost.basic_publish("", queue, order, properties(answers, prepare_id=order))
    decide(lost, queue, commit_id=orders[0])
    decide(lost, queue, rollback_id=orders[1])
    cluster.kill(2)  # where it was declared, its leader is
    try:
        other = connect(1).channel()
        other.confirm_delivery()
        assert ready(other, queue) == 1
        decide(other, queue, commit_id=orders[0])
        with pytest.raises(pika.exceptions.NackError):
            decide(other, queue, commit_id=orders[1])
        asked = {get(other, answers)[0].headers["x-prepare-id"] for _ in orders[2:]}
        assert asked == set(orders[2:])
        for order in orders[2:]:
            decide(other, queue, commit_id=order)
        came = [get(other, queue)[1].decode() for _ in range(19)]
        assert came == [orders[0], *orders[2:]]
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)


@every_kind
def test_an_applications_own_headers_are_data(channel, kind):
    queue = declare(channel, kind)
    messages = [(b"small", {"x-commit-id": "9fceb02"}), (b"small", {"x-rollback-id": "v7"}),
                (b"small", {"x-commit-id": 7}), (b"small", {"x-publisher-id": "shop"}),
                (b"small", {"x-commit-id": "a", "x-rollback-id": "b"}),
                (bytes(3 << 20), {"x-commit-id": "large"})]
    for body, headers in messages:
        channel.basic_publish("", queue, body, pika.BasicProperties(headers=headers))
    for body, headers in messages:
        received, content = get(channel, queue)
        assert (content, received.headers) == (body, headers)
    channel.basic_publish("", fresh("no-queue"), b"unroutable", properties(commit_id="a"))


def test_a_decision_with_a_body_is_data_only_for_a_queue_that_does_not_know_its_id(channel):
    knowing, other, exchange = declare(channel), declare(channel), fresh("all")
    channel.exchange_declare(exchange, "fanout", durable=True)
    for queue in (knowing, other):
        channel.queue_bind(queue, exchange)
    for order in ("kept", "dropped"):
        channel.basic_publish("", knowing, order, properties(prepare_id=order))
    for _ in range(2):
        channel.basic_publish(exchange, "", b"commit", properties(commit_id="kept"))
        channel.basic_publish(exchange, "", b"rollback", properties(rollback_id="dropped"))
    assert drain(channel, knowing) == [b"kept"]
    assert drain(channel, other) == [b"commit", b"rollback"] * 2


def test_such_data_is_subject_to_length_limits_but_a_commit_is_not(channel):
    queue = fresh("limited")
    channel.queue_declare(queue, durable=True,
                          arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    channel.basic_publish("", queue, b"prepared", properties(prepare_id="a"))
    with pytest.raises(pika.exceptions.NackError):
        channel.basic_publish("", queue, b"data", properties(commit_id="b"))
    channel.basic_publish("", queue, b"commit", properties(commit_id="a"))
    assert drain(channel, queue) == [b"prepared"]


def test_such_data_can_be_part_of_a_transaction_across_groups(connect, channel):
    queues = [fresh("builds") for _ in range(2)]
    tx = connect(1).channel()
    tx.tx_select()
    for group, queue in enumerate(queues, 1):
        channel.queue_declare(queue, durable=True, arguments={"x-warren-group": group})
        tx.basic_publish("", queue, bytes(1000), properties(commit_id="9fceb02"))
    tx.tx_commit()
    assert [get(channel, queue)[1] for queue in queues] == [bytes(1000)] * 2
