"""A real Prometheus that scrapes nodes on this machine, and the expressions of Grafana's
dashboards."""

import contextlib
import json
import pathlib
import re
import subprocess
import tempfile
import urllib.parse
import urllib.request
from collections.abc import Iterator, Mapping
from typing import Any

from packages import need
from warren_cluster import ROOT, wait_until

MONITORING = ROOT / "deploy/monitoring"
# Prometheus 3 stores the bounds of buckets in this way, and RabbitMQ's newer dashboards ask for it.
BOUNDS_OF_VERSION_3 = [
    {"source_labels": ["__name__", "le"], "regex": f"rabbitmq_.*;{bound}", "target_label": "le",
     "replacement": f"{bound}.0" if bound < 10**6 else f"{bound:.0e}"}
    for bound in (*(10**power for power in range(2, 9)), 5 * 10**7)]


class Prometheus:
    def __init__(self, port: int) -> None:
        self.port = port

    def ask(self, path: str, **query: str) -> Any:
        url = f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(query)}"
        with urllib.request.urlopen(url, timeout=30) as reply:
            return json.load(reply)["data"]

    def series(self, expression: str) -> list[Any]:
        return self.ask("query", query=expression)["result"]

    def has_scraped(self, nodes: int, times: int) -> bool:
        with contextlib.suppress(OSError):
            return len(self.series(f"sum_over_time(up[5m]) >= {times}")) == nodes
        return False


@contextlib.contextmanager
def prometheus(port: int, targets: list[int]) -> Iterator[Prometheus]:
    """With Warren's alert rules. Each target has been scraped twice."""
    need({"prometheus": "prometheus"})
    config = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
              "rule_files": [str(MONITORING / "alerts.yml")],
              "scrape_configs": [{
                  "job_name": "warren", "metric_relabel_configs": BOUNDS_OF_VERSION_3,
                  "static_configs": [{"targets": [f"127.0.0.1:{target}" for target in targets]}]}]}
    with tempfile.TemporaryDirectory(prefix="prometheus-") as folder:
        pathlib.Path(folder, "prometheus.yml").write_text(json.dumps(config))
        process = subprocess.Popen(
            ["prometheus", f"--config.file={folder}/prometheus.yml", "--log.level=error",
             f"--storage.tsdb.path={folder}/data", f"--web.listen-address=127.0.0.1:{port}"])
        try:
            server = Prometheus(port)
            wait_until(lambda: server.has_scraped(len(targets), 2), 90, 0.25, "Prometheus")
            yield server
        finally:
            process.kill()
            process.wait()


def expressions_of(dashboard: Any) -> Iterator[str]:
    """Of panels and of variables, at any depth."""
    if isinstance(dashboard, list):
        for item in dashboard:
            yield from expressions_of(item)
    elif isinstance(dashboard, dict):
        for key, value in dashboard.items():
            if not isinstance(value, str):
                yield from expressions_of(value)
            elif key == "expr" and value:
                yield value
            elif key == "query" and (found := re.fullmatch(r"label_values\((.*),.*\)", value)):
                yield found[1]


def filled_in(expression: str, variables: Mapping[str, str]) -> str:
    """As Grafana sends it. A variable that is not given is empty."""
    known = {"__rate_interval": "1m", "__range": "1m", "__interval": "1m", **variables}
    return re.sub(r"\$\{?([A-Za-z_]\w*)\}?", lambda name: known.get(name[1], ""), expression)
