"""A Cluster whose nodes are hosts of a Network: each has its link to the others cut, slowed down or
given another address, while clients reach all of them."""

import json
import subprocess

import network
from warren_cluster import BUILD, QUICKSTART, Cluster

CLUSTER_OFFSET = 20000  # deploy/quickstart's rule


class NetworkCluster(Cluster):
    """REQUIRES: network.enter() was called.

    Several clusters can be on one `shared_network`, which their caller closes. Each has the hosts
    from its `first_host` on.
    """

    def __init__(self, nodes=3, base_port=None, settings=(), programs=BUILD, *,
                 shared_network=None, first_host=1):
        super().__init__(nodes, base_port, settings=settings, programs=programs)
        self.network = shared_network or network.Network(nodes)
        self.owns_network = not shared_network
        self.first_host = first_host

    def host_number(self, node):
        return self.first_host + node - 1

    def host(self, node):
        return self.network.for_clients(self.host_number(node))

    def name_of(self, node):
        return f"warren{node}@{self.network.name(self.host_number(node))}"

    def node(self, number):
        return super().node(number) | {"name": self.name_of(number)}

    def settings_of(self, node):
        peers = self.base_port + CLUSTER_OFFSET
        return [*self.settings, "loopback_users=none",
                "management.tcp.ip=0.0.0.0", f"node.name={self.name_of(node)}",
                f"listeners.tcp.default=0.0.0.0:{self.port(node)}",
                f"cluster.listener=0.0.0.0:{peers + node - 1}",
                *(f"cluster_formation.classic_config.nodes.{other}={self.name_of(other)}:"
                  f"{peers + other - 1}" for other in range(1, self.nodes + 1))]

    def begin_to_resume(self, node):
        command = [*self.network.within(self.host_number(node)), str(QUICKSTART), "resume",
                   str(node), "--data", str(self.data), "--build-dir", str(self.programs),
                   "--reset-settings"]
        for setting in self.settings_of(node):
            command += ["--set", setting]
        return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                text=True)

    def resume(self, *nodes):
        starting = [self.begin_to_resume(node) for node in nodes]
        said = [process.communicate(timeout=120)[0] for process in starting]
        if any(process.returncode for process in starting):
            raise AssertionError("\n".join(said) + self.logs())

    def start(self):
        (self.data / "cluster.json").write_text(
            json.dumps({"base_port": self.base_port, "nodes": self.nodes}))
        self.resume(*range(1, self.nodes + 1))
        return self

    def restart(self):
        self.stop()
        self.resume(*range(1, self.nodes + 1))

    def destroy(self):
        super().destroy()
        if self.owns_network:
            self.network.close()
