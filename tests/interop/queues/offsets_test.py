"""Offsets of a stream's tracked consumers: seen, and set back by whoever wants to read again."""

import time
import uuid

from management import Management
from streams import declare as declare
from warren_cluster import HTTP_OFFSET, wait_until


class Reader:
    """One tracked consumer. It acknowledges all that it reads."""

    def __init__(self, connection, stream, tag="billing", **arguments):
        self.seen = []
        self.channel = connection.channel()
        self.channel.basic_qos(prefetch_count=100)
        given = {"x-stream-offset": "first", "x-stream-automatic-offset-tracking": True}
        self.channel.basic_consume(stream, self.on_message, consumer_tag=tag,
                                   arguments=given | arguments)

    def on_message(self, channel, method, properties, _):
        self.seen.append(properties.headers["x-stream-offset"])
        channel.basic_ack(method.delivery_tag)

    def read(self, count):
        """That many and no more."""
        wait_until(lambda: self.channel.connection.process_data_events(0.05)
                   or len(self.seen) >= count, interval=0, what=f"{count} messages")
        self.channel.connection.process_data_events(0.2)
        return self.seen

    def leave(self):
        self.channel.connection.close()


def publish(channel, stream, count):
    for number in range(count):
        channel.basic_publish("", stream, str(number))


def offsets(cluster, stream, node=2):
    rows = cluster.http(node, f"/api/queues/%2F/{stream}/offsets")
    return {row["consumer"]: row["offset"] for row in rows}


def put(cluster, stream, offset, consumer="billing", node=2):
    """The offset that it has now; or the status and the reason of a refusal."""
    answer = Management(cluster.port(node) + HTTP_OFFSET).ask(
        "PUT", f"queues/%2F/{stream}/offsets", {"consumer": consumer, "offset": offset})
    if answer.status >= 400:
        return answer.status, answer.body["reason"]
    assert answer.body["consumer"] == consumer
    return answer.body["offset"]


def test_a_consumer_reads_again_from_wherever_it_is_told(cluster, connect, declare):
    channel, stream = declare()
    publish(channel, stream, 5)
    time.sleep(2.1)
    between = int(time.time())
    time.sleep(1.1)
    publish(channel, stream, 5)
    first = Reader(connect(1), stream)
    assert first.read(10) == list(range(10))
    wait_until(lambda: offsets(cluster, stream) == {"billing": 10}, what="the last ack")
    first.leave()
    for offset, begins in (("first", 0), (7, 7), ({"timestamp": between}, 5), ("1h", 0),
                           ("last", 9), (99, 10)):
        assert put(cluster, stream, offset) == begins, offset
        assert put(cluster, stream, offset, node=3) == begins, "said twice"
        assert offsets(cluster, stream, node=1) == {"billing": begins}
        reader = Reader(connect(3), stream)
        assert reader.read(10 - begins) == list(range(begins, 10)), offset
        reader.leave()


def test_nothing_is_set_while_it_reads(cluster, connect, declare):
    channel, stream = declare()
    publish(channel, stream, 3)
    reader = Reader(connect(1), stream)
    reader.read(3)
    status, reason = put(cluster, stream, "first")
    assert status == 400 and "cancel the consumer first" in reason
    assert put(cluster, stream, 1, consumer="mail") == 1, "another one"
    wait_until(lambda: offsets(cluster, stream) == {"billing": 3, "mail": 1}, what="the last ack")
    reader.leave()
    assert put(cluster, stream, "first") == 0


def test_consumers_that_take_turns_have_one_offset(cluster, connect, declare):
    channel, stream = declare(single_active_consumer=True)
    publish(channel, stream, 4)
    reader = Reader(connect(1), stream, tag="a")
    reader.read(4)
    reader.leave()
    wait_until(lambda: offsets(cluster, stream) == {"": 4}, what="the last ack")
    assert put(cluster, stream, 2, consumer="a")[0] == 400
    assert put(cluster, stream, 2, consumer="") == 2
    assert Reader(connect(2), stream, tag="b").read(2) == [2, 3]


def test_an_offset_outlives_the_leader(cluster, connect, declare):
    channel, stream = declare(node=3)
    publish(channel, stream, 6)
    reader = Reader(connect(1), stream)
    reader.read(6)
    reader.leave()
    channel.connection.close()
    leader = cluster.number_of(cluster.http(1, f"/api/queues/%2F/{stream}")["node"])
    other = leader % 3 + 1
    assert put(cluster, stream, 2, node=other) == 2
    cluster.kill(leader)
    try:
        assert offsets(cluster, stream, node=other) == {"billing": 2}
        again = Reader(cluster.connect(other), stream)
        assert again.read(4) == [2, 3, 4, 5]
        again.leave()
        assert put(cluster, stream, 4, node=other) == 4
    finally:
        cluster.resume(leader)
        cluster.wait_for_leaders(leader)
    assert offsets(cluster, stream, node=leader) == {"billing": 4}


def test_a_late_acknowledgement_does_not_undo_a_reset_at_the_next_leader(cluster, connect, declare):
    channel, stream = declare()
    publish(channel, stream, 3)
    late, tags = connect(1).channel(), []
    late.basic_qos(prefetch_count=10)
    late.basic_consume(stream, lambda _, method, *rest: tags.append(method.delivery_tag),
                       consumer_tag="billing", arguments={
                           "x-stream-offset": "first", "x-stream-automatic-offset-tracking": True})
    wait_until(lambda: late.connection.process_data_events(0.05) or len(tags) == 3)
    late.basic_cancel("billing")
    assert put(cluster, stream, 1) == 1
    leader = cluster.leader_of(stream)
    successor = cluster.node(leader % 3 + 1)["name"]
    cluster.ctl(1, "transfer_leadership", stream, successor)
    try:
        late.basic_ack(tags[-1], multiple=True)
        late.close()
        assert offsets(cluster, stream, node=1) == {"billing": 1}
        assert Reader(connect(1), stream).read(2) == [1, 2]
        wait_until(lambda: offsets(cluster, stream) == {"billing": 3}, what="the new acks")
    finally:
        cluster.ctl(1, "transfer_leadership", stream, cluster.node(leader)["name"])


def test_warrenctl_does_it(cluster, declare):
    channel, stream = declare()
    publish(channel, stream, 3)
    text = cluster.ctl(2, "-q", "reset_offset", stream, "mail", "last")
    assert text.splitlines() == ["consumer\toffset", "mail\t2"]
    text = cluster.ctl(3, "-q", "list_offsets", stream)
    assert text.splitlines() == ["consumer\toffset", "mail\t2"]


def test_wrong_questions_are_refused(cluster, declare):
    channel, stream = declare()
    assert put(cluster, stream, "soon")[0] == 400
    assert put(cluster, stream, "first", consumer="")[0] == 400
    assert put(cluster, "nowhere", "first")[0] == 404
    queue = f"offsets-{uuid.uuid4().hex[:8]}"
    channel.queue_declare(queue, durable=True)
    assert put(cluster, queue, "first")[0] == 400


def test_consumers_that_ask_for_no_offset_displace_none(cluster, connect, declare):
    channel, stream = declare()
    publish(channel, stream, 2)
    reader = Reader(connect(1), stream)
    reader.read(2)
    reader.leave()
    crowd = connect(1).channel()
    crowd.basic_qos(prefetch_count=1)
    tags = ["automatic", *(f"instance-{uuid.uuid4()}" for _ in range(4100))]
    for tag in tags:
        crowd.basic_cancel(crowd.basic_consume(stream, lambda *_: None, consumer_tag=tag))
    put(cluster, stream, 0, "barrier")
    assert offsets(cluster, stream).keys() >= {"billing", "automatic", tags[-1]}
