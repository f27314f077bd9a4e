"""The steps for the pages in docs/monitor.

They continue with the cluster of production_pages.py, in which the user guest is deleted.
"""

import shutil
import subprocess

import pika
from machines import LIMIT_S, TESTS
from port_blocks import reserve_ports
from steps import NODE, Run, block, fail, on
from warren_cluster import wait_until

PROMETHEUS = f"127.0.0.1:{reserve_ports()}"


def the_log_level_has_changed(hosts):
    wait_until(lambda: "an operator set the log level to debug" in hosts[1].log.read_text(),
               LIMIT_S, what="the line in the log")


def configure_prometheus(hosts):
    """It runs on host4."""
    shutil.copy(TESTS.parent / "deploy/monitoring/alerts.yml", hosts[4].root)
    (hosts[4].root / "prometheus.yml").write_text(
        hosts.to_local(block("monitor/prometheus.md", "yaml")) + "global: {scrape_interval: 2s}\n")


def start_prometheus(hosts):
    hosts.aliases["localhost:9090"] = PROMETHEUS
    process = hosts.others.enter_context(subprocess.Popen(
        ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series",
         f"--web.listen-address={PROMETHEUS}", "--log.level=error"], cwd=hosts[4].root))
    hosts.others.callback(process.kill)


def publish(hosts):
    """Three messages to the queue orders, and one that matches no binding."""
    address = pika.URLParameters(f"amqp://admin:PASSWORD@127.0.0.1:{hosts[1].port}")
    with pika.BlockingConnection(address) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("orders", durable=True)
        for exchange in ("", "", "", "amq.direct"):
            channel.basic_publish(exchange, "orders", bytes(100))


def host1_leads_orders(hosts):
    transfer = hosts.to_local("warrenctl transfer_leadership orders warren@host1")
    wait_until(lambda: hosts[1].run(transfer)[0] == 0, LIMIT_S, 0.1, "host1 to lead the queue")


PAGES = {
    "monitor/health-checks.md": [
        Run(1, "ping"),
        Run(1, "ready", eventually=True),
        Run(1, "alarms", eventually=True),
        Run(1, "list_members", eventually=True),
    ],
    "monitor/logs.md": [
        Run(1, "set_log_level"),
        the_log_level_has_changed,
        on(1, "warrenctl set_log_level info"),
    ],
    "monitor/audit.md": [
        Run(1, "journalctl"),
        Run(1, "enable"),
        Run(1, "list_exchanges"),
        Run(1, "disable"),
    ],
    "production/security.md": [
        on(1, "warrenctl add_user guest guest"),
        Run(1, "security_check", code=69),
        on(1, "warrenctl delete_user guest", "warrenctl security_check"),
    ],
    "monitor/prometheus.md": [
        Run(4, "warren_serving", eventually=True),
        configure_prometheus,
        Run(4, "promtool check"),
        start_prometheus,
        publish,
        Run(4, "promtool query", varies=r"@\[.*\]", eventually=True),
        host1_leads_orders,
        Run(4, "detailed", eventually=True),
    ],
    "overview/concepts.md": [
        Run(1, "list_queues", varies=rf"\d+ {NODE}", eventually=True),
    ],
    "monitor/alerts.md": [
        fail(3),
        Run(1, "list_members", eventually=True),
        Run(1, "list_queues", eventually=True),
        Run(1, "tcp_sockets", varies=r"(?<=max_tcp_sockets )\d+", eventually=True),
        Run(1, "list_groups", varies=NODE, eventually=True),
        Run(1, "write_age", eventually=True),
        Run(1, "dropped", eventually=True),
        # The commands that the procedures name in their text.
        on(1, "warrenctl alarms", "warrenctl memory_breakdown", "warrenctl list_bindings",
           "warrenctl list_connections name user send_pend peer_host node",
           "warrenctl list_groups group leader term members lag queues"),
    ],
}
