"""Ten times the files cost no more CPU or latency. Only a restart grows, and at most tenfold.

A store of 1 TB has about 15,000 blob files. Here they are tiny, and belong to no group: RocksDB's
C API adds them to a stopped node, so the server needs no setting for tests.
"""

import ctypes
import os
import shutil
import statistics
import struct
import time

import pytest
import timing
from catching_up import MIB, Writer, declare
from filled_stores import SCALE, START_S, stop
from fleet import Fleet

FEW_FILES = int(15_000 * SCALE)
UNUSED_GROUP = 1_000_000
RATE = 20_000  # messages a second
IDLE_S = 20
MOST_GROWTH = {"restart, s": 10, "idle CPU, ms/s": 1.2, "CPU, ms/MiB": 1.2, "confirm p99, ms": 1.2}


def add_blob_files(node, count):
    library = ctypes.CDLL("librocksdb.so")
    error = ctypes.c_char_p()

    def call(name, *arguments):
        function = getattr(library, f"rocksdb_{name}")
        function.restype = ctypes.c_void_p
        result = ctypes.c_void_p(function(*arguments))
        assert error.value is None
        return result

    plain, tiny = call("options_create"), call("options_create")
    for options in (plain, tiny):
        call("options_set_disable_auto_compactions", options, 1)
        call("options_set_compression", options, 0)
    call("options_set_enable_blob_files", tiny, 1)
    call("options_set_blob_file_size", tiny, ctypes.c_uint64(1))
    names = (ctypes.c_char_p * 4)(b"default", b"log", b"state", b"identity")
    families = (ctypes.c_void_p * 4)()
    store = call("open_column_families", plain, bytes(node.data / "store"), 4, names,
                 (ctypes.c_void_p * 4)(plain, tiny, plain, plain), families, ctypes.byref(error))
    log, writing = ctypes.c_void_p(families[1]), call("writeoptions_create")
    for index in range(count):
        key, value = struct.pack(">IQI", UNUSED_GROUP, index, 0), os.urandom(512)
        call("put_cf", store, writing, log, key, ctypes.c_size_t(len(key)), value,
             ctypes.c_size_t(len(value)), ctypes.byref(error))
    call("flush_cf", store, call("flushoptions_create"), log, ctypes.byref(error))
    for family in families:
        call("column_family_handle_destroy", ctypes.c_void_p(family))
    call("close", store)


def cpu_ms(node):
    """The clock is that of clock_getcpuclockid(3). /proc counts only in steps of 10 ms."""
    return time.clock_gettime(~node.process.pid << 3 | 2) * 1000


def prepare(node, files):
    node.start().ready()
    declare(node, "q", "stream", 1)
    stop([node])
    add_blob_files(node, files)
    node.start().ready(START_S)
    stop([node])


def measure(node, files):
    began = time.monotonic()
    node.start().ready(START_S)
    restart_s = time.monotonic() - began
    # The scrub begins after 5 s, and has no entries to read.
    time.sleep(10)
    before_idle = cpu_ms(node)
    time.sleep(IDLE_S)
    before_writing = cpu_ms(node)
    with Writer(node, "q", "stream", RATE) as writer:
        writer.await_windows(6)
    figures = {"restart, s": restart_s, "idle CPU, ms/s": (before_writing - before_idle) / IDLE_S,
               "CPU, ms/MiB":
                   (cpu_ms(node) - before_writing) / (writer.confirmed() * Writer.SIZE / MIB),
               "confirm p99, ms": writer.latency_ms("p99", 0, time.monotonic())}
    stop([node])
    assert len(list(node.data.glob("store/*.blob"))) >= files
    print(f"{files} files:", "; ".join(f"{name}: {value:.2f}" for name, value in figures.items()),
          flush=True)
    return figures


@pytest.mark.timing
def test_ten_times_the_files_cost_little_more(tmp_path):
    with Fleet(tmp_path) as fleet:
        # The machine's speed drifts, so a smaller store is measured before and afterwards. Each run
        # has its own store, because the scrub would read what an earlier one has written.
        runs = list(zip(fleet.nodes[:3], (FEW_FILES, 10 * FEW_FILES, FEW_FILES), strict=True))
        try:
            for node, files in runs:
                prepare(node, files)
            before, many, after = (measure(node, files) for node, files in runs)
        finally:
            for node, _ in runs:
                shutil.rmtree(node.kill().data, ignore_errors=True)
    growth = {name: many[name] / statistics.mean((before[name], after[name])) for name in many}
    print("growth:", "; ".join(f"{name}: {value:.2f} times" for name, value in growth.items()))
    assert not [name for name in growth if not timing.at_most(growth[name], MOST_GROWTH[name])]
