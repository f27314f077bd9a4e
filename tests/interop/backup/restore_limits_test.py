"""A restore that cannot keep everything says so."""

import pathlib
import subprocess
from collections.abc import Iterator

import pika
import pytest
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import CTL

SOURCE_PORT, TARGET_PORT = module_ports(), module_ports() + 3
SOURCE_API, TARGET_API = Management(SOURCE_PORT + 1), Management(TARGET_PORT + 1)
NACKS = "delivery-limit-counts-nacks"


def ctl(api: Management, *arguments: object, code: int = 0) -> str:
    done = subprocess.run([CTL, "--node", f"127.0.0.1:{api.port}", *map(str, arguments)],
                          capture_output=True, text=True, timeout=90, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Iterator[pathlib.Path]:
    """A backup of 50 messages of 10 bytes in each of two queues, and of five with TTLs.

    Its node keeps running.
    """
    folder = tmp_path_factory.mktemp("backup")
    with Node(SOURCE_PORT, settings={"log.exchange": "true"}) as node:
        node.wait()
        ctl(SOURCE_API, "enable", "rabbitmq_event_exchange")
        SOURCE_API.do("PUT", f"global-parameters/{NACKS}:%2F", {"value": True})
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", node.port)) as client:
            channel = client.channel()
            channel.confirm_delivery()
            for kind in ("quorum", "stream"):
                channel.queue_declare(kind, durable=True, arguments={"x-queue-type": kind})
                for _ in range(50):
                    channel.basic_publish("", kind, b"0123456789")
            channel.queue_declare("brief", durable=True)
            # A queue drops only its first message, so the expired ones wait behind it.
            for expiration in (None, "1", "1", "1", "600000"):
                channel.basic_publish("", "brief", b"", pika.BasicProperties(expiration=expiration))
            channel.queue_declare("audit", durable=True)
            channel.queue_bind("audit", "amq.rabbitmq.event", "user.deleted")
            channel.queue_bind("audit", "amq.rabbitmq.log", "critical")
        ctl(SOURCE_API, "backup", folder)
        yield folder


@pytest.mark.parametrize(("queue", "limit", "kept"), [
    ("quorum", {"max-length": 7}, 7),
    ("quorum", {"max-length-bytes": 95}, 9),
    ("stream", {"max-length-bytes": 100}, 10),
    ("quorum", {"message-ttl": 0}, 0),
    ("quorum", {"message-ttl": 200}, 0),
    ("quorum", {"message-ttl": 600_000}, 50),
    ("quorum", {"delivery-limit": 0}, 50),
    ("quorum", {"max-length": 50}, 50),
    ("quorum", {"max-length": 7, "overflow": "reject-publish"}, 50)])
def test_messages_that_a_limit_drops_are_not_counted(
        folder: pathlib.Path, queue: str, limit: dict[str, object], kept: int) -> None:
    SOURCE_API.do("PUT", "policies/%2F/cap", {"pattern": "^copy$", "definition": limit})
    output = ctl(SOURCE_API, "restore", folder, "--queue", queue, "--to-queue", "copy",
                 code=0 if kept == 50 else 65)
    assert SOURCE_API.get("queues/%2F/copy")["messages"] == kept
    SOURCE_API.do("DELETE", "queues/%2F/copy")
    if kept < 50:
        assert f"{kept} messages were restored" in output
        assert "policy 'cap'" in output


def test_an_operator_policy_is_named(folder: pathlib.Path) -> None:
    SOURCE_API.do("PUT", "operator-policies/%2F/most",
                  {"pattern": "^capped$", "definition": {"max-length": 3}})
    output = ctl(SOURCE_API, "restore", folder, "--queue=quorum", "--to-queue=capped", code=65)
    assert "3 messages were restored" in output
    assert "operator policy 'most'" in output


def test_expired_messages_are_not_counted(folder: pathlib.Path) -> None:
    output = ctl(SOURCE_API, "restore", folder, "--queue", "brief", "--to-queue", "remaining")
    assert "Restored 2 messages" in output
    assert "3 messages of the backup have expired" in output
    assert SOURCE_API.get("queues/%2F/remaining")["messages"] == 2


def test_a_copy_of_a_vhost_keeps_its_default_but_no_system_binding(folder: pathlib.Path) -> None:
    output = ctl(SOURCE_API, "restore", folder, "--vhost", "/", "--to-vhost", "copy")
    assert output.count("Warning: the binding") == 2
    assert SOURCE_API.get(f"global-parameters/{NACKS}:copy")["value"] is True


def test_a_missing_system_exchange_costs_no_message(folder: pathlib.Path) -> None:
    with Node(TARGET_PORT) as node:
        node.wait()
        output = ctl(TARGET_API, "restore", folder, code=65)
        assert "102 messages were restored, but the binding from 'amq.rabbitmq.log'" in output
        assert TARGET_API.get("queues/%2F/quorum")["messages"] == 50
        assert [row["source"] for row in TARGET_API.get("queues/%2F/audit/bindings")] == [
            "", "amq.rabbitmq.event"]
        assert TARGET_API.get("operator-policies") == []
