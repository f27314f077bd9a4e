"""The steps for the pages in docs/production. All use the cluster that the first page sets up."""

import shutil

import network
from steps import Run, Skip, block, on

UNAVAILABLE = 69
TYPED_PASSWORD = "PASSWORD\n"
IN_PACKAGES_TEST = "needs a machine of its own: tests/packages does it"


def new_machines(hosts):
    hosts.aliases[" -g warren"] = ""  # the nodes run as the test's user
    for number in (1, 2, 3):
        hosts[number].configure(secret="")


def copy_the_secret(hosts):
    for number in (2, 3):
        shutil.copy(hosts[1].root / "warren.secret", hosts[number].root / "etc/warren/secret")


def write_the_configuration(without=None):
    def write(hosts):
        settings = hosts.to_local(block("production/three-nodes.md", "ini"))
        settings = settings.replace("0.0.0.0", "127.0.0.1")
        if without:
            settings = settings.replace(without, f"# {without}")
        for number in (1, 2, 3):
            file = hosts[number].config.parent / "conf.d/cluster.conf"
            file.parent.mkdir(exist_ok=True)
            file.write_text(hosts[number].below_root(settings))
    return write


def write_the_firewall_rules(hosts):
    (hosts[1].root / "warren.nft").write_text(block("production/network.md", "text"))


def remove_the_secret(hosts):
    """As the section "Change or remove the secret" says."""
    nodes = [hosts[number].stop() for number in (1, 2, 3)]
    write_the_configuration(without="cluster.secret_file")(hosts)
    for node in nodes:
        node.start()
    for node in nodes:
        assert "cluster.secret" in node.ready().ctl("status")


def add_the_secret(number):
    return on(number,
              "echo 'cluster.secret_file = /etc/warren/secret' > /etc/warren/conf.d/secret.conf",
              "service warren restart")


PAGES = {
    "production/three-nodes.md": [
        new_machines,
        Run(1, "/dev/urandom"),
        Skip("scp", "copy_the_secret does it"),
        Skip("scp", "copy_the_secret does it"),
        copy_the_secret,
        Skip("groupadd", IN_PACKAGES_TEST),
        Run(1, "mkdir"),
        Run(1, "install -m"),
        Run(1, "rm"),
        write_the_configuration(),
        Run(1, "apt install"),
        lambda hosts: [hosts[number].start() for number in (2, 3)],
        Run(1, "await_startup"),
        Run(1, "add_user", typed=TYPED_PASSWORD),
        Run(1, "set_user_tags"),
        Run(1, "set_permissions"),
        Run(1, "delete_user"),
        Run(4, "list_members", eventually=True),
        Run(4, "status", eventually=True),
        Run(4, "ready", eventually=True),
        Run(4, "metrics", eventually=True),
        Skip("apt purge", IN_PACKAGES_TEST),
    ],
    "production/access-control.md": [
        Run(1, "add_vhost"),
        Run(1, "add_user orders", typed=TYPED_PASSWORD),
        Run(1, "set_permissions"),
        Run(1, "list_permissions"),
        Run(1, "set_topic_permissions"),
        Run(1, "add_user monitor", typed=TYPED_PASSWORD),
        Run(1, "set_user_tags"),
        Run(1, "set_user_limits"),
        Run(1, "set_vhost_limits"),
        on(1, "warrenctl clear_user_limits orders all", "warrenctl clear_vhost_limits -p shop",
           "warrenctl delete_user orders", "warrenctl delete_vhost shop"),
    ],
    "production/memory.md": [
        on(1, "warrenctl set_vm_memory_high_watermark absolute 1MiB"),
        Run(1, "check_alarms", code=UNAVAILABLE, eventually=True),
        Run(1, "set_vm_memory_high_watermark"),
        Run(1, "status", eventually=True),
    ],
    "production/disk.md": [
        Run(1, "set_disk_free_limit"),
        Run(1, "status", varies=r"(?<=Free disk space: ).*", eventually=True),
    ],
    "production/configuration.md": [
        Run(1, "tee"),
        Run(1, "--check"),
        Run(1, "service warren restart"),
        Run(1, "await_startup"),
        Run(1, "environment"),
    ],
    "production/network.md": [
        Run(1, "listeners", varies=r"0\.0\.0\.0|127\.0\.0\.1"),
        write_the_firewall_rules,
        # The rules are loaded into an empty network namespace, which checks only their syntax.
        Skip("nft", reason) if (reason := network.missing()) else Run(1, "nft"),
        remove_the_secret,
        Run(1, "/dev/urandom"),
        copy_the_secret,
        Run(1, "install -m"),
        Run(1, "tee"),
        Run(1, "service warren restart"),
        Run(1, "await_startup"),
        add_the_secret(2),
        add_the_secret(3),
        Run(1, "status", eventually=True),
    ],
}
