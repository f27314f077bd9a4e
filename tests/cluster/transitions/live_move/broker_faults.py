"""Refusals and failures of the brokers. Each lasts as long as its context."""

import dataclasses
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from random import Random

from fleet import Node
from house import Place

from live_move.scenarios import LARGE_BYTES, VHOST


@dataclasses.dataclass
class Faults:
    random: Random
    source_nodes: list
    node: Node  # of the destination
    destination: Place

    @contextmanager
    def no_fault(self) -> Iterator[None]:
        yield

    @contextmanager
    def storage_limit(self) -> Iterator[None]:
        path = f"vhost-limits/{VHOST}/max-stored-bytes"
        self.destination.make().api.do("PUT", path, {"value": self.random.choice([1, 100_000])})
        yield
        self.destination.api.do("DELETE", path)

    @contextmanager
    def message_size_limit(self) -> Iterator[None]:
        settings, limit = self.node.settings, self.random.choice([4096, LARGE_BYTES - 1])
        self.node.kill().start(*settings, f"max_message_size = {limit}").ready()
        yield
        self.node.kill().start(*settings).ready()

    @contextmanager
    def disk_alarm(self) -> Iterator[None]:
        self.node.ctl("set_disk_free_limit", 1 << 50)
        yield
        self.node.ctl("set_disk_free_limit", 50 << 20)

    @contextmanager
    def memory_alarm(self) -> Iterator[None]:
        self.node.ctl("set_vm_memory_high_watermark", "absolute", 1)
        yield
        self.node.ctl("set_vm_memory_high_watermark", "absolute", 4 << 30)

    @contextmanager
    def killed_destination(self) -> Iterator[None]:
        self.node.kill()
        yield
        self.node.start().ready()

    @contextmanager
    def frozen_destination(self) -> Iterator[None]:
        self.node.process.send_signal(signal.SIGSTOP)
        yield
        self.node.process.send_signal(signal.SIGCONT)
        self.node.ready()

    @contextmanager
    def killed_source_node(self) -> Iterator[None]:
        node = self.random.choice(self.source_nodes)
        print(f"Killing the source's node at port {node.port}")
        node.kill()
        try:
            yield
        finally:  # The next seed uses the same cluster.
            node.start()
