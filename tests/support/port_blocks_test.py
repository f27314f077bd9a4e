import pathlib
import socket
import subprocess
import sys

import port_blocks
import pytest
from port_blocks import BASES, ports_of, release_ports, reserve_ports, try_to_reserve


@pytest.fixture
def base():
    reserved = reserve_ports()
    yield reserved
    release_ports(reserved)


def test_blocks_share_no_port_and_hold_no_default_or_ephemeral_port():
    ports = [port for base in BASES for port in ports_of(base)]
    assert len(ports) == len(set(ports))
    assert not {1883, 5671, 5672, 15671, 15672, 15692, 25672} & set(ports)
    assert max(ports) < 32768


def test_another_process_cannot_take_a_reserved_block(base):
    program = f"import port_blocks; print(port_blocks.try_to_reserve({base}))"
    assert subprocess.check_output([sys.executable, "-c", program], text=True,
                                   cwd=pathlib.Path(__file__).parent) == "False\n"


def test_a_block_with_a_listening_port_is_not_given_out(base):
    other = reserve_ports()
    assert other != base
    with socket.create_server(("127.0.0.1", other + 20001)):
        release_ports(other)
        assert not try_to_reserve(other)


def test_blocks_below_the_ephemeral_range_come_first(tmp_path, monkeypatch):
    (tmp_path / "range").write_text("25060 60999\n")
    monkeypatch.setattr(port_blocks, "EPHEMERAL_RANGE", tmp_path / "range")
    monkeypatch.setattr(port_blocks, "locks", {})
    monkeypatch.setattr(port_blocks, "try_to_reserve", lambda _: True)
    assert reserve_ports() == BASES[0]


def test_without_a_free_block_the_error_says_what_to_do(monkeypatch):
    monkeypatch.setattr(port_blocks, "try_to_reserve", lambda _: False)
    with pytest.raises(RuntimeError, match="lower WARREN_TEST_JOBS"):
        reserve_ports()
