"""A file of the store is damaged: the node goes on, and repairs it."""

import contextlib
import ctypes
import datetime
import json
import random
import struct
import subprocess
import time
import urllib.request

import catching_up
import pytest
import timing
from fleet import SECRET, wait_until
from management import Management
from remedies import following
from warren_cluster import BUILD, HTTP_OFFSET

COUNT, SIZE = 300, 16000
STREAM_ROWS = 350_000  # more pages of the index than a group with several replicas caches
# Entries soon leave the contiguous log, and are read from disk.
SETTINGS = ("warren.snapshot_after_bytes = 1048576", "warren.entry_cache_bytes = 1048576")


def body(queue, number):
    """Incompressible, so that it can be found in the files."""
    return random.Random(f"{queue}:{number}").randbytes(SIZE)


def publish(node, queue):
    with node.connect() as connection:
        channel = connection.channel()
        channel.queue_declare(queue, durable=True, arguments={"x-warren-group": 1})
        channel.tx_select()
        for number in range(COUNT):
            channel.basic_publish("", queue, body(queue, number))
            if number % 10 == 9:
                channel.tx_commit()


def consume(node, queue, count=COUNT):
    """The first messages arrive intact and in order. They stay in the queue."""
    with node.connect() as connection:
        channel = connection.channel()
        channel.basic_qos(prefetch_count=count)
        deliveries = channel.consume(queue, inactivity_timeout=30)
        for number in range(count):
            assert next(deliveries)[2] == body(queue, number)


def use_stream(node, *arguments, rows=STREAM_ROWS, size=8):
    command = (BUILD / "broker/warren-perf", "--uri", f"amqp://{node.host}:{node.port}/", "--json",
               "--queue", "stream", "--queue-type", "stream", "--keep", "--size", size,
               "--messages", rows, *arguments)
    return json.loads(subprocess.check_output(list(map(str, command)), timeout=timing.HANG_S))


def write_files(node):
    """A start moves the write-ahead log into files."""
    node.kill().start().ready()


def file_with(node, queue, number):
    return next(file for file in (node.data / "store").glob("*.blob")
                if body(queue, number) in file.read_bytes())


def flip(node, queue, number):
    """Flips one bit of that message, in place."""
    file = file_with(node, queue, number)
    place = file.read_bytes().index(body(queue, number)) + SIZE // 2
    with file.open("r+b") as opened:
        opened.seek(place)
        opened.write(bytes([body(queue, number)[SIZE // 2] ^ 1]))
    return file


def empty_table_of_snapshots(node):
    table = next(file for file in (node.data / "store").glob("*.sst")
                 if b"state" in file.read_bytes())  # a table names its column family
    with table.open("r+b") as opened:
        opened.truncate(0)
    return table


def replace_entry(node, index, record):
    """In group 1 of a stopped node. None leaves a gap, as a snapshot from 0.5.0 could."""
    library = ctypes.CDLL("librocksdb.so")
    error = ctypes.c_char_p()

    def call(name, *arguments):
        function = getattr(library, f"rocksdb_{name}")
        function.restype = ctypes.c_void_p
        result = ctypes.c_void_p(function(*arguments))
        assert error.value is None
        return result

    options = call("options_create")
    call("options_set_disable_auto_compactions", options, 1)
    names = (ctypes.c_char_p * 4)(b"default", b"log", b"state", b"identity")
    families = (ctypes.c_void_p * 4)()
    store = call("open_column_families", options, bytes(node.data / "store"), 4, names,
                 (ctypes.c_void_p * 4)(*[options] * 4), families, ctypes.byref(error))
    key = struct.pack(">IQI", 1, index, 0)
    # The key of an entry that came with a snapshot ends in another generation than 0.
    name, argument = (("put_cf", record) if record
                      else ("delete_range_cf", struct.pack(">IQI", 1, index + 1, 0)))
    call(name, store, call("writeoptions_create"), ctypes.c_void_p(families[1]), key,
         ctypes.c_size_t(len(key)), argument, ctypes.c_size_t(len(argument)), ctypes.byref(error))
    for family in families:
        call("column_family_handle_destroy", ctypes.c_void_p(family))
    call("close", store)


def delete_entry(node, index):
    replace_entry(node, index, None)


def make_undecodable(node, index):
    """The record has a valid checksum, term and kind."""
    replace_entry(node, index, b"\x01\x01" + b"\xff" * 20)


def publish_small(node):
    """Each message is one entry, which stays in the tables and leaves the contiguous log."""
    small = [body("small", number)[:200] for number in range(COUNT)]
    with node.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("small", durable=True)
        for message in small:
            channel.basic_publish("", "small", message)
    publish(node, "q")
    return small


def counters(port):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as page:
        lines = page.read().decode().splitlines()
    return {line.split()[0]: float(line.split()[1])
            for line in lines if line.startswith("warren_store_") and "_total " in line}


def lead(node, queue):
    node.ctl("transfer_leadership", queue, node.name)
    wait_until(lambda: node.queue(queue)["leader"] == node.name, what="the lead to move")


@pytest.fixture
def nodes(fleet):
    started = fleet.start(3, *SETTINGS)
    publish(started[0], "q")
    consume(started[2], "q", 1)
    return started


def test_a_leader_delivers_what_it_cannot_read(nodes):
    three = nodes[2]
    write_files(three)
    file = flip(three, "q", 20)
    lead(three, "q")
    consume(nodes[0], "q")
    three.says("damaged entries: 1 repaired")
    assert str(file) in three.log()


def test_the_scrub_replaces_a_lost_file_while_the_others_have_it(nodes):
    one, two, three = nodes
    lead(one, "q")
    write_files(three)
    file = file_with(three, "q", 20)
    with file.open("r+b") as opened:
        opened.truncate(0)
    # On a slow machine the first pass is over already, and the next one comes after a minute.
    wait_until(lambda: "repaired" in three.log(), 120, what="the scrub")
    assert str(file) in three.log()
    lead(three, "q")
    consume(two, "q")


def test_the_scrub_and_the_audit_continue_after_a_kill(fleet):
    node = fleet.start(1, *SETTINGS, "warren.queue_groups = 1", founders=1)[0]
    publish(node, "early")
    write_files(node)
    use_stream(node, "--consumers", 0, "--confirm", 100, rows=3000, size=SIZE)
    publish(node, "late")

    def files():
        return [*node.data.glob("store/warren-scrub"), *node.data.glob("store/warren-audit-?")]

    def have_passed_the_first_entries():
        with contextlib.suppress(FileNotFoundError):  # the end of a pass deletes its position
            positions = [file.read_text().split() for file in files()]
            return sum(group == "1" and int(index) > 15 for _, group, index, _ in positions) == 2
        return False

    def kill_during_both_passes():
        node.kill()
        for file in files():
            file.unlink()
        node.start().ready()
        wait_until(lambda: have_passed_the_first_entries() or counters(node.port + 10020)[
            "warren_store_scrubbed_bytes_total"] > (3000 + COUNT) * SIZE, what="both positions")
        node.kill()
        return have_passed_the_first_entries()

    # The scrub saves its position only 2 s before the end of its pass.
    assert timing.repeat_after_stall(kill_during_both_passes, lambda was_in_time: not was_in_time)
    # The space reclaimer would find damage in the first entry, which is one of its samples.
    early, late = flip(node, "early", 10), flip(node, "late", 0)
    node.start()
    node.says(str(early))
    assert str(late) in node.log().partition(str(early))[0]


def test_entries_behind_a_damaged_table_are_repaired_and_reach_a_new_replica(fleet):
    one, two, three = fleet.start(3, *SETTINGS, "warren.queue_groups = 1")
    small = publish_small(one)
    write_files(one)
    table = next(file for file in (one.kill().data / "store").glob("*.sst")
                 if small[100] in file.read_bytes())
    with table.open("r+b") as opened:
        opened.seek(table.read_bytes().index(small[100]))
        opened.write(b"damage")
    lead(one.start().ready(), "small")
    three.wipe().start().ready().says("group 1: installed a snapshot")
    assert "group 1: sending the snapshot" in one.log()
    one.says("damaged entries:")
    lead(three, "small")
    with two.connect() as connection:
        channel = connection.channel()
        assert [channel.basic_get("small")[2] for _ in small] == small


@pytest.mark.parametrize("recovered", [False, True], ids=["ordinary", "after a forced recovery"])
def test_a_leader_fetches_an_entry_that_it_lacks(fleet, recovered):
    one, *others = fleet.start(3, *SETTINGS, SECRET, "warren.queue_groups = 1")
    if recovered:
        for node in others:
            node.wipe()
        one.says("have no majority")
        one.ctl("force_recovery", "fleet")
        for node in others:
            node.start()
        one.at_rest(3)
    small = publish_small(one)
    write_files(one)
    delete_entry(one.kill(), COUNT // 2)
    lead(one.start().ready(), "small")
    with one.connect() as connection:
        channel = connection.channel()
        assert [channel.basic_get("small")[2] for _ in small] == small
    one.says("damaged entries: 1 repaired")


def test_a_leader_replaces_an_entry_that_it_cannot_decode(fleet):
    one = fleet.start(3, *SETTINGS, "warren.queue_groups = 1")[0]
    small = publish_small(one)
    write_files(one)
    make_undecodable(one.kill(), COUNT // 2)
    lead(one.start().ready(), "small")
    with one.connect() as connection:
        deliveries = connection.channel().consume("small", inactivity_timeout=timing.HANG_S)
        for message in small:
            assert next(deliveries)[2] == message
    one.says("damaged entries: 1 repaired")
    assert f"entry {COUNT // 2} is damaged on disk (its checksum is valid" in one.log()


def test_a_single_node_names_the_queue_of_an_entry_that_it_cannot_decode(fleet):
    [node] = fleet.start(1, *SETTINGS, "warren.queue_groups = 1", founders=1)
    publish_small(node)
    write_files(node)
    make_undecodable(node.kill(), COUNT // 2)
    connection = node.start().ready().connect()
    connection.channel().basic_consume("small", lambda *_: None)
    node.says("Affected: 1 messages of queue 'small'")
    queue = node.queues()["small"]
    assert queue["messages_ready"] + queue["messages_unacknowledged"] == COUNT


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["stopped", "unable to read"])
def test_an_entry_from_before_a_forced_recovery_is_awaited_from_a_replica(fleet, fault):
    one, two, three = fleet.start(3, *SETTINGS, SECRET, "warren.queue_groups = 1",
                                  catching_up.FIXED_LEADERS)
    small = publish_small(one)
    for node in (two, three):
        node.wipe()
    one.says("have no majority")
    one.ctl("force_recovery", "fleet")
    for node in (two, three):
        node.start()
    one.at_rest(3)
    for node in (one, two, three):
        write_files(node)
    three.kill()
    if fault == "unable to read":
        table = next(file for file in (three.data / "store").glob("*.sst")
                     if small[COUNT // 2] in file.read_bytes())
        intact = damaged = table.read_bytes()
        for message in small[COUNT // 2 - 20:COUNT // 2]:  # one of them is in that entry
            damaged = damaged.replace(message, bytes(len(message)))
        table.write_bytes(damaged)
    for node in (one, two):
        delete_entry(node.kill(), COUNT // 2)
    two.start()
    one.start()
    if fault == "unable to read":
        catching_up.await_sync(three.start().ready(), one.ready())
    lead(one.ready(), "small")
    with one.connect() as connection:
        received = []
        connection.channel().basic_consume("small", lambda *delivery: received.append(delivery[3]))

        def wait_for(condition, what):
            wait_until(lambda: connection.process_data_events() or condition(), what=what)

        wait_for(lambda: "Affected: 1 messages of queue 'small'" in one.log() + two.log(),
                 "the leader to wait for the entry")
        if fault == "stopped":
            three.start()
        else:
            with table.open("r+b") as opened:
                opened.write(intact)
        wait_for(lambda: len(received) >= COUNT, "all messages")
    assert received == small


def lose_a_message_in_a_forced_recovery(fleet):
    """Returns the remaining node, the wiped nodes, and the messages that were published."""
    one, *others = fleet.start(3, *SETTINGS, SECRET, "warren.queue_groups = 1")
    small = publish_small(one)
    write_files(one)
    for node in others:
        node.wipe()
    delete_entry(one.kill(), COUNT // 2)
    one.starts_and_says("have no majority")
    one.ctl("force_recovery", "fleet")
    return one, others, small


def consume_all_but_one(node, small):
    with node.connect() as connection:
        deliveries = connection.channel().consume("small", inactivity_timeout=timing.HANG_S)
        received = [next(deliveries)[2] for _ in small[1:]]
    assert received == [message for message in small if message in received]


@pytest.mark.parametrize("replicas", [1, 3])
def test_an_entry_that_is_missing_since_before_a_forced_recovery_blocks_nothing(fleet, replicas):
    one, others, small = lose_a_message_in_a_forced_recovery(fleet)
    if replicas > 1:
        for node in others:
            node.start()
        one.at_rest(3)
    consume_all_but_one(one, small)


@pytest.mark.slow
def test_an_entry_that_a_forced_recovery_has_lost_is_not_awaited_from_a_learner(fleet):
    one, others, small = lose_a_message_in_a_forced_recovery(fleet)
    catching_up.publish(one.ready(), "backlog", "quorum", 30, catching_up.MIB)
    catching_up.declare(one, "busy", "stream", 1)
    one.ctl("set_catch_up_rate", "1MiB")  # it applies only while a client is active
    with catching_up.Writer(one, "busy", "stream", rate=300, window_s=1, expects_faults=True):
        for node in others:
            node.start()
        wait_until(lambda: len(catching_up.groups(one)[1]["members"]) > 1, what="a learner")
        consume_all_but_one(one, small)
    assert "no other replica has provided a copy" not in one.log()


@pytest.mark.slow
def test_a_message_that_a_forced_recovery_has_lost_is_reported_for_a_minute(fleet):
    node, _, small = lose_a_message_in_a_forced_recovery(fleet)
    consume_all_but_one(node, small)
    with following(Management(node.port + HTTP_OFFSET), "messages_damaged", "'small'") as found:
        assert found.action.startswith("After a forced recovery this is expected")


def test_a_single_node_names_what_is_affected_and_serves_the_rest(fleet):
    node = fleet.nodes[0].start(*SETTINGS).ready()
    for queue in ("q", "other"):
        publish(node, queue)
    write_files(node)
    backup = file_with(node, "q", 20).read_bytes()
    file = flip(node, "q", 20)
    waiting = node.connect()
    waiting.channel().basic_consume("q", lambda *_: None)
    node.says("messages of queue 'q' in vhost '/'")
    without_audit = node.log().replace("create queue 'other'", "")
    assert str(file) in node.log() and "queue 'other'" not in without_audit
    consume(node, "other")
    node.kill()
    file.write_bytes(backup)
    consume(node.start().ready(), "q")


@pytest.mark.slow
@pytest.mark.parametrize("remedy", ["start the other node", "delete the queue"])
def test_the_advice_for_an_entry_without_a_copy_ends_the_alarm(fleet, remedy):
    count = 1 if remedy == "delete the queue" else 3
    node, *others = fleet.start(count, *SETTINGS, "warren.queue_groups = 1", founders=count)
    publish(node, "q")
    for other in others:
        lead(other, "q")
        consume(other, "q")
    for damaged in (node, *others[:1]):
        write_files(damaged)
    for intact in others[1:]:
        intact.kill()
    for damaged in (node, *others[:1]):
        flip(damaged, "q", 20)
    lead(node, "q")
    waiting = node.connect()
    waiting.channel().basic_consume("q", lambda *_: None)
    node.says("no other replica has provided a copy")
    with following(Management(node.port + HTTP_OFFSET), "node_alarm", "queue 'q'"):
        if others:
            others[1].start()
        else:
            node.ctl("delete_queue", "q")
    waiting.close()
    if not others:
        publish(node, "q")
    consume(node, "q")


def test_a_single_node_replaces_a_table_of_snapshots_and_a_deleted_file(fleet):
    node = fleet.nodes[0]
    port = node.port + 10020
    node.start(*SETTINGS, f"prometheus.tcp.port = {port}").ready()
    for queue in ("idle", "q"):  # later snapshots leave the first one out: it does not change
        publish(node, queue)
    write_files(node)
    table = empty_table_of_snapshots(node)
    blob = file_with(node, "q", 20)
    consume(node, "q", 21)  # the node has the file open now
    blob.unlink()
    publish(node, "later")
    wait_until(lambda: f"table {table.name} is replaced" in node.log(), 120, what="the scrub")
    # Each transaction is one entry.
    wait_until(lambda: counters(port)["warren_store_repaired_entries_total"] >= 2 * COUNT // 10,
               120, what="the repair")
    assert str(table) in node.log() and str(blob) in node.log()
    assert counters(port)["warren_store_damaged_files_total"] == 2
    assert counters(port)["warren_store_scrubbed_bytes_total"] > 2 * COUNT * SIZE
    write_files(node)
    for queue in ("idle", "q", "later"):
        consume(node, queue)


@pytest.mark.parametrize("count", [1, 3], ids=["from memory", "from another replica"])
def test_a_table_with_the_index_of_a_long_stream_is_replaced(fleet, count):
    node = fleet.start(count, *SETTINGS, founders=count)[0]
    use_stream(node, "--consumers", 0, "--confirm", 5000)
    write_files(node)
    table = empty_table_of_snapshots(node)
    wait_until(lambda: node.process.poll() or f"table {table.name} is replaced" in node.log(), 120,
               what="the scrub")
    assert node.process.poll() is None
    write_files(node)
    read = use_stream(node, "--producers", 0, "--offset", "first", "--prefetch", 5000,
                      "--ack-every", 1000)
    assert read["consumed"] == STREAM_ROWS


@pytest.mark.parametrize("needed_by", [
    "an entry", pytest.param("a leader", marks=pytest.mark.slow)])
def test_an_index_page_without_a_copy_suspends_only_its_replica(fleet, needed_by):
    node = fleet.nodes[0]
    node.common += SETTINGS  # the others write no snapshot, so they have no copies
    fleet.start(3, "warren.cleaner_min_age_ms = 3600000", "warren.queue_groups = 1")
    use_stream(node, "--consumers", 0, "--confirm", 5000)
    if needed_by == "a leader":
        time.sleep(2)
        between = datetime.datetime.now(datetime.UTC)
        use_stream(node, "--consumers", 0, "--confirm", 5000, rows=100_000)
    node.fill(groups=1)
    write_files(node)
    lead(node, "stream")
    empty_table_of_snapshots(node)
    with node.connect() as connection:
        channel = connection.channel()
        if needed_by == "a leader":
            channel.basic_qos(prefetch_count=1)
            first = next(channel.consume("stream", arguments={"x-stream-offset": between},
                                         inactivity_timeout=timing.HANG_S))
            assert first[1].headers["x-stream-offset"] == STREAM_ROWS
        else:
            channel.queue_delete("stream")
    wait_until(lambda: node.process.poll() or "installed a snapshot" in node.log())
    assert node.process.poll() is None
    lead(node, "q1")
    assert node.bodies("q1") == "012"


def test_a_snapshot_that_is_damaged_at_the_start_is_repaired(fleet):
    node, other, _ = fleet.start(3, *SETTINGS)
    use_stream(node, "--consumers", 0, "--confirm", 5000)
    write_files(node)
    tables = [file for file in (node.kill().data / "store").glob("*.sst")
              if b"state" in file.read_bytes()]
    table = max(tables, key=lambda file: file.stat().st_size)
    with table.open("r+b") as opened:
        opened.seek(table.stat().st_size // 3)  # within the pages of the index
        opened.write(b"damage")
    node.start().ready().says("installed a snapshot from the leader")
    other.kill()
    read = use_stream(node, "--producers", 0, "--offset", "first", "--prefetch", 5000,
                      "--ack-every", 1000)
    assert read["consumed"] == STREAM_ROWS
