"""`warrenctl move_from` into a broker that has definitions and clients of its own."""

import dataclasses
import pathlib
import re
from collections.abc import Iterator

import pytest
from house import TURN, Mover, Place
from one_node import Node
from port_blocks import module_ports
from warren_cluster import wait_until

PORT = module_ports()
EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
Places = tuple[Place, Place]


@pytest.fixture(scope="module")
def nodes() -> Iterator[list[Node]]:
    """Each is a cluster, and all have the same name."""
    with Node(PORT) as first, Node(PORT + 3) as second, Node(PORT + 6) as third:
        yield [node.wait() for node in (first, second, third)]


@pytest.fixture
def places(nodes: list[Node], request: pytest.FixtureRequest) -> Places:
    vhost = re.sub(r"\W", "", request.node.name)[-24:]
    old, new = (Place(node.port, node.port + 1, vhost) for node in nodes[:2])
    return old.make(), new


def fill(place: Place, queue: str, count: int, arguments: dict[str, object] | None = None) -> None:
    with place.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare(queue, durable=True, arguments=arguments)
        for _ in range(count):
            channel.basic_publish("", queue, b"m")


def move(source: Place, destination: Place, status: int = 0) -> str:
    with Mover(source, destination, "--no-wait") as mover:
        assert mover.end() == status, mover.output
    return mover.output


def limit(place: Place, length: int) -> None:
    place.api.do("PUT", f"policies/{place.vhost}/most",
                 {"pattern": "^q$", "definition": {"max-length": length}})


def test_what_is_new_follows_and_nothing_is_undone(places: Places) -> None:
    old, new = places
    limit(old, 2)
    for queue in ("q", "deleted"):
        fill(old, queue, 0)
    with old.channel() as client, Mover(old, new, "--grace", "0") as mover:
        client.queue_declare("worker", auto_delete=True)
        client.basic_consume("worker", print)
        mover.says(TURN)
        limit(new, 1000)
        fill(new, "q", 50)
        new.api.do("DELETE", f"queues/{new.vhost}/deleted")
        fill(old, "late", 1)
        wait_until(lambda: old.count("late") == 0, what="the late queue")
        old.api.do("PUT", "users/late", {"password": "p", "tags": ""})
        old.api.do("PUT", f"permissions/{old.vhost}/late", EVERYTHING)
        client.queue_bind("late", "amq.direct", "key")
        wait_until(lambda: new.api.get(f"bindings/{new.vhost}/e/amq.direct/q/late"), what="it")
        fill(new, "strict", 0, {"x-max-length": 5})
        fill(old, "strict", 20)
        client.connection.close()
        assert mover.end() == 65 and old.count("strict") == 20, mover.output
    assert {row["name"]: row["messages"] for row in new.api.get(f"queues/{new.vhost}")} == {
        "q": 50, "late": 1, "worker": 0, "strict": 0}
    assert new.api.get(f"permissions/{new.vhost}/late")["write"] == ".*"
    assert "auto-delete queue 'worker'" in mover.output


def test_a_later_run_overwrites_nothing(places: Places) -> None:
    old, new = places
    limit(old, 2)
    fill(old, "q", 0)
    old.api.do("PUT", "users/app", {"password": "first", "tags": ""})
    old.api.do("PUT", f"permissions/{old.vhost}/app", EVERYTHING)
    move(old, new)
    new.api.do("DELETE", f"policies/{new.vhost}/most")
    new.api.do("PUT", "users/app", {"password": "rotated", "tags": ""})
    rotated = new.api.get("users/app")
    fill(new, "q", 50)
    fill(old, "q", 1)
    assert "policy 'most'" in move(old, new, 65)
    assert (new.count("q"), new.api.get("users/app")) == (51, rotated)

    other_old, other_new = (dataclasses.replace(place, vhost="another") for place in places)
    other_old.make().api.do("PUT", "permissions/another/app", EVERYTHING)
    fill(other_old, "q", 3)
    assert "Copying the definitions" in move(other_old, other_new)
    assert other_new.count("q") == 3 and new.api.get("permissions/another/app")
    assert new.api.get("users/app") == rotated

    new.api.do("DELETE", f"vhosts/{new.vhost}")
    move(old, new)
    assert new.api.get(f"policies/{new.vhost}/most")


def test_streams_of_two_clusters_of_one_name_both_move(places: Places, nodes: list[Node]) -> None:
    old, new = places
    namesake = Place(nodes[2].port, nodes[2].port + 1, old.vhost).make()
    for source, count, status in ((old, 20, 0), (namesake, 5, 65)):
        fill(source, "s", count, {"x-queue-type": "stream"})
        assert ("have other offsets" in move(source, new, status)) == (status != 0)
    assert new.count("s") == 25


def test_messages_stay_where_the_destination_would_lose_them(places: Places) -> None:
    old, new = places
    fill(old, "q", 20)
    fill(new.make(), "q", 0, {"x-max-length": 5})
    with old.channel() as channel:
        channel.queue_declare("", durable=True)
    said = move(old, new, 65)
    assert "because of its max-length" in said and "has a server-generated name" in said
    assert (old.count("q"), new.count("q")) == (20, 0)


def test_an_operator_policy_of_the_destination_drops_nothing(places: Places) -> None:
    old, new = places
    for queue in ("q", "free"):
        fill(old, queue, 20)
    new.make().api.do("PUT", f"operator-policies/{new.vhost}/cap",
                      {"pattern": "^q$", "definition": {"max-length": 5}})
    assert "because of its max-length" in move(old, new, 65)
    assert (old.count("q"), new.count("q"), new.count("free")) == (20, 0, 20)


def test_the_sources_limit_of_queues_replaces_a_lower_one(places: Places) -> None:
    old, new = places
    for queue in "abc":
        fill(old, queue, 1)
    for place, most in ((old, 3), (new.make(), 1)):
        place.api.do("PUT", f"vhost-limits/{place.vhost}/max-queues", {"value": most})
    move(old, new)
    assert [new.count(queue) for queue in "abc"] == [1, 1, 1]
    assert new.api.get(f"vhost-limits/{new.vhost}")[0]["value"] == {"max-queues": 3}


def test_a_right_that_the_source_takes_back_is_named(places: Places) -> None:
    old, new = places
    old.api.do("PUT", "users/former", {"password": "p", "tags": ""})
    old.api.do("PUT", f"permissions/{old.vhost}/former", EVERYTHING)
    with old.channel() as client, Mover(old, new, "--grace", "0") as mover:
        mover.says(TURN)
        old.api.do("DELETE", "users/former")
        client.connection.close()
        assert mover.end() == 65 and "'former' was deleted at the source" in mover.output


def test_a_move_makes_do_with_few_connections(places: Places) -> None:
    old, new = places
    for queue in "abcd":
        fill(old, queue, 10)
    old.api.do("PUT", f"vhost-limits/{old.vhost}/max-connections", {"value": 2})
    move(old, new)
    assert [row["messages"] for row in new.api.get(f"queues/{new.vhost}")] == [10] * 4


def test_a_limit_that_only_the_source_has_raised_keeps_its_messages_there(places: Places) -> None:
    old, new = places
    limit(old, 2)
    fill(old, "q", 0)
    with old.channel() as channel:
        channel.queue_bind(channel.queue_declare("").method.queue, "amq.direct")
    move(old, new)
    move(old, new)
    limit(old, 1000)
    fill(old, "q", 50)
    assert "because of its max-length" in move(old, new, 65) and old.count("q") == 50


def test_a_later_run_does_not_wait_for_a_full_queue(places: Places) -> None:
    old, new = places
    for status in (0, 65):
        fill(old, "q", 5, {"x-max-length": 5, "x-overflow": "reject-publish"})
        said = move(old, new, status)
    assert "5 messages did not move" in said and (old.count("q"), new.count("q")) == (5, 5)


def test_a_full_queue_gets_nothing_that_it_would_dead_letter(places: Places) -> None:
    old, new = places
    fill(old, "dead", 0)
    arguments = {"x-max-length": 5, "x-overflow": "reject-publish-dlx",
                 "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
    fill(old, "q", 5, arguments)
    move(old, new)
    fill(old, "q", 5, arguments)
    assert "is full at the destination" in move(old, new, 65)
    assert (old.count("q"), new.count("q"), new.count("dead")) == (5, 5, 0)


def publish(place: Place, queue: str, *bodies: bytes) -> None:
    with place.channel() as channel:
        channel.confirm_delivery()
        for body in bodies:
            channel.basic_publish("", queue, body)


def test_a_late_backlog_displaces_nothing_without_consent(places: Places) -> None:
    old, new = places
    for queue in ("x-max-length", "x-max-length-bytes"):
        fill(old, queue, 4, {queue: 5})
        fill(new.make(), queue, 3, {queue: 5})
    with Mover(old, new, "--grace", "0") as mover:
        assert mover.end() == 65 and "would drop others" in mover.output, mover.output
    assert [place.count("x-max-length") for place in places] == [2, 5]
    assert [place.count("x-max-length-bytes") for place in places] == [4, 3]
    with Mover(old, new, "--no-wait", "--allow-degraded") as mover:
        mover.succeeds()
    assert old.count("x-max-length") == old.count("x-max-length-bytes") == 0


def refuse_one_of_two(places: Places, queue: str) -> None:
    """A message of the average size would fit at the destination, but the first one does not."""
    for place, bodies in zip(places, ([bytes(15), b"m"], [bytes(90)]), strict=True):
        fill(place, queue, 0, {"x-max-length-bytes": 100, "x-queue-type": "classic",
                               "x-overflow": "reject-publish"})
        publish(place, queue, *bodies)


def test_a_failed_save_holds_up_no_other_queue(places: Places, tmp_path: pathlib.Path) -> None:
    old, folder = places[0], tmp_path / "saved"
    fill(old, "q", 0, {"x-queue-type": "quorum", "x-delivery-limit": 0})
    fill(old, "other", 0)
    with Node(PORT + 9, settings={"max_message_size": 2000}) as node:
        new = Place(node.wait().port, node.port + 1, old.vhost)
        with old.channel(), Mover(old, new, "--save-to", str(folder)) as mover:
            mover.says(TURN)
            folder.write_text("not a folder")
            publish(old, "q", bytes(3000))
            mover.says("cannot be saved")
            fill(old, "other", 1)
            wait_until(lambda: new.count("other") == 1, what="the other queue's message")
            mover.process.terminate()
            folder.unlink()
            assert mover.end() == 65 and "1 message is saved" in mover.output, mover.output


@pytest.mark.slow
def test_more_queues_are_refused_than_can_wait(places: Places) -> None:
    old, new = places
    queues = [f"q{number}" for number in range(270)]
    move(old, new)
    for queue in queues:
        refuse_one_of_two(places, queue)
    with Mover(old, new, "--grace", "0") as mover:
        wait_until(lambda: mover.output.count("They are retried") == len(queues), 600, interval=1)
        with new.channel() as channel:
            for queue in queues:
                assert channel.basic_get(queue, auto_ack=True)[2] == bytes(90)
        mover.succeeds(600)
    assert {(old.count(queue), new.count(queue)) for queue in queues} == {(0, 2)}


def test_what_is_taken_behind_a_refused_message_leaves_the_source(places: Places) -> None:
    old, new = places
    fill(old, "q", 0, {"x-queue-type": "classic", "x-max-length-bytes": 100,
                       "x-overflow": "reject-publish"})
    for bodies, status in (([bytes(90)], 0), ([bytes(15), b"m", b"m", b"m"], 65)):
        with old.channel() as channel:
            channel.confirm_delivery()
            for body in bodies:
                channel.basic_publish("", "q", body)
        move(old, new, status)
    assert 2 <= new.count("q") <= 4 and old.count("q") + new.count("q") == 5


def test_a_deleted_user_does_not_come_back_with_another_vhost(places: Places) -> None:
    old, new = places
    old.api.do("PUT", "users/gone", {"password": "p", "tags": "administrator"})
    everything = dataclasses.replace(old, vhost="")
    for vhost in old.api.get("vhosts"):
        old.api.do("PUT", f"permissions/{vhost['name'].replace('/', '%2F')}/guest", EVERYTHING)
    with Node(PORT + 9) as node:
        new = Place(node.wait().port, node.port + 1, "")
        with Mover(everything, new, "--no-wait") as mover:
            mover.says(TURN[1:])
            mover.end()
        new.api.do("DELETE", "users/gone")
        dataclasses.replace(old, vhost="newer").make()
        assert "user 'gone'" in move(everything, new, 65)
        assert new.api.get("vhosts/newer") and new.api.ask("GET", "users/gone").status == 404
