"""The steps for the pages that need a RabbitMQ, or the queues that are migrated from it.

host1 is the pages' host `warren`, and host2 is `rabbit`.
"""

import json
import os
import shlex
import shutil

import pika
import pytest
import rabbitmq42
from api import HTTP_OFFSET, call
from packages import Unavailable
from port_blocks import reserve_ports
from steps import Run, block, on

WARREN, RABBIT = 1, 2
RABBIT_PORT = reserve_ports()
QUEUES = {"orders": ("quorum", 2000), "emails": ("classic", 500), "audit": ("stream", 300)}
PROGRESS_BAR = r"\[[# ]*\] \d+% \d+ of \d+ messages"


def write_rabbitmq_conf(hosts):
    (hosts[WARREN].root / "rabbitmq.conf").write_text(block("migrate/configuration.md", "ini"))


def start_both_brokers(hosts):
    try:
        rabbit = hosts.others.enter_context(rabbitmq42.RabbitMQ(
            RABBIT_PORT, ["rabbitmq_stream_management"],
            f"stream.listeners.tcp.default = 127.0.0.1:{RABBIT_PORT + 3}\n"
            "stream.advertised_host = 127.0.0.1\n"))
    except Unavailable as reason:
        pytest.skip(str(reason))
    variables = [f"{name}={value}" for name, value in rabbit.environment().items()
                 if os.environ.get(name) != value]
    hosts[RABBIT].programs["rabbitmqctl"] = shlex.join(
        ["env", *variables, str(rabbitmq42.PROGRAMS / "rabbitmqctl")])
    hosts.aliases |= {"@rabbit": f"@127.0.0.1:{RABBIT_PORT}",
                      "rabbit:15672": f"127.0.0.1:{RABBIT_PORT + HTTP_OFFSET}",
                      "@warren": f"@127.0.0.1:{hosts[WARREN].port}"}
    hosts.bootstrap(1)
    # The users that production/three-nodes.md leaves.
    on(WARREN, "warrenctl add_user admin PASSWORD", "warrenctl set_user_tags admin administrator",
       "warrenctl set_permissions admin '.*' '.*' '.*'", "warrenctl delete_user guest")(hosts)


def ask_rabbitmq(method, path, body=None):
    status, answer = call(RABBIT_PORT, method, path, json.dumps(body) if body else "")
    assert status < 300, f"{method} {path}: {status} {answer}"


def connect_to_rabbitmq():
    return pika.BlockingConnection(
        pika.URLParameters(f"amqp://app:secret@127.0.0.1:{RABBIT_PORT}/shop?heartbeat=0"))


def publish(connection, queue, count):
    """The commit waits for all messages at once, while pika would wait for each confirm."""
    channel = connection.channel()
    channel.tx_select()
    for _ in range(count):
        channel.basic_publish("", queue, b"message", pika.BasicProperties(delivery_mode=2))
    channel.tx_commit()


def create_the_shop(_hosts):
    ask_rabbitmq("PUT", "vhosts/shop")
    for user, tags in (("admin", "administrator"), ("app", "")):
        ask_rabbitmq("PUT", f"users/{user}", {"password": "secret", "tags": tags})
    for path in ("%2F/admin", "shop/admin", "shop/app"):
        ask_rabbitmq("PUT", f"permissions/{path}",
                     dict.fromkeys(("configure", "write", "read"), ".*"))
    with connect_to_rabbitmq() as connection:
        for queue, (kind, count) in QUEUES.items():
            connection.channel().queue_declare(queue, durable=True,
                                               arguments={"x-queue-type": kind})
            publish(connection, queue, count)


def delete_the_shop(hosts):
    ask_rabbitmq("DELETE", "vhosts/shop")
    hosts[WARREN].ctl("delete_vhost shop")


def publish_emails(_hosts):
    with connect_to_rabbitmq() as connection:
        publish(connection, "emails", 500)


def migration_with_a_client():
    """When the destination has caught up, a client of RabbitMQ publishes and disconnects."""
    clients = []

    def cut_over(_hosts, line):
        if line.startswith("The destination has caught up"):
            with clients.pop() as connection:
                publish(connection, "orders", 10)

    return [lambda _hosts: clients.append(connect_to_rabbitmq()),
            Run(WARREN, "move_from", progress=PROGRESS_BAR, watch=cut_over)]


PAGES = {
    "migrate/configuration.md": [
        write_rabbitmq_conf,
        Run(WARREN, "--check", code=1),
        on(WARREN, "sed -i '/node_type/d' rabbitmq.conf"),
        Run(WARREN, "--check"),
    ],
    "migrate/definitions.md": [
        start_both_brokers,
        create_the_shop,
        Run(WARREN, "export_definitions"),
        Run(RABBIT, "export_definitions"),
        lambda hosts: shutil.copy(hosts[RABBIT].root / "definitions.json", hosts[WARREN].root),
        Run(WARREN, "import_definitions"),
        Run(WARREN, "list_queues", eventually=True),
        Run(WARREN, "list_users"),
    ],
    "migrate/overview.md": [
        Run(WARREN, "delete_vhost"),
        Run(WARREN, "--dry-run"),
        *migration_with_a_client(),
        Run(RABBIT, "list_queues", eventually=True),
        Run(WARREN, "list_queues", eventually=True),
        Run(WARREN, "move_from", progress=PROGRESS_BAR),
        Run(RABBIT, "list_queues", eventually=True),
    ],
    "migrate/messages.md": [
        delete_the_shop,
        create_the_shop,
        *migration_with_a_client(),
    ],
    "reference/http-api.md": [
        Run(WARREN, "curl", eventually=True),
    ],
    "develop/shovels.md": [
        publish_emails,
        Run(WARREN, "set_parameter"),
        Run(WARREN, "shovel_status", varies=r"warren@\w+", eventually=True),
        Run(WARREN, "delete_shovel"),
    ],
}
