"""The soak notices a leak, and accepts the normal rise and fall."""

import os
import time
from pathlib import Path

import pytest
from growth import MIB, Meter, Usage, findings

SAWTOOTH = [Usage(min(at, 150) + at % 64, 60 + at % 7, 100 + at * 5 % 256, 200 + at % 50,
                  30 + at % 30, 40 + at % 20)
            for at in range(1200)]


def test_warming_up_and_flushing_are_not_growth() -> None:
    assert not findings(SAWTOOTH)


@pytest.mark.parametrize("name", Usage._fields)
def test_a_leak_is_named(name: str) -> None:
    leaking = [usage._replace(**{name: getattr(usage, name) + at // 7})
               for at, usage in enumerate(SAWTOOTH)]
    assert [finding.split()[0] for finding in findings(leaking)] == [name]


def test_memory_descriptors_files_and_cpu_are_measured(tmp_path: Path) -> None:
    meter = Meter(os.getpid(), tmp_path, tmp_path, iter((0, 1000, 1010)).__next__)
    began = time.process_time()
    before = meter.measure()
    while time.process_time() < began + 0.1:
        pass
    held = b"x" * (64 * MIB)
    with (tmp_path / "file").open("wb") as file:
        file.truncate(len(held))
        after = meter.measure()
    assert after.cpu_per_message_us * 10 / 1e6 == pytest.approx(time.process_time() - began,
                                                                abs=0.05)
    assert after.memory_mib - before.memory_mib >= 60
    assert (after.descriptors - before.descriptors, after.disk_mib) == (1, 64)
    assert (after.archive_mib, after.archive_files) == (64, 1)
