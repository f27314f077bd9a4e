"""A real RabbitMQ 4.2 of the test's own, from conda-forge. `with RabbitMQ(port) as rabbit:` serves
AMQP at `port` and the HTTP API 10000 above it, and takes the next two ports too. `version` selects
another release."""

import contextlib
import os
import pathlib
import signal
import subprocess
from collections.abc import Iterable, Iterator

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


class ClusterNode(RabbitMQ):
    """Joins the node at the port `first`, which runs the epmd of all."""

    def __init__(self, port: int, first: int) -> None:
        super().__init__(port, config="".join(
            f"cluster_formation.classic_config.nodes.{one} = rabbit{one}@localhost\n"
            for one in {first, port}))
        self.first = first
        (self.data / ".erlang.cookie").touch(0o600)
        (self.data / ".erlang.cookie").write_text(f"cluster{first}")

    def environment(self) -> dict[str, str]:
        return super().environment() | {"ERL_EPMD_PORT": str(self.first + 2),
                                        "RABBITMQ_NODENAME": f"rabbit{self.port}@localhost"}

    def launch_epmd(self) -> None:
        if self.port == self.first and not self.processes:
            super().launch_epmd()

    def kill(self) -> None:
        """Keeps the data for the next start()."""
        server = self.processes.pop()
        os.killpg(server.pid, signal.SIGKILL)
        server.wait()


@contextlib.contextmanager
def three_nodes(port: int) -> Iterator[list[ClusterNode]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(ClusterNode(port + step, port)) for step in (0, 3, 6)]
