"""The pages for Prometheus, against what RabbitMQ 4.2 shows of the same clients; and
deploy/monitoring, against a real Prometheus. metrics_long.py has the long forms."""

import contextlib
import json
import re
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pika
import pytest
from metrics_page import Page, scrape
from metrics_prometheus import MONITORING, expressions_of, filled_in, prometheus
from metrics_scene import recorded_rows, rows_at, scene
from one_node import Node
from packages import need
from port_blocks import module_ports
from warren_cluster import HTTP_OFFSET, Cluster, wait_until

AMQP, OTHER_AMQP, CLUSTER, PROMETHEUS = (module_ports() + step for step in (0, 5, 10, 15))
ABOVE_HTTP = 20
METRICS = AMQP + 1 + ABOVE_HTTP
# docs/monitor/prometheus.md says why.
ABSENT = re.compile(r"""rabbitmq_(detailed_)?(
    erlang_(?!uptime)|\w+_reductions_|schema_db_|msg_store_|queue_index_|
    io_(read|seek|reopen|write_time)|stream_segments|queue_disk_|
    queue_process_memory|global_messages_dead_lettered_confirmed|
    queue_messages_paged_out|
    raft_(?!(term|commit_index|last_written_index|last_applied|snapshot_index|
            (max_)?commit_latency_seconds)$))""", re.VERBOSE)


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Node(AMQP, settings={"warren.reactors": 2}) as started:
        yield started.wait()


def test_names_types_labels_and_counts_are_those_of_rabbitmq() -> None:
    def differences() -> list[str]:
        ours = {row[:2]: row for row in rows_at(OTHER_AMQP + 1 + ABOVE_HTTP)}
        return [f"{row}: here {ours.get(row[:2])}" for row in recorded_rows()
                if not agrees(row, ours.get(row[:2]))]

    with Node(OTHER_AMQP, settings={"warren.reactors": 2}) as own:
        wait_until(lambda: is_serving(OTHER_AMQP + 1 + ABOVE_HTTP), what="the node")
        with scene(own.port):
            with contextlib.suppress(AssertionError):
                wait_until(lambda: not differences(), 30, 0.5)
            assert not (found := differences()), "\n".join(found)


def is_serving(port: int) -> bool:
    with contextlib.suppress(OSError):
        return scrape(port).sum("warren_serving") == 1
    return False


def agrees(theirs: tuple[str, ...], ours: tuple[str, ...] | None) -> bool:
    page, name, kind, labels, total = theirs
    if name.endswith("exchange_messages_confirmed_total") and page != "aggregated":
        return not ours
    if ABSENT.match(name) or not ours:
        return bool(ABSENT.match(name)) and not ours
    wanted = set(labels.split(","))
    if "_raft_" in name:  # a group holds many queues
        wanted -= {"vhost", "queue"}
    if re.search(r"channel_\w+_total|queue_(exchange_)?messages_published", name):
        wanted -= {"exchange", "exchange_vhost", "queue" if "channel_" in name else "channel"}
    if name == "rabbitmq_build_info":
        wanted |= {"product_name", "product_version"}
    return (kind, wanted, total) == (ours[2], set(ours[3].split(",")), ours[4])


def test_counters_do_not_fall_when_their_channel_and_queue_go(node: Node) -> None:
    def counters() -> dict[str, float]:
        page = scrape(METRICS)
        return {name: page.sum(name) for name, kind in page.types.items()
                if kind == "counter" and "_packets_" not in name}

    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", node.port)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        queue = channel.queue_declare("", exclusive=True).method.queue
        channel.basic_publish("", queue, b"once")
        channel.basic_get(queue, auto_ack=True)
        before = counters()
    wait_until(lambda: scrape(METRICS).sum("rabbitmq_connections") == 0, what="its end")
    assert before["rabbitmq_channel_get_total"] > 0
    assert not [name for name, value in counters().items() if value < before[name]]


def test_any_name_survives_and_the_detailed_page_chooses(node: Node) -> None:
    odd = 'a "b" \\n + ü}'
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", node.port)) as connection:
        channel = connection.channel()
        for name in (odd, "plain"):
            channel.queue_declare(name, exclusive=True)

        def listed(query: str) -> set[str]:
            page = scrape(METRICS, f"/metrics/detailed?{query}")
            return {each.labels["queue"] for each in page.find("rabbitmq_detailed_queue_messages")}

        family = "family=queue_coarse_metrics"
        assert listed(family) == listed(f"{family}&vhost=%2F&vhost=other") == {odd, "plain"}
        assert listed(f"{family}&queue=plain") == {"plain"}
        assert listed(f"{family}&vhost=other") == listed("family=queue_metrics") == set()
        scrape(METRICS, f"/metrics/detailed?{family}&family=queue_metrics&family=unknown"
                        "&family=queue_consumer_count")


def test_promtool_finds_nothing_wrong(node: Node) -> None:
    need({"promtool": "prometheus"})
    subprocess.run(["promtool", "check", "config", MONITORING / "prometheus.yml"], check=True)
    subprocess.run(["promtool", "test", "rules", MONITORING / "alerts_test.yml"], check=True)
    done = subprocess.run(["promtool", "check", "metrics"], text=True, capture_output=True,
                          input=scrape(METRICS, "/metrics/per-object").text, check=False)
    # Some of RabbitMQ's names break Prometheus's rules of style.
    assert not [line for line in done.stderr.splitlines() if not line.startswith("rabbitmq_")]


def test_a_taken_port_ends_the_start_only_if_it_was_asked_for() -> None:
    port = OTHER_AMQP + 1 + ABOVE_HTTP
    with socket.create_server(("127.0.0.1", port)):
        with Node(OTHER_AMQP) as unasked:
            assert f"127.0.0.1:{port}" in unasked.wait().log.read_text()
        with Node(OTHER_AMQP, settings={"prometheus.tcp.port": port}) as asked:
            assert asked.process.wait(30) != 0
            assert "prometheus.tcp.port" in asked.last_words()


class TestThreeNodes:
    PORTS = tuple(CLUSTER + HTTP_OFFSET + ABOVE_HTTP + number for number in range(3))

    @pytest.fixture(scope="class")
    def three(self) -> Iterator[Cluster]:
        cluster = Cluster(base_port=CLUSTER)
        try:
            cluster.quickstart("start", "--tls")  # some metrics need a certificate
            for number in (1, 2, 3):
                with cluster.connect(number) as connection:
                    channel = connection.channel()
                    channel.confirm_delivery()
                    channel.queue_declare(f"q{number}", durable=True)
                    for _ in range(number):
                        channel.basic_publish("", f"q{number}", b"four")
            yield cluster
        finally:
            cluster.destroy()

    def total(self, name: str, nodes: int = 3) -> float:
        return sum(scrape(port).sum(name) for port in self.PORTS[:nodes])

    def test_sums_over_nodes_count_everything_once(self, three: Cluster) -> None:
        wanted = {"rabbitmq_queues": 3, "rabbitmq_queue_messages_ready": 6,
                  "rabbitmq_queue_messages_bytes": 24, "rabbitmq_queues_created_total": 3,
                  "rabbitmq_global_messages_confirmed_total": 6,
                  "warren_raft_leader": len(three.groups(1))}
        wait_until(lambda: {name: self.total(name) for name in wanted} == wanted, what=str(wanted))
        assert self.total("warren_raft_commit_duration_seconds_count") >= 6
        assert self.total("warren_store_batch_entries_sum") >= 2 * 6
        roles = [sample.labels["membership"] for port in self.PORTS for sample in
                 scrape(port, "/metrics/per-object").find("rabbitmq_queue_info", queue="q1")]
        assert sorted(roles) == ["follower", "follower", "leader"]

    def test_prometheus_finds_series_for_our_dashboard_and_rules(
            self, three: Cluster, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
        # The metrics of backups and of the archive are absent until then.
        three.ctl(1, "backup", str(tmp_path))
        three.ctl(1, "start_archive", f"file:{tmp_path_factory.mktemp('archive')}")
        dashboard = json.loads((MONITORING / "dashboard.json").read_text())
        panel_ids = [panel["id"] for panel in dashboard["panels"]]
        assert len(set(panel_ids)) == len(panel_ids)
        variables = {"instance": ".*", "cluster": f"quickstart-{CLUSTER}"}
        asked = {filled_in(expression, variables) for expression in expressions_of(dashboard)}
        with prometheus(PROMETHEUS, list(self.PORTS)) as server:
            rules = [rule for group in server.ask("rules")["groups"] for rule in group["rules"]]
            asked |= {name for rule in rules
                      for name in re.findall(r"\b(?:warren|rabbitmq)_\w+", rule["query"])}
            # These need a revocation list and an external back end. tls/expiry_test.py and
            # auth/outage_test.py check their samples.
            for name in ("warren_crl_expiring", "warren_auth_backend_unavailable"):
                asked.remove(name)
            # It needs a group. kafka/kafka_operations_test.py checks its samples.
            asked.remove(next(one for one in asked if "warren_kafka_group_lag" in one))
            assert len(asked) > 30
            for expression in asked:  # a late scrape makes a series stale for a moment
                wait_until(lambda it=expression: server.series(it), what=expression)
            assert not [rule["name"] for rule in rules if rule["health"] == "err"]
        three.ctl(1, "stop_archive")

    def test_lost_nodes_show_as_elections_lag_and_an_old_majority(self, three: Cluster) -> None:
        def pages() -> list[Page]:
            return [scrape(port) for port in self.PORTS[:2]]

        def age() -> float:
            found = scrape(self.PORTS[0]).find("warren_raft_last_majority_age_seconds")
            return min(sample.value for sample in found)

        wait_until(lambda: scrape(self.PORTS[2]).sum("warren_raft_leader") > 0, what="a lead")
        elections, lost = self.total("warren_raft_elections_total", 2), three.node(3)["name"]
        three.kill(3)
        wait_until(lambda: self.total("warren_raft_elections_total", 2) > elections)
        wait_until(lambda: any(page.sum("warren_raft_replica_lag_entries", replica=lost) > 0
                               for page in pages()), what="lag")
        wait_until(lambda: all(page.sum("warren_raft_replica_up", replica=lost) == 0
                               and page.sum("rabbitmq_unreachable_cluster_peers_count") == 1
                               for page in pages()), what="a replica that is away")
        wait_until(lambda: age() < 1, what="a majority")
        three.kill(2)
        wait_until(lambda: age() > 2 and not is_serving(self.PORTS[0]), what="no majority")
