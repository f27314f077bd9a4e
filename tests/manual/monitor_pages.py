"""The steps for the pages in docs/monitor.

They continue with the cluster of production_pages.py, in which the user guest is deleted.
"""

import re
import shutil
import subprocess

import pika
from machines import LIMIT_S, TESTS
from port_blocks import reserve_ports
from steps import DOCS, NODE, Run, block, fail, on
from warren_cluster import wait_until

PROMETHEUS_PAGE = "monitor/prometheus.md"
PROMETHEUS = f"127.0.0.1:{reserve_ports()}"


def prose_of(page, heading):
    return (DOCS / page).read_text().split(f"\n## {heading}\n")[1].split("```")[0]


def the_log_level_has_changed(hosts):
    wait_until(lambda: "an operator set the log level to debug" in hosts[1].log.read_text(),
               LIMIT_S, what="the line in the log")


def configure_prometheus(hosts):
    """It runs on host4."""
    shutil.copy(TESTS.parent / "deploy/monitoring/alerts.yml", hosts[4].root)
    shown = block(PROMETHEUS_PAGE, "yaml")
    [targets] = re.findall(r"targets: .*", shown)
    families = re.findall(r"family=(queue_\w+)(?=[&`])", prose_of(PROMETHEUS_PAGE, "Alerts"))
    detailed = (f"  - {{job_name: queues, metrics_path: /metrics/detailed, "
                f"params: {{family: {families}}}, static_configs: [{{{targets}}}]}}\n")
    (hosts[4].root / "prometheus.yml").write_text(
        hosts.to_local(shown + detailed) + "global: {scrape_interval: 2s}\n")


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


def own_rules_fire(hosts):
    """The queue orders has three messages and no consumer, and there has been no backup."""
    rules = block(PROMETHEUS_PAGE, "yaml", 1)
    (hosts[4].root / "own.yml").write_text(rules)
    on(4, "promtool check rules own.yml")(hosts)
    expressions = dict(re.findall(r"alert: (\w+)\n +expr: (.*)", rules))

    def has_result(expression):
        code, output = hosts[4].run(
            hosts.to_local(f"promtool query instant http://localhost:9090 '{expression}'"))
        assert code == 0, output
        return "=>" in output

    wait_until(lambda: has_result(expressions["QueueWithoutConsumers"]), LIMIT_S, 0.5,
               "the rule for a queue without consumers")
    assert has_result(expressions["NoBackup"])
    for name in ("QueueBacklog", "DamagedFiles"):
        assert not has_result(expressions[name])
        assert has_result(expressions[name].partition(" > ")[0])


def run_the_listings_of_the_runbook(hosts):
    text = (DOCS / "monitor/troubleshooting.md").read_text()
    commands = re.findall(r"`(warrenctl (?:list|status|memory_breakdown|certificates)[^`]*)`", text)
    assert commands
    on(1, *sorted(set(commands)))(hosts)


def host1_leads_orders(hosts):
    transfer = hosts.to_local("warrenctl transfer_leadership orders warren@host1")
    wait_until(lambda: hosts[1].run(transfer)[0] == 0, LIMIT_S, 0.1, "host1 to lead the queue")


PAGES = {
    "monitor/health-checks.md": [
        Run(1, "ping"),
        Run(1, "ready", eventually=True),
        Run(1, "alarms", eventually=True),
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
        own_rules_fire,
        host1_leads_orders,
        Run(4, "detailed", eventually=True),
    ],
    "overview/concepts.md": [
        Run(1, "list_queues", varies=rf"\d+ {NODE}", eventually=True),
    ],
    "monitor/troubleshooting.md": [
        fail(3),
        Run(1, "list_members", eventually=True),
        Run(1, "list_groups", varies=NODE, eventually=True),
        run_the_listings_of_the_runbook,
    ],
}
