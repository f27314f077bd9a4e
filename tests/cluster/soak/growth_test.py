"""The soak notices a leak, and accepts the normal rise and fall."""

import os
from pathlib import Path

import pytest
from growth import MIB, Usage, findings, measure

SAWTOOTH = [Usage(min(at, 150) + at % 64, 60 + at % 7, 100 + at * 5 % 256) for at in range(1200)]


def test_warming_up_and_flushing_are_not_growth() -> None:
    assert not findings(SAWTOOTH)


@pytest.mark.parametrize("name", Usage._fields)
def test_a_leak_is_named(name: str) -> None:
    leaking = [usage._replace(**{name: getattr(usage, name) + at // 7})
               for at, usage in enumerate(SAWTOOTH)]
    assert [finding.split()[0] for finding in findings(leaking)] == [name]


def test_memory_descriptors_and_files_are_measured(tmp_path: Path) -> None:
    before = measure(os.getpid(), tmp_path)
    held = b"x" * (64 * MIB)
    with (tmp_path / "file").open("wb") as file:
        file.truncate(len(held))
        after = measure(os.getpid(), tmp_path)
    assert after.memory_mib - before.memory_mib >= 60
    assert (after.descriptors - before.descriptors, after.disk_mib) == (1, 64)
