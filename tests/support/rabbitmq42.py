"""A real RabbitMQ 4.2 of the test's own, from conda-forge. `with RabbitMQ(port) as rabbit:` serves
AMQP at `port` and the HTTP API 10000 above it, and takes the next two ports too. `version` selects
another release."""

import pathlib
import subprocess
from collections.abc import Iterable

import conda_forge
import rabbitmq

HOME = conda_forge.CACHE / "rabbitmq-4.2"
PROGRAMS = HOME / "lib/rabbitmq/sbin"


def fetch(version: str = "4.2") -> pathlib.Path:
    """Installs the release if necessary, and returns its folder."""
    return conda_forge.fetch(f"rabbitmq-server={version}", f"rabbitmq-{version}",
                             "lib/rabbitmq/sbin")


class RabbitMQ(rabbitmq.RabbitMQ):
    """`plugins` are enabled beside management; `config` is added to its rabbitmq.conf."""

    def __init__(self, port: int, plugins: Iterable[str] = (), config: str = "",
                 version: str = "4.2") -> None:
        super().__init__(port, fetch(version), ["rabbitmq_management", *plugins], config)

    def evaluate(self, erlang: str) -> None:
        subprocess.run([self.home / "lib/rabbitmq/sbin/rabbitmqctl", "eval", erlang],
                       env=self.environment(), check=True, timeout=600)

    def switch_plugin(self, name: str, is_on: bool) -> None:
        subprocess.run([self.home / "lib/rabbitmq/sbin/rabbitmq-plugins", "--quiet",
                        "enable" if is_on else "disable", name],
                       env=self.environment(), check=True, timeout=600)
