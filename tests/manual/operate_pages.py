"""The steps for the pages in docs/operate.

The upgrade starts from the latest release, which released.py provides.
"""

import random
import shutil

import pytest
import released
from machines import LIMIT_S
from steps import NODE, Run, Skip, fail, on
from warren_cluster import wait_until

TIMED_OUT = 75
PROGRESS = r"\d+ s .*"
PLACEMENT = r"^\d+ .*\[.*\]"  # a group with its leader and members
BODIES = [random.Random(number).randbytes(16000) for number in range(3)]  # stored uncompressed


def three_nodes(hosts):
    hosts.bootstrap(3)
    publish_orders(hosts[1])


def five_nodes(hosts):
    hosts.bootstrap(5)
    publish_orders(hosts[1])


def publish_orders(node):
    with node.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("orders", durable=True)
        for body in BODIES:
            channel.basic_publish("", "orders", body, mandatory=True)


def has_orders(number):
    """The node delivers all messages. They stay in the queue."""
    def check(hosts):
        with hosts[number].ready().connect() as connection:
            deliveries = connection.channel().consume("orders", inactivity_timeout=LIMIT_S)
            assert [next(deliveries)[2] for _ in BODIES] == BODIES
    return check


def all_groups_exist(hosts):
    wait_until(lambda: "12" in hosts[1].ctl("-s list_groups group").split(), LIMIT_S, 0.1,
               "the groups of the fifth node")


def removed_nodes_stop(hosts):
    assert [hosts[number].process.wait(LIMIT_S) for number in (4, 5)] == [0, 0]


def a_removal_that_cannot_finish(hosts):
    """Some group has two of its three replicas on host4 and host5, which are down."""
    for number in (4, 5):
        hosts[number].kill()
    leave = hosts.to_local("warrenctl --timeout 0.5 leave warren@host4 warren@host5")
    wait_until(lambda: hosts[1].run(leave)[0] == TIMED_OUT, LIMIT_S, what="the removal to begin")


def the_removal_is_cancelled(hosts):
    """It also brings host5 back, so that every group has a quorum."""
    hosts[5].start().ready()
    wait_until(lambda: f"{hosts[5].name}\trunning" in hosts[1].ctl("list_members"), LIMIT_S, 0.1,
               "host5 to be a running member")


def all_nodes_run(hosts):
    wait_until(lambda: hosts[2].ctl("-s list_members state").split() == ["running"] * 3, LIMIT_S,
               0.1, "all nodes to run")


def is_no_member(number):
    def check(hosts):
        assert hosts[number].name not in hosts[1].ctl("list_members")
    return check


def three_nodes_of_the_last_release(hosts):
    try:
        hosts.bootstrap(3, server=released.server())
    except released.HistoryIsMissing as missing:
        pytest.skip(str(missing))
    publish_orders(hosts[1])


def upgrade(number):
    return on(number, "apt install ./warren-*.deb", "warrenctl await_startup")


def damage_a_message_file(hosts):
    """Flips a bit on host3, after a backup. The scrub finds it 5 s after the start."""
    node = hosts[3]
    has_orders(3)(hosts)
    node.stop().start().ready()  # a start moves the write-ahead log into files
    file = next(file for file in (node.data / "store").glob("*.blob")
                if BODIES[1] in file.read_bytes())
    (node.root / "backup/store").mkdir(parents=True)
    shutil.copy(file, node.root / "backup/store")
    hosts.aliases["000021.blob"] = file.name
    with file.open("r+b") as opened:
        opened.seek(file.read_bytes().index(BODIES[1]) + 100)
        opened.write(bytes([BODIES[1][100] ^ 1]))


def raise_the_alarm(hosts):
    """tests/cluster/members/disk_loss_test.py raises it with a real second history."""
    (hosts[1].data / "data-loss-alarm").write_text("Possible data loss")
    wait_until(lambda: "Possible data loss" in hosts[1].ctl("status"), what="the alarm")


def the_alarm_ends(hosts):
    wait_until(lambda: "Possible data loss" not in hosts[1].ctl("status"), what="the alarm's end")


IN_KUBERNETES_TEST = "needs Kubernetes: kubernetes_pages_long.py runs it"

PAGES = {
    "operate/add-node.md": [
        three_nodes,
        lambda hosts: hosts[4].configure(*hosts.settings),
        Run(4, "mkdir"),
        Run(4, "cluster.join"),
        Run(4, "apt install"),
        Run(4, "await_startup"),
        lambda hosts: hosts[5].start(),  # it runs alone
        Run(1, "list_members", varies=r"\b[78]\b", eventually=True),
        has_orders(4),
        Skip("scale", IN_KUBERNETES_TEST),
        Skip("rollout", IN_KUBERNETES_TEST),
        on(5, "warrenctl await_startup"),
        Run(5, "join_cluster", progress=PROGRESS),
        has_orders(5),
    ],
    "operate/remove-node.md": [
        # It continues with the cluster of add-node.md.
        all_groups_exist,
        Run(1, "leave", progress=PROGRESS),
        removed_nodes_stop,
        Run(4, "systemctl disable"),
        Run(1, "list_members", eventually=True),
        Run(4, "systemctl enable"),
        has_orders(4),
        five_nodes,
        a_removal_that_cannot_finish,
        Run(1, "leave --cancel"),
        the_removal_is_cancelled,
        Run(1, "forget_cluster_node", progress=PROGRESS),
        is_no_member(4),
        Skip("exec", IN_KUBERNETES_TEST),
        Skip("scale", IN_KUBERNETES_TEST),
    ],
    "operate/replace-node.md": [
        three_nodes,
        Run(3, "systemctl stop"),
        Run(1, "list_groups", varies=NODE + r"(?= \[)", eventually=True),
        Run(3, "mv"),
        Run(3, "systemctl start"),
        Run(3, "await_startup"),
        Run(1, "list_members", eventually=True),
        Run(3, "rm"),
        has_orders(3),
        Run(1, "set_catch_up_rate 200MiB"),
        Run(1, "list_members name catch_up_rate", eventually=True),
        Run(1, "set_catch_up_rate default"),
        fail(3),
        lambda hosts: hosts[4].configure(hosts.to_local("cluster.join = host1")).start().ready(),
        on(1, "warrenctl forget_cluster_node warren@host3"),
        is_no_member(3),
        has_orders(4),
        Skip("delete pvc", IN_KUBERNETES_TEST),
        Skip("delete pod", IN_KUBERNETES_TEST),
    ],
    "operate/maintenance.md": [
        three_nodes,
        Run(2, "await_online_quorum_plus_one", progress=PROGRESS),
        Run(2, "drain", progress=PROGRESS),
        Run(2, "list_members", eventually=True),
        Run(2, "systemctl stop"),
        Run(2, "systemctl start"),
        Run(2, "await_startup"),
        all_nodes_run,
        on(2, "warrenctl drain"),
        Run(2, "revive"),
        has_orders(2),
        Run(1, "transfer_leadership", varies=PLACEMENT, progress=PROGRESS),
        Run(1, "list_queues", eventually=True),
        Run(1, "rebalance", varies=PLACEMENT, progress=PROGRESS),
    ],
    "operate/upgrade.md": [
        three_nodes_of_the_last_release,
        Run(1, "apt install"),
        Run(1, "await_startup"),
        upgrade(2),
        upgrade(3),
        Run(1, "cluster_status", varies=r"\+\S+", eventually=True),
        Run(1, "list_feature_flags"),
        Run(1, "--allow-downgrades"),
        Run(1, "await_startup"),
        has_orders(1),
        upgrade(1),
        Run(1, "enable_feature_flag", eventually=True),
        Run(1, "list_feature_flags", eventually=True),
        has_orders(1),
    ],
    "operate/quorum-loss.md": [
        three_nodes,
        fail(2, 3),
        Run(1, "list_groups", eventually=True),
        Run(2, "systemctl start"),
        Run(1, "list_queues", eventually=True),
        has_orders(1),
        fail(2),
        Run(1, "force_recovery", typed="example\n", shows=r"orders .*\d\d:\d\d:\d\d"),
        Run(1, "list_members", eventually=True),
        Run(1, "list_queues", eventually=True),
        has_orders(1),
    ],
    "operate/damaged-store.md": [
        three_nodes,
        damage_a_message_file,
        Run(3, "metrics", eventually=True),
        Run(3, "journalctl"),
        Run(3, "systemctl stop"),
        Run(3, "cp"),
        Run(3, "systemctl start"),
        has_orders(3),
        # The choice of a history, with one history only.
        Run(3, "systemctl stop"),
        Run(3, "mv"),
        Run(1, "systemctl restart"),
        on(2, "systemctl restart --no-block warren"),
        Run(3, "systemctl start"),
        has_orders(3),
        raise_the_alarm,
        Run(1, "rm"),
        the_alarm_ends,
    ],
    "operate/command-line.md": [
        three_nodes,
        on(1, "warrenctl add_user admin 'a long password'",
           "warrenctl set_user_tags admin administrator"),
        Run(1, "list_users"),
        Run(1, "-n host2"),
        Run(1, "--formatter json"),
    ],
}
