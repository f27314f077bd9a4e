"""The steps for docs/operate/backup.md."""

from typing import Any

from operate_pages import has_orders, three_nodes
from steps import Run, on

NAME = r"\d{8}T\d{6}Z"


def add_a_shovel(hosts: Any) -> None:
    on(1, """warrenctl set_parameter shovel drain '{"src-uri": "amqp://", "src-queue": "old", """
          """"dest-uri": "amqp://", "dest-queue": "orders"}'""")(hosts)


PAGES = {
    "operate/backup.md": [
        three_nodes,
        add_a_shovel,
        Run(1, "backup --keep", varies=NAME, progress="Pausing .*"),
        Run(1, "verify_backup", varies=NAME),
        on(1, "warrenctl purge_queue orders"),
        Run(1, "--queue orders", varies=NAME),
        has_orders(2),
        lambda hosts: hosts.bootstrap(2),
        Run(1, "restore", varies=NAME),
        Run(1, "list_queues"),
        has_orders(2),
        Run(1, "resume_shovel"),
    ],
}
