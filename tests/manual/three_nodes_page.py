"""The steps for docs/production/three-nodes.md, with only names, ports and folders changed."""

import json
import re
import shutil
import ssl
from typing import Any

import pika
from machines import LIMIT_S
from steps import Run, Skip, block, on
from warren_cluster import wait_until

PAGE = "production/three-nodes.md"
NAMES = {1: "one", 2: "two", 3: "three"}  # what `hostname` prints
IN_PACKAGES_TEST = "needs a machine of its own: tests/packages does it"
TYPED_PASSWORD = "PASSWORD\n"


def ports_of(node: Any) -> dict[str, int]:
    return {"5672": node.port, "15672": node.http_port, "5671": node.port + 10,
            "15671": node.http_port + 10, "15691": node.metrics_port + 10}


def new_machines(hosts: Any) -> None:
    hosts.aliases |= {" -g warren": "",  # the nodes run as the test's user
                      "host1 host2 host3": " ".join(f"{name},127.0.0.1" for name in NAMES.values())}
    for number, name in NAMES.items():
        node = hosts[number].configure(secret="")
        node.programs["hostname"] = f"echo {name}"
        hosts.aliases[f"certificates/host{number}"] = f"certificates/{name}"
        for shown in ("15671", "15691"):
            hosts.aliases[f"host{number}:{shown}"] = f"127.0.0.1:{ports_of(node)[shown]}"


def copy_the_files(hosts: Any) -> None:
    for number in (2, 3):
        shutil.copy(hosts[1].root / "warren.secret", hosts[number].root)
        shutil.copytree(hosts[1].root / "certificates" / NAMES[number],
                        hosts[number].root / NAMES[number])


def on_each(words: str) -> list[Any]:
    """Runs the page's command on host1, and the same one on the other two machines."""
    def repeat(hosts: Any) -> None:
        [command] = re.findall(rf"^\$ (.*{words}.*)", block(PAGE, "console", 1), re.M)
        for number in (2, 3):
            on(number, command)(hosts)
    return [Run(1, words), repeat]


def write_the_configuration(hosts: Any) -> None:
    for number in NAMES:
        node = hosts[number]
        folder = node.config.parent / "conf.d"
        files = {"cluster.conf": hosts.to_local(block(PAGE, "ini")),
                 "tls.conf": (folder / "tls.conf").read_text().replace(str(hosts[1].root), "")}
        for name, text in files.items():
            for shown, port in ports_of(node).items():
                text = re.sub(rf"(?m)(?<=[ :]){shown}$", str(port), text)
            (folder / name).write_text(node.below_root(text))


def a_client_connects_with_tls(hosts: Any) -> None:
    address = pika.URLParameters(f"amqps://admin:PASSWORD@127.0.0.1:{ports_of(hosts[2])['5671']}")
    trust = ssl.create_default_context(cafile=hosts[1].root / "certificates/clients/ca.pem")
    address.ssl_options = pika.SSLOptions(trust, address.host)
    with pika.BlockingConnection(address) as connection:
        connection.channel().queue_declare("orders", durable=True)


def imported_queues_are_spread(hosts: Any) -> None:
    queues = [{"name": f"imported{number}", "vhost": "/"} for number in range(6)]
    (hosts[1].root / "queues.json").write_text(json.dumps({"queues": queues}))
    hosts[1].ctl("import_definitions queues.json")
    wait_until(lambda: set(hosts[1].ctl("-s list_queues leader").split())
               == {hosts[number].name for number in NAMES}, LIMIT_S, 0.5, "a queue on each node")


PAGES = {
    PAGE: [
        new_machines,
        Skip("warren-tools", IN_PACKAGES_TEST),
        Run(1, "create_certificates"),
        Run(1, "/dev/urandom"),
        Run(1, "cp -r"),
        Skip("scp", "copy_the_files does it"),
        Skip("scp", "copy_the_files does it"),
        copy_the_files,
        Skip("groupadd", IN_PACKAGES_TEST),
        *on_each("mkdir"),
        *on_each("install -m"),
        *on_each("install -D"),
        *on_each("mv"),
        *on_each("rm -r"),
        write_the_configuration,
        Run(1, "apt install"),
        lambda hosts: [hosts[number].start() for number in (2, 3)],
        Run(1, "await_startup"),
        Run(1, "add_user", typed=TYPED_PASSWORD),
        Run(1, "set_user_tags"),
        Run(1, "set_permissions"),
        Run(1, "delete_user"),
        Run(1, "list_members", eventually=True),
        Run(1, "metrics", eventually=True),
        Run(1, "security_check", eventually=True),
        a_client_connects_with_tls,
        imported_queues_are_spread,
        Skip("apt purge", IN_PACKAGES_TEST),
    ],
}
