"""Backs up a busy cluster of three while a node dies, and restores it into a cluster of one.
"""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import threading
import time
import urllib.request
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from management import Management
from port_blocks import module_ports
from queue_helpers import drain
from warren_cluster import CTL, HTTP_OFFSET, Cluster, wait_until

SOURCE_PORT, TARGET_PORT, METRICS_PORT = (module_ports() + step for step in (0, 4, 6))
SOURCE_API, TARGET_API = (Management(port + HTTP_OFFSET) for port in (SOURCE_PORT, TARGET_PORT))
BULK = [random.Random(number).randbytes(500_000) for number in range(100)]
LARGE = random.Random(0).randbytes(9_500_000)  # its parts need several requests
CIRCLING = {b"%d" % number for number in range(300)}
DAY_MS = 86_400_000
STREAM = {"x-queue-type": "stream"}
TRACKED = {"x-stream-offset": "first", "x-stream-automatic-offset-tracking": True}
Path = pathlib.Path


@contextlib.contextmanager
def channel_of(cluster: Cluster) -> Iterator[Any]:
    # pika sends no heartbeats while a test waits for a backup.
    with cluster.connect(1, heartbeat=0) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


def declare(channel: Any, queue: str, arguments: dict[str, Any] | None = None) -> None:
    channel.queue_declare(queue, durable=True, arguments=arguments)


def publish(channel: Any, queue: str, body: bytes, **properties: Any) -> None:
    channel.basic_publish("", queue, body, pika.BasicProperties(**properties))


def dies_into(queue: str, ttl_ms: int) -> dict[str, Any]:
    return {"x-message-ttl": ttl_ms, "x-dead-letter-exchange": "",
            "x-dead-letter-routing-key": queue}


def browse(api: Management, queue: str) -> list[tuple[int, str]]:
    rows = api.get(f"queues/%2F/{queue}/messages?count=100")["messages"]
    return [(row["position"], row["payload"]) for row in rows]


def command(cluster: Cluster, *arguments: object) -> list[str]:
    return [str(CTL), "--node", cluster.http_address(1), *map(str, arguments)]


def ctl(cluster: Cluster, *arguments: object) -> Any:
    return json.loads(cluster.ctl(1, "--formatter", "json", *map(str, arguments)))


def refusal(cluster: Cluster, *arguments: object) -> str:
    done = subprocess.run(command(cluster, *arguments), capture_output=True, text=True, timeout=60)
    assert done.returncode in (64, 65), done
    return done.stderr


def fill_queues(channel: Any) -> None:
    """The channel keeps two messages unacknowledged."""
    declare(channel, "bulk")
    for body in [*BULK, LARGE, b""]:
        publish(channel, "bulk", body)
    declare(channel, "ranked", {"x-max-priority": 5})
    for priority in (1, 5, 3):
        publish(channel, "ranked", b"%d" % priority, priority=priority)
    publish(channel, "ranked", b"tomorrow", headers={"x-delay": DAY_MS})
    publish(channel, "ranked", b"never", headers={"x-delay": 1 << 50})
    publish(channel, "ranked", b"prepared", headers={"x-prepare-id": "a"})
    declare(channel, "counted", {"x-queue-type": "quorum"})
    publish(channel, "counted", b"twice", message_id="m")
    for _ in range(2):
        channel.basic_reject(wait_until(lambda: channel.basic_get("counted")[0]).delivery_tag)
    wait_until(lambda: channel.basic_get("counted")[0])
    declare(channel, "full", {"x-max-length": 1, "x-overflow": "reject-publish"})
    publish(channel, "full", b"held")
    assert channel.basic_get("full")[0]
    publish(channel, "full", b"ready")
    declare(channel, "parked", dies_into("not-yet", 1) | {
        "x-queue-type": "quorum", "x-dead-letter-strategy": "at-least-once",
        "x-overflow": "reject-publish"})
    publish(channel, "parked", b"parked")
    channel.queue_declare("transient")
    publish(channel, "transient", b"transient")


def fill_streams(channel: Any) -> None:
    declare(channel, "trimmed", STREAM | {"x-max-length-bytes": 10})
    declare(channel, "compacted", STREAM | {"x-compaction-key": "key"})
    channel.queue_bind("compacted", "amq.fanout")
    for number in range(20):
        publish(channel, "trimmed", b"%02d" % number)
        publish(channel, "compacted", b"%d" % number, headers={"key": min(number, 2)})
    SOURCE_API.do("PUT", "queues/%2F/trimmed/offsets", {"consumer": "billing", "offset": 17})
    channel.exchange_declare("news", "x-recent-history", durable=True)
    channel.basic_publish("news", "", b"history")


def start_circle(channel: Any) -> None:
    """Messages go round six queues for ever, by dead-lettering and shovels in turn."""
    for number in reversed(range(3)):
        declare(channel, f"dead-{number}")
        declare(channel, f"dying-{number}", dies_into(f"dead-{number}", 5))
    for number in range(3):
        SOURCE_API.do("PUT", f"parameters/shovel/%2F/circle-{number}", {"value": {
            "src-uri": "amqp://", "src-queue": f"dead-{number}", "src-prefetch-count": 50,
            "dest-uri": "amqp://", "dest-queue": f"dying-{(number + 1) % 3}"}})
    for body in CIRCLING:
        publish(channel, "dying-0", body)
    wait_until(lambda: all(row["state"] == "running" for row in SOURCE_API.get("shovels")))


def churn(cluster: Cluster, stop: threading.Event) -> None:
    with channel_of(cluster) as channel:
        for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            declare(channel, f"churn-{number}")
            for _ in range(5):
                publish(channel, f"churn-{number}", b"churn")
            channel.queue_purge(f"churn-{max(number - 1, 0)}")
            channel.queue_delete(f"churn-{number - 2}")


def interrupt_a_backup(cluster: Cluster, folder: Path) -> None:
    # A file is closed after 5 s. With the default share, a busy machine writes only small ones.
    with subprocess.Popen(command(cluster, "backup", "--share=50", folder)) as backup:
        wait_until(lambda: any(file.stat().st_size > 10 << 20 for file in folder.rglob("*.data")),
                   interval=0.005, what="the first large data file")
        backup.kill()


def kill_a_node_during_a_backup(cluster: Cluster, folder: Path) -> None:
    victim = cluster.status()[max(cluster.leader_of("bulk"), 2) - 1]["pid"]
    with subprocess.Popen(command(cluster, "backup", "--share=50", folder),
                          stdout=subprocess.PIPE, text=True) as backup:
        assert backup.stdout and any(line.startswith("Copying") for line in backup.stdout)
        os.kill(victim, signal.SIGKILL)
        print(backup.stdout.read())
    assert backup.returncode == 0


@pytest.fixture(scope="module")
def source() -> Iterator[Cluster]:
    with Cluster(3, SOURCE_PORT) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def folder(source: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """Has a backup of the empty cluster, and the one that is tested."""
    folder = tmp_path_factory.mktemp("backup") / "folder"
    empty = ctl(source, "backup", folder)["backup"]
    SOURCE_API.do("PUT", "users/watcher", {"password": "secret", "tags": "monitoring"})
    stop = threading.Event()
    with channel_of(source) as channel, concurrent.futures.ThreadPoolExecutor() as pool:
        fill_queues(channel)
        fill_streams(channel)
        start_circle(channel)
        churning = pool.submit(churn, source, stop)
        try:
            interrupt_a_backup(source, folder)
            assert ctl(source, "verify_backup", folder)["backups"] == [empty]
            kill_a_node_during_a_backup(source, folder)
        finally:
            stop.set()
        churning.result()
    yield folder
    shutil.rmtree(folder.parent)


@pytest.fixture(scope="module")
def target(folder: Path) -> Iterator[Cluster]:
    cluster = Cluster(1, TARGET_PORT, settings=[f"prometheus.tcp.port={METRICS_PORT}"])
    try:
        assert ctl(cluster.start(), "restore", folder)["paused_shovels"] == 3
        yield cluster
    finally:
        cluster.destroy()


@pytest.fixture
def restored(target: Cluster) -> Iterator[Any]:
    with channel_of(target) as channel:
        yield channel


@pytest.fixture
def copy(folder: Path) -> Iterator[Path]:
    yield shutil.copytree(folder, folder.with_name("copy"))
    shutil.rmtree(folder.with_name("copy"))


def collect_circle(channel: Any) -> None:
    found: set[bytes] = set()

    def has_all() -> bool:
        found.update(*(drain(channel, f"dead-{number}") for number in range(3)))
        return found == CIRCLING
    wait_until(has_all, what="every message that was on its way")


def test_bodies_keep_their_order(restored: Any) -> None:
    assert list(map(hash, drain(restored, "bulk"))) == list(map(hash, [*BULK, LARGE, b""]))
    assert drain(restored, "full") == [b"held", b"ready"]
    assert drain(restored, "transient") == [b"transient"]


def test_a_resumed_backup_copies_nothing_twice_and_is_private(folder: Path) -> None:
    files = [folder, *folder.rglob("*")]
    assert sum(file.stat().st_size for file in files) < sum(map(len, [*BULK, LARGE])) + (5 << 20)
    assert not [file for file in files if file.stat().st_mode & 0o077]


def test_moving_messages_survive_and_shovels_wait(target: Cluster, restored: Any) -> None:
    wait_until(lambda: [row["state"] for row in TARGET_API.get("shovels")] == ["paused"] * 3)
    collect_circle(restored)
    publish(restored, "dead-0", b"resumed")
    ctl(target, "resume_shovel", "circle-0")
    wait_until(lambda: b"resumed" in drain(restored, "dead-1"))


def test_priorities_delays_and_delivery_counts_survive(restored: Any) -> None:
    assert drain(restored, "ranked") == [b"5", b"3", b"1"]
    publish(restored, "ranked", b"", headers={"x-commit-id": "a"})
    assert drain(restored, "ranked") == [b"prepared"]
    assert TARGET_API.get("queues/%2F/ranked")["messages_delayed"] == 2
    method, properties, _ = restored.basic_get("counted")
    assert method.redelivered
    assert (properties.message_id, properties.headers["x-delivery-count"]) == ("m", 2)
    declare(restored, "not-yet")
    assert wait_until(lambda: drain(restored, "not-yet")) == [b"parked"]


def test_streams_keep_their_offsets(restored: Any) -> None:
    assert browse(TARGET_API, "trimmed") == [(number, str(number)) for number in range(15, 20)]
    assert browse(TARGET_API, "compacted") == [(0, "0"), (1, "1"), (19, "19")]
    bodies: list[bytes] = []
    restored.basic_qos(prefetch_count=10)
    restored.basic_consume("trimmed", lambda *delivery: bodies.append(delivery[3]),
                           consumer_tag="billing", arguments=TRACKED)
    wait_until(lambda: restored.connection.process_data_events() or len(bodies) >= 3)
    assert bodies == [b"17", b"18", b"19"]
    declare(restored, "reader")
    restored.queue_bind("reader", "news")
    assert drain(restored, "reader") == [b"history"]


def test_a_full_restore_needs_a_new_cluster(source: Cluster, target: Cluster, folder: Path) -> None:
    assert "was taken from this one" in refusal(source, "restore", folder)
    assert "this one has queues" in refusal(target, "restore", folder)
    assert TARGET_API.get("operator-policies") == []


def test_only_an_administrator_can_back_up(target: Cluster, tmp_path: Path) -> None:
    assert "Not administrator" in refusal(target, "-u", "watcher", "--password", "secret", "backup",
                                          tmp_path)
    for path in ("groups/1", "restore"):
        assert TARGET_API.ask("POST", f"warren/backup/{path}", b"\xff").status == 400


def test_a_queue_is_restored_into_a_running_cluster(source: Cluster, folder: Path) -> None:
    assert "--append" in refusal(source, "restore", folder, "--queue", "full")
    with channel_of(source) as channel:
        channel.queue_purge("full")
        for options in ([], ["--append"], ["--to-queue", "other"]):
            assert ctl(source, "restore", folder, "--queue", "full", *options)["messages"] == 2
        assert drain(channel, "full") == [b"held", b"ready"] * 2
        assert drain(channel, "other") == [b"held", b"ready"]


def test_a_later_backup_is_incremental_and_complete_after_pruning(
        source: Cluster, target: Cluster, copy: Path) -> None:
    """All shovels run at full speed during this one."""
    with channel_of(source) as channel:
        for _ in BULK:
            channel.basic_get("bulk", auto_ack=True)
    wait_until(lambda: all(SOURCE_API.get(f"queues/%2F/dead-{number}")["consumers"]
                           for number in range(3)), what="the shovels of the dead node")
    ctl(source, "backup", "--share=100", copy)
    taken = ctl(source, "backup", "--share=100", "--keep=1", copy)
    assert taken["copied_bytes"] < 1 << 20
    assert ctl(source, "verify_backup", copy)["backups"] == [taken["backup"]]
    assert sum(file.stat().st_size for file in copy.rglob("*")) < 30 << 20
    for number in range(3):  # they would keep the machine busy
        SOURCE_API.do("DELETE", f"parameters/shovel/%2F/circle-{number}")
    ctl(target, "restore", copy, "--vhost", "/", "--to-vhost", "again")
    with target.connect(1, virtual_host="again") as connection:
        assert list(map(hash, drain(connection.channel(), "bulk"))) == [hash(LARGE), hash(b"")]
        collect_circle(connection.channel())


def test_damaged_and_missing_files_are_named(target: Cluster, copy: Path) -> None:
    newest = max(copy.glob("0*"))
    largest = max(copy.rglob("*.data"), key=lambda file: file.stat().st_size)
    for file in (largest, next(newest.glob("*.index")), *newest.glob("*.json")):
        intact = file.read_bytes()
        file.write_bytes(bytes([intact[0] ^ 1]) + intact[1:])
        assert str(file) in refusal(target, "verify_backup", copy)
        assert str(file) in refusal(target, "restore", copy, "-p", "/", "--to-vhost", "never")
        file.unlink()
        assert f"{file}: the file is missing" in refusal(target, "verify_backup", copy)
        file.write_bytes(intact)
    assert TARGET_API.ask("GET", "vhosts/never").status == 404


def test_a_new_backup_does_not_reuse_a_damaged_file(source: Cluster, tmp_path: Path) -> None:
    ctl(source, "backup", tmp_path)
    for file in tmp_path.rglob("*.data"):
        intact = file.read_bytes()
        file.write_bytes(bytes([intact[0] ^ 1]) + intact[1:])
    taken = ctl(source, "backup", "--keep=1", tmp_path)
    assert ctl(source, "verify_backup", tmp_path)["backups"] == [taken["backup"]]


def test_appending_never_pushes_messages_out(source: Cluster, folder: Path) -> None:
    with channel_of(source) as channel:
        declare(channel, "short", {"x-max-length": 2})
        publish(channel, "short", b"live")
        assert "length limit" in refusal(source, "restore", folder, "--queue", "full", "--to-queue",
                                         "short", "--append")
        assert drain(channel, "short") == [b"live"]


def test_a_deleted_stream_keeps_its_offsets_under_traffic(source: Cluster, folder: Path) -> None:
    with channel_of(source) as channel:
        channel.queue_delete("compacted")
        with subprocess.Popen(command(source, "restore", folder, "--queue=compacted")) as restore:
            while restore.poll() is None:
                channel.basic_publish("amq.fanout", "", b"live",
                                      pika.BasicProperties(headers={"key": 3}))
    assert restore.returncode == 0
    assert browse(SOURCE_API, "compacted")[:3] == [(0, "0"), (1, "1"), (19, "19")]


def test_reading_and_writing_messages_is_audited(source: Cluster, target: Cluster) -> None:
    assert "POST /api/warren/backup/groups/" in source.log(1)
    assert 1 <= target.log(1).count("POST /api/warren/backup/restore: requested") < 10


def test_the_time_of_the_last_backup_survives_a_restart(target: Cluster, tmp_path: Path) -> None:
    def gauge() -> list[float]:
        with urllib.request.urlopen(f"http://127.0.0.1:{METRICS_PORT}/metrics", timeout=30) as page:
            return [float(line.split()[1]) for line in page
                    if line.startswith(b"warren_last_backup_timestamp_seconds")]
    assert gauge() == []
    began = int(time.time())
    ctl(target, "backup", tmp_path)
    target.restart()
    assert began <= gauge()[0] <= time.time()
    assert browse(TARGET_API, "compacted") == [(0, "0"), (1, "1"), (19, "19")]


def test_the_pause_of_a_crashed_backup_holds_transfers_and_then_ends(source: Cluster) -> None:
    with channel_of(source) as channel:
        declare(channel, "arrived")
        declare(channel, "expiring", dies_into("arrived", 1))
        declare(channel, "shovelled")
        began = time.monotonic()
        SOURCE_API.do("POST", "warren/backup/pause/crashed")
        assert SOURCE_API.ask("POST", "warren/backup/pause/second").status == 503
        SOURCE_API.do("PUT", "parameters/shovel/%2F/held", {"value": {
            "src-uri": "amqp://", "src-queue": "shovelled", "dest-uri": "amqp://",
            "dest-queue": "arrived"}})
        for queue in ("expiring", "shovelled"):
            publish(channel, queue, b"held")
    wait_until(lambda: browse(SOURCE_API, "arrived"))
    assert time.monotonic() - began > 5
    wait_until(lambda: len(browse(SOURCE_API, "arrived")) == 2)
    assert SOURCE_API.ask("PUT", "warren/backup/pause/crashed").status == 404
