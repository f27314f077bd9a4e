"""A shovel from a stream continues after its last confirmed record."""

import contextlib
import json
import pathlib
import select
import socket
import socketserver
import threading
import time

import pytest
from federation import Row, Site
from warren_cluster import Cluster, wait_until

FIRST = {"x-stream-offset": "first"}


def declare(source: Site, destination: Site) -> None:
    source.channel.queue_declare("log", durable=True, arguments={"x-queue-type": "stream"})
    destination.channel.queue_declare("copy", durable=True)


def append(site: Site, numbers: range) -> None:
    site.publish("", "log", *(b"%d" % number for number in numbers))


def expect(site: Site, numbers: range) -> None:
    assert [int(one.body) for one in site.receive("copy", len(numbers))] == list(numbers)


def await_saved(site: Site, offset: int) -> None:
    def is_saved() -> bool:
        [row] = site.api.get(site.path("definitions") + "?queue_ids=true")["parameters"]
        position = json.loads(row.get("warren_stream_position", "{}"))
        return (position.get("offset"), position.get("confirmed")) == (offset, True)

    wait_until(is_saved, what=f"the position {offset}")


def start(site: Site, **keys: object) -> Row:
    """Returns the shovel's status."""
    source = {} if "src_address" in keys else {"src_queue": "log"}
    site.set_shovel("s", dest_queue="copy", **source, **keys)
    return site.wait_for_shovel("paused" if keys.get("paused") else "running")


@pytest.mark.parametrize("broker", ["up", "rabbit_site"])
@pytest.mark.parametrize("protocol", ["amqp091", "amqp10"])
def test_a_pause_skips_and_repeats_nothing(request: pytest.FixtureRequest, remote: Site,
                                           broker: str, protocol: str) -> None:
    source: Site = request.getfixturevalue(broker)
    declare(source, remote)
    keys = {"src_uri": source.uri, "src_protocol": protocol}
    if protocol == "amqp10":
        keys["src_address"] = "/queues/log"
    start(remote, **keys)
    wait_until(lambda: source.api.get(source.path("consumers")), what="the consumer")
    append(source, range(5))
    expect(remote, range(5))
    await_saved(remote, 4)
    start(remote, paused=True, **keys)
    append(source, range(5, 10))
    start(remote, **keys)
    expect(remote, range(5, 10))


def test_a_pause_before_the_first_record_skips_nothing(remote: Site) -> None:
    declare(remote, remote)
    start(remote)
    start(remote, paused=True)
    append(remote, range(3))
    start(remote)
    expect(remote, range(3))


@pytest.mark.parametrize("broker", ["up", "rabbit_site"])
@pytest.mark.parametrize("keys", [{}, {"src_protocol": "amqp10", "src_address": "/queues/log"}])
def test_a_remote_stream_is_not_skipped_before_its_first_record(
        request: pytest.FixtureRequest, remote: Site, broker: str, keys: Row) -> None:
    source: Site = request.getfixturevalue(broker)
    declare(source, remote)
    start(remote, src_uri=source.uri, **keys)
    start(remote, paused=True)
    append(source, range(3))
    start(remote, src_uri=source.uri, **keys)
    expect(remote, range(3))


@pytest.mark.parametrize("broker", ["up", "rabbit_site"])
@pytest.mark.parametrize("keys", [{}, {"src_protocol": "amqp10", "src_address": "/queues/log"}])
def test_an_offset_in_the_first_message_does_not_delete_an_auto_delete_queue(
        request: pytest.FixtureRequest, remote: Site, broker: str, keys: Row) -> None:
    source: Site = request.getfixturevalue(broker)
    source.channel.queue_declare("log", durable=True)
    start(remote, src_uri=source.uri, **keys)
    start(remote, paused=True)
    source.channel.queue_delete("log")
    source.channel.queue_declare("log", durable=True, auto_delete=True)
    source.publish("", "log", b"0", b"1", b"2", headers={"x-stream-offset": 70})
    start(remote, src_uri=source.uri, reconnect_delay=0, **keys)
    expect(remote, range(3))
    append(source, range(3, 5))
    expect(remote, range(3, 5))


@pytest.mark.parametrize("keys", [{}, {"src_protocol": "amqp10", "src_address": "/queues/log"}])
def test_checking_a_position_does_not_delete_an_auto_delete_queue(up: Site, remote: Site,
                                                                  keys: Row) -> None:
    up.channel.queue_declare("log", durable=True)
    start(remote, src_uri=up.uri, **keys)
    up.publish("", "log", b"0", headers={"x-stream-offset": 70})
    expect(remote, range(1))
    await_saved(remote, 70)
    start(remote, paused=True)
    up.channel.queue_delete("log")
    up.channel.queue_declare("log", durable=True, auto_delete=True)
    append(up, range(1, 4))
    start(remote, src_uri=up.uri, reconnect_delay=0, **keys)
    expect(remote, range(1, 4))


def test_a_failed_attach_keeps_the_start_time(up: Site, remote: Site) -> None:
    has_failed = threading.Event()

    class Relay(socketserver.BaseRequestHandler):
        """Closes the first connection that asks for an offset."""

        def handle(self) -> None:
            with (contextlib.suppress(OSError),
                  socket.create_connection(("127.0.0.1", up.port)) as broker):
                other = {self.request: broker, broker: self.request}
                while ready := select.select(list(other), [], [], 60)[0]:
                    if not (data := ready[0].recv(65536)):
                        return
                    if b"stream-offset-spec" in data and not has_failed.is_set():
                        has_failed.set()
                        return
                    other[ready[0]].sendall(data)

    keys = {"src_protocol": "amqp10", "src_address": "/amq/queue/log"}
    declare(up, remote)
    start(remote, src_uri=up.uri, **keys)
    start(remote, paused=True)
    append(up, range(3))
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            uri = up.uri.replace(f":{up.port}/", f":{server.server_address[1]}/")
            start(remote, src_uri=uri, **keys)
            expect(remote, range(3))
        finally:
            server.shutdown()
    assert has_failed.is_set()


@pytest.mark.parametrize("count", [pytest.param(1, marks=pytest.mark.slow), 4])
def test_a_refused_first_attempt_does_not_skip_the_last_record(up: Site, remote: Site,
                                                               count: int) -> None:
    def permit_reading(pattern: str) -> None:
        up.api.do("PUT", up.path("permissions", "guest"),
                  {"configure": ".*", "write": ".*", "read": pattern})

    declare(up, remote)
    append(up, range(1))
    permit_reading("^$")
    time.sleep(1.1)  # the shovel saves its start in whole seconds
    remote.set_shovel("s", src_uri=up.uri, src_queue="log", dest_queue="copy", reconnect_delay=1,
                      src_consumer_args={"x-stream-offset": "last"})
    wait_until(lambda: "ACCESS_REFUSED" in str(remote.api.get(remote.path("shovels"))),
               what="the refusal")
    append(up, range(1, count))
    permit_reading(".*")
    expect(remote, range(count))


def test_an_edited_shovel_continues_after_a_restart(remote: Site) -> None:
    def consumers() -> list[str]:
        return [row["consumer_tag"] for row in remote.api.get(remote.path("consumers"))
                if row["prefetch_count"] == 7]

    declare(remote, remote)
    append(remote, range(3))
    start(remote, src_consumer_args=FIRST)
    expect(remote, range(3))
    await_saved(remote, 2)
    start(remote, src_consumer_args={"x-stream-offset": 1}, src_prefetch_count=7)
    expect(remote, range(1, 3))
    append(remote, range(3, 5))
    await_saved(remote, 4)
    before = wait_until(consumers, what="the consumer")
    remote.api.do("DELETE", remote.path("shovels/vhost", "s", "restart"))
    wait_until(lambda: consumers() not in ([], before), what="the restart")
    append(remote, range(5, 8))
    expect(remote, range(3, 8))


def test_another_node_continues_with_the_position_and_the_count(cluster: Cluster, down: Site,
                                                                remote: Site) -> None:
    declare(remote, remote)
    append(remote, range(3))
    row = start(down, src_uri=remote.uri, dest_uri=remote.uri, src_consumer_args=FIRST,
                src_delete_after=6)
    expect(remote, range(3))
    await_saved(down, 2)
    owner = cluster.number_of(row["node"])
    cluster.kill(owner)
    try:
        append(remote, range(3, 10))
        expect(remote, range(3, 6))
    finally:
        cluster.resume(owner)
    wait_until(lambda: not down.api.get(down.path("shovels")), what="the shovel to finish")
    assert remote.depth("copy") == 0


def test_refused_records_are_sent_again_after_a_restart(remote: Site) -> None:
    remote.set_policy("full", "^copy$", max_length=2, overflow="reject-publish")
    declare(remote, remote)
    append(remote, range(6))
    start(remote, src_consumer_args=FIRST)
    await_saved(remote, 1)
    start(remote, src_consumer_args=FIRST, paused=True)
    expect(remote, range(2))
    remote.set_policy("full", "^copy$", max_length=100)
    start(remote, src_consumer_args=FIRST, src_prefetch_count=1)
    expect(remote, range(2, 6))


@pytest.mark.parametrize("length", [2, 8])
def test_a_replaced_stream_is_read_from_its_start(remote: Site, length: int) -> None:
    declare(remote, remote)
    append(remote, range(5))
    start(remote, src_consumer_args=FIRST)
    expect(remote, range(5))
    await_saved(remote, 4)
    start(remote, paused=True)
    remote.channel.queue_delete("log")
    declare(remote, remote)
    append(remote, range(100, 100 + length))
    start(remote, src_consumer_args=FIRST)
    expect(remote, range(100, 100 + length))


def test_a_new_shovel_of_the_same_name_starts_as_configured(remote: Site) -> None:
    declare(remote, remote)
    append(remote, range(3))
    for _ in range(2):
        start(remote, src_consumer_args=FIRST)
        expect(remote, range(3))
        await_saved(remote, 2)
        remote.api.do("DELETE", remote.path("parameters/shovel", "s"))


@pytest.mark.parametrize("keys", [{}, {"src_protocol": "amqp10", "src_address": "/queues/log"}])
def test_a_queue_whose_messages_have_offsets_is_no_stream(rabbit_site: Site, remote: Site,
                                                          keys: Row) -> None:
    rabbit_site.channel.queue_declare("log", durable=True)
    rabbit_site.publish("", "log", b"0", headers={"x-stream-offset": 70})
    start(remote, src_uri=rabbit_site.uri, **keys)
    expect(remote, range(1))
    await_saved(remote, 70)
    start(remote, paused=True)
    append(rabbit_site, range(1, 3))
    start(remote, src_uri=rabbit_site.uri, **keys)
    expect(remote, range(1, 3))


def test_a_backup_has_the_position(other_cluster: Cluster, remote: Site,
                                   tmp_path: pathlib.Path) -> None:
    declare(remote, remote)
    append(remote, range(3))
    start(remote, src_consumer_args=FIRST)
    await_saved(remote, 2)
    assert "warren_stream_position" not in json.dumps(remote.api.get("definitions"))
    other_cluster.ctl(1, "backup", str(tmp_path))
    remote.delete()
    other_cluster.ctl(1, "restore", str(tmp_path), "--vhost", remote.vhost)
    append(remote, range(3, 6))
    other_cluster.ctl(1, "resume_shovel", "-p", remote.vhost, "s")
    expect(remote, range(6))


def test_a_static_shovel_continues_after_its_nodes_restart(
        remote: Site, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    declare(remote, remote)
    config = tmp_path / "advanced.config"
    config.write_text("""[{rabbitmq_shovel, [{shovels, [{s, [
        {source, [{uris, ["URI"]}, {queue, <<"log">>}]},
        {destination, [{uris, ["URI"]}, {publish_fields, [{routing_key, <<"copy">>}]}]}]}]}]}].
        """.replace("URI", remote.uri))
    monkeypatch.setenv("RABBITMQ_ADVANCED_CONFIG_FILE", str(config))
    with Cluster(nodes=1) as owner:
        wait_until(lambda: remote.api.get(remote.path("consumers")), what="the consumer")
        append(remote, range(3))
        wait_until(lambda: [row.get("src_stream_offset")
                            for row in owner.http(1, "/api/shovels")] == [2], what="the position")
        owner.stop()
        append(remote, range(3, 6))
        owner.start()
        expect(remote, range(6))
