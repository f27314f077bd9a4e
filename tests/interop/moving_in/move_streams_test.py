"""`warrenctl move_from` with streams that RabbitMQ's stream clients use."""

import contextlib
import dataclasses
import re
import signal
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from house import NEW_TIMES, TURN, Mover, Place, check_degraded
from kafka_client import ERROR, NEVER, THROTTLE, KafkaClient, by_topic, one_partition, succeeded
from kafka_peer import INT32, INT64, Api, Record
from move_source_test import fill, proxy
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ
from stream_peer import Chunk, Code, StreamPeer, Timestamp, message, sub_entry
from warren_cluster import wait_until

PORT = module_ports()
KAFKA_PORT, UNUSED_PORT = PORT + 8, PORT + 9


@dataclasses.dataclass
class StreamPlace(Place):
    stream_port: int

    @contextlib.contextmanager
    def peer(self) -> Iterator[StreamPeer]:
        with StreamPeer(("127.0.0.1", self.stream_port)) as peer:
            yield peer.log_in(vhost=self.vhost)
            peer.close()

    def publish(self, *bodies: bytes, writer: str = "", first_id: int = 1, **more: Any) -> None:
        with self.peer() as peer:
            assert peer.declare_publisher("s", writer) == Code.OK
            peer.publish(bodies, first_id, **more)

    def store(self, name: str, offset: int) -> None:
        with self.peer() as peer:
            peer.store_offset("s", name, offset)
            wait_until(lambda: peer.query_offset("s", name) == offset, what="the stored offset")

    def chunks(self, last: bytes, start: Any = "first", **properties: Any) -> list[Chunk]:
        """The chunks of the stream "s", up to the one that ends with the body `last`."""
        with self.peer() as peer:
            assert peer.subscribe("s", start, 10_000, properties) == Code.OK
            found = [peer.chunk()]
            while found[-1].bodies[-1] != last:
                found.append(peer.chunk())
            return found

    def records(self, last: bytes, start: Any = "first") -> dict[int, bytes]:
        return {offset: body for chunk in self.chunks(last, start)
                for offset, body in zip(chunk.offsets, chunk.bodies, strict=True)}

    def resumed(self, name: str, last: bytes) -> list[bytes]:
        """The bodies that a consumer gets behind its stored offset."""
        stored = self.tracking()["offsets"][name]
        return [body for offset, body in self.records(last).items() if offset > stored]

    def tracking(self) -> Any:
        return self.api.get(f"stream/{self.vhost}/s/tracking")


Places = tuple[StreamPlace, StreamPlace]


def start_node(port: int, more: dict[str, str] | None = None) -> Node:
    return Node(port, settings={"stream.enabled": "true", **(more or {}),
                                "stream.listeners.tcp.default": f"127.0.0.1:{port + 3}"})


@pytest.fixture(scope="module")
def node(rabbit: RabbitMQ) -> Iterator[Node]:
    rabbit.switch_plugin("rabbitmq_stream_management", True)
    try:
        with start_node(PORT) as one:
            yield one.wait()
    finally:
        rabbit.switch_plugin("rabbitmq_stream_management", False)


@pytest.fixture
def places(rabbit: RabbitMQ, node: Node, request: pytest.FixtureRequest) -> Iterator[Places]:
    """RabbitMQ's has the empty stream "s"."""
    vhost = re.sub(r"\W", "", request.node.name)[-24:]
    old = StreamPlace(rabbit.port, rabbit.port + 10000, vhost, rabbit.port + 4).make()
    with old.peer() as peer:
        assert peer.create("s") == Code.OK
    yield old, StreamPlace(node.port, node.port + 1, vhost, node.port + 3)
    old.api.do("DELETE", f"vhosts/{vhost}")


def move(source: Place, destination: Place, status: int = 0, *options: str, http: str = "") -> str:
    with Mover(source, destination, "--no-wait", *options, http=http) as mover:
        assert mover.end() == status, mover.output
    check_degraded(mover.output, NEW_TIMES)
    return mover.output


def publish_packed(place: StreamPlace, *bodies: bytes, compressed: bool) -> None:
    with place.peer() as peer:
        assert peer.declare_publisher("s") == Code.OK
        peer.send_entries([(1, sub_entry(list(map(message, bodies)), compressed))])
        assert peer.outcomes(1) == [(1, Code.OK)]


def fill_with_everything(place: StreamPlace) -> None:
    place.publish(b"a", b"b", writer="shop", first_id=2**63 + 5)
    place.store("billing", 0)
    publish_packed(place, b"c", b"d", compressed=True)
    publish_packed(place, b"e", b"f", compressed=False)
    place.publish(b"red", filters=["red"])
    with place.channel() as channel:
        channel.confirm_delivery()
        channel.queue_bind("s", "amq.topic", "#")
        channel.basic_publish("amq.topic", "a.key", bytes(range(256)) * 9000,
                              pika.BasicProperties(headers={"h": 1}, message_id="m"))
    place.publish(b"end")
    place.store("audit", 4)


def as_stored(chunks: list[Chunk]) -> list[tuple[int, int, bytes]]:
    return [(chunk.first_offset, chunk.timestamp, chunk.data) for chunk in chunks]


def test_a_stream_arrives_as_it_is_with_its_tracking(places: Places) -> None:
    old, new = places
    fill_with_everything(old)
    with old.peer() as peer:
        assert peer.create_super_stream("p", ["p-z", "p-a", "p-m"], ["z", "a", "m"]) == Code.OK
    for count in (9, 0):
        said = move(old, new)
        assert "Warning" not in said and f"Done: {count} messages" in said
    chunks = old.chunks(b"end")
    assert [chunk.first_offset for chunk in chunks] == [0, 3, 5, 7, 8, 9]
    assert as_stored(new.chunks(b"end")) == as_stored(chunks) and new.count("s") == 9
    assert new.tracking() == {"offsets": {"billing": 0, "audit": 4}, "writers": {"shop": 2**63 + 6}}
    assert new.chunks(b"end", Timestamp(chunks[2].timestamp))[0].first_offset == 5
    assert [chunk.bodies for chunk in new.chunks(b"red", **{"filter.0": "red"})] == [[b"red"]]
    expected, got = (place.read("s", b"end", True)[-2] for place in (old, new))
    assert (got.method.exchange, got.method.routing_key, vars(got.properties), got.body) == (
        "amq.topic", "a.key", vars(expected.properties), expected.body)
    with new.channel() as channel:
        channel.basic_qos(prefetch_count=10)
        arguments = {"x-stream-offset": "first", "x-stream-filter": "red"}
        assert next(channel.consume("s", arguments=arguments, inactivity_timeout=60))[2] == b"red"
    new.publish(b"duplicate", b"next", writer="shop", first_id=2**63 + 6)
    assert new.records(b"next", 9) == {9: b"end", 11: b"next"}
    with new.peer() as peer:
        assert peer.partitions("p") == ["p-z", "p-a", "p-m"]


def test_the_way_back_translates_offsets_and_keeps_sequences(places: Places) -> None:
    old, new = places
    old.publish(b"a", b"b", writer="shop")
    old.store("early", 0)
    old.store("late", 1)
    move(old, new)
    old.store("stayed", 0)  # this takes the offset of Warren's next record
    new.publish(b"c", b"d", writer="shop", first_id=3)
    new.publish(b"red", writer="other", first_id=70, filters=["red"])
    publish_packed(new, b"e", b"f", compressed=True)
    large = b"x" * 1_500_000
    with new.channel() as channel:
        channel.confirm_delivery()
        channel.basic_publish("", "s", large, pika.BasicProperties(headers={"h": 1}))
    new.publish(b"end")
    new.store("late", 5)
    new.store("early", 1)
    for count in (7, 0):
        assert f"Done: {count} messages" in move(new, old, 0, "--allow-degraded")
    rest = [b"red", b"e", b"f", large, b"end"]
    assert list(old.records(b"end").values()) == [b"a", b"b", b"c", b"d", *rest]
    assert old.tracking()["offsets"]["late"] == 6
    assert old.resumed("late", b"end") == rest
    assert old.resumed("early", b"end") == [b"c", b"d", *rest]
    assert old.tracking()["writers"].items() >= {"shop": 4, "other": 70}.items()
    with old.peer() as peer:
        assert peer.subscribe("s", properties={"filter.0": "red"}) == Code.OK
        assert b"red" in peer.chunk().bodies
    assert old.read("s", b"end", True)[-2].properties.headers["h"] == 1


def test_a_killed_copy_resumes_without_doubles_in_both_directions(places: Places) -> None:
    old, new = places
    bodies: list[bytes] = []
    for source, destination in ((old, new), (new, old)):
        with source.peer() as peer:
            assert peer.declare_publisher("s", "shop") == Code.OK
            for _ in range(60):
                bodies += [b"%d" % len(bodies)]
                peer.publish(bodies[-1:], len(bodies))
        source.store("reader", len(bodies) - 10)
        with Mover(source, destination, "--window", "1") as mover:
            mover.says("Moving the messages")
            destination.chunks(bodies[-60])
            mover.process.send_signal(signal.SIGKILL)
        move(source, destination, 0, *(["--allow-degraded"] if destination is places[0] else []))
        assert list(destination.records(bodies[-1]).values()) == bodies
        assert destination.resumed("reader", bodies[-1]) == source.resumed("reader", bodies[-1])
        assert destination.tracking()["writers"]["shop"] == len(bodies)


def test_a_source_in_use_is_followed_until_both_brokers_are_written(places: Places) -> None:
    old, new = places
    with old.channel() as client, Mover(old, new, "--grace", "0") as mover:
        mover.says(TURN)
        old.publish(b"a", writer="shop")
        old.store("reader", 0)
        old.store("other", 0)
        wait_until(lambda: new.tracking() == old.tracking(), what="the tracking")
        assert "Warning" not in mover.output
        new.publish(b"own")
        old.publish(b"late", b"end", writer="shop", first_id=2)
        old.store("reader", 3)
        client.connection.close()
        assert mover.end() == 65, mover.output
    assert "records from offset 3 on have other offsets" in mover.output
    assert list(new.records(b"end").values()) == [b"a", b"own", b"late", b"end"]
    assert new.resumed("reader", b"end") == [b"own", b"late", b"end"]
    assert new.tracking()["writers"] == {"shop": 3}


def test_a_stream_with_other_records_is_named_beforehand(places: Places) -> None:
    old, new = places
    old.publish(b"a", b"b", b"end")
    old.store("reader", 0)
    fill(new.make(), "s", 4, {"x-queue-type": "stream"})
    said = move(old, new, 65)
    assert said.index("has other records at the destination") < said.index("Moving the messages")
    assert new.resumed("reader", b"end") == [b"b", b"end"]


def test_offsets_are_kept_without_the_stream_protocol_and_the_rest_is_named(places: Places) -> None:
    old, new = places
    old.publish(b"a")
    publish_packed(old, b"b", b"c", compressed=True)
    old.publish(b"end")
    with proxy(old, query="disable_stats=true") as port:
        said = move(old, new, 65, "--stream-port", str(UNUSED_PORT), http=f"http://127.0.0.1:{port}")
    plan, _, result = said.partition("Moving the messages")
    assert "neither their times nor compressed" in plan and "rabbitmq_stream_management" in plan
    assert "did not deliver 2 or more" in result
    assert new.records(b"end") == {0: b"a", 3: b"end"}
    assert "may have missed compressed batches" in move(old, new, 65)


def test_a_warren_keeps_everything_of_another(places: Places) -> None:
    _, old = places
    with old.make().peer() as peer:
        assert peer.create("s") == Code.OK
    fill_with_everything(old)
    old.publish(b"duplicate", b"last", writer="shop", first_id=2**63 + 6, filters=["x", "blue"])
    offsets = f"queues/{old.vhost}/s/offsets"
    old.api.do("PUT", offsets, {"consumer": "tag", "offset": 3})
    with start_node(PORT + 4) as other:
        new = StreamPlace(other.wait().port, other.port + 1, old.vhost, other.port + 3)
        assert "Warning" not in move(old, new)
        assert new.records(b"last") == old.records(b"last")
        assert as_stored(new.chunks(b"red")) == as_stored(old.chunks(b"red"))
        assert (new.tracking(), new.api.get(offsets)) == (old.tracking(), old.api.get(offsets))
        assert [one.bodies for one in new.chunks(b"last", **{"filter.0": "blue"})] == [[b"last"]]
        new.publish(b"more")
        assert "Done: 1 message has" in move(new, old)
        assert old.records(b"more") == new.records(b"more")


def fill_with_record_batches(place: StreamPlace) -> None:
    """The stream starts within its first batch."""
    with place.make().peer() as peer:
        assert peer.create("s") == Code.OK
    delete_records = Api(21, NEVER, [by_topic(("offset", INT64)), ("timeout", INT32, "0+", 60_000)],
                         [THROTTLE, by_topic(("start", INT64), ERROR)])
    with KafkaClient(("127.0.0.1", KAFKA_PORT)) as client:
        client.log_in(f"{place.vhost}:guest")
        client.produce("s", 0, [b"deleted", Record(b"a", b"key"), b"b"], attributes=1)
        client.produce("s", 0, [b"end"])
        succeeded(client.call(delete_records, 0, topics=one_partition("s", 0, offset=1))
                  .topics[0].partitions[0])


def test_record_batches_leave_without_their_deleted_records(places: Places) -> None:
    rabbit, warren = places
    kafka = {"kafka.enabled": "true", "kafka.listeners.tcp.default": f"127.0.0.1:{KAFKA_PORT}"}
    with start_node(PORT + 4, kafka) as other:
        old = StreamPlace(other.wait().port, other.port + 1, warren.vhost, other.port + 3)
        fill_with_record_batches(old)
        for count in (3, 0):
            assert f"Done: {count} messages" in move(old, rabbit, 0, "--allow-degraded")
        copies = rabbit.read("s", b"end", True)
        assert [one.body for one in copies] == [b"a", b"b", b"end"]
        assert copies[0].properties.headers["x-message-key"] == "key"
        assert "Done: 3 messages" in move(old, warren)
        assert warren.records(b"end") == {1: b"a", 2: b"b", 3: b"end"}
        assert as_stored(warren.chunks(b"end")) == as_stored(old.chunks(b"end"))


def test_a_topic_keeps_its_settings_and_its_records_with_old_timestamps(places: Places) -> None:
    _, warren = places
    kafka = {"kafka.enabled": "true", "kafka.listeners.tcp.default": f"127.0.0.1:{KAFKA_PORT}"}
    with start_node(PORT + 4, kafka) as other:
        old = StreamPlace(other.wait().port, other.port + 1, warren.vhost, other.port + 3).make()
        with KafkaClient(("127.0.0.1", KAFKA_PORT)) as client:
            client.log_in(f"{old.vhost}:guest")
            client.create_topic("t", 1, {"retention.ms": "3600000"})
            for body in (b"first", b"last"):
                client.produce("t", 0, [Record(body, timestamp=1)])
        assert "groups that consume topics are not migrated" in move(old, warren)
    [topic] = warren.api.get(f"definitions/{warren.vhost}")["warren_topics"]
    assert topic["settings"] == {"retention.ms": "3600000"}
    assert warren.api.get(f"warren/backup/streams/{warren.vhost}/t-0/bounds")["first"] == 0


def test_the_rows_of_a_stream_are_refused_to_a_malformed_request(places: Places) -> None:
    _, new = places
    fill(new.make(), "q", 0)
    fill(new, "s", 0, {"x-queue-type": "stream"})
    for path, status in (("q/rows?from=0", 404), ("none/bounds", 404), ("s/rows?from=-1", 400),
                         ("s/rows", 400), (f"s/rows?from={2**64 - 1}", 200)):
        assert new.api.ask("GET", f"warren/backup/streams/{new.vhost}/{path}").status == status
    assert new.api.ask("POST", "warren/backup/restore?id=1&copy=elsewhere").status == 400
