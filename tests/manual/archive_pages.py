"""The steps for the archive's pages in docs/operate. A shared folder stands for the bucket."""

import json
import shutil
import socket
import time
from typing import Any

from backup_page import NAME
from machines import LIMIT_S
from operate_pages import PROGRESS, has_orders, three_nodes
from steps import Run, on
from warren_cluster import wait_until

URL = "s3://backups/orders"
TIME = r"\d{4}-\d\d-\d\dT[\d:.]+Z"
VARYING = rf"(?:s3|file):\S+|{TIME}|[\d.]+ MiB in \d+ objects|(?<=Lag: )[\d.]+"
GAP = "Gap: .*"  # a stall of 5 s leaves one, which is listed from then on


def use_a_folder(hosts: Any) -> None:
    hosts.aliases[URL] = f"file:{hosts[1].root.parent}/archive"


def await_moment(hosts: Any) -> str:
    """Returns the time of a moment that has everything which is confirmed now."""
    now_ms = time.time() * 1000

    def newer_moment() -> Any:
        status = json.loads(hosts[1].ctl("archive_status --formatter json"))
        return (status["newest_ms"] or 0) > now_ms and status["newest"]
    return str(wait_until(newer_moment, LIMIT_S, 0.5, "a new moment"))


def purge_by_mistake(hosts: Any) -> None:
    on(1, "warrenctl add_user admin PASSWORD", "warrenctl set_user_tags admin administrator",
       "warrenctl set_permissions admin '.*' '.*' '.*'", f"warrenctl start_archive {URL}")(hosts)
    hosts.aliases["2027-01-05T09:30:00Z"] = await_moment(hosts)
    hosts[1].ctl("purge_queue orders")
    await_moment(hosts)


def lose_the_site(hosts: Any) -> None:
    await_moment(hosts)
    hosts.kill()
    for number in (1, 2, 3):
        shutil.rmtree(hosts[number].data)


def host1_waits_for_the_others(hosts: Any) -> None:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", hosts[1].cluster_port)) == 0
    wait_until(listens, LIMIT_S, 0.1, "host1 to open its cluster port")


PAGES = {
    "operate/archive.md": [
        three_nodes,
        use_a_folder,
        Run(1, "start_archive", varies=VARYING),
        Run(2, "archive_status", varies=VARYING, eventually=True, progress=GAP),
        Run(3, "verify_archive", varies=VARYING, progress=f"{PROGRESS}|{GAP}"),
        Run(1, "stop_archive", varies=VARYING),
    ],
    "operate/undo-purge.md": [
        purge_by_mistake,
        Run(4, "--until"),
        Run(4, "backup saved", varies=NAME),
        Run(4, "--queue orders"),
        lambda hosts: hosts[4].stop(),
        has_orders(2),
    ],
    "operate/restore-archive.md": [
        lose_the_site,
        Run(1, "apt install"),
        host1_waits_for_the_others,
        Run(1, "systemctl stop"),
        Run(1, "--restore-archive", varies=TIME),
        lambda hosts: hosts[1].stop(),
        Run(1, "systemctl start"),
        Run(1, "list_queues", eventually=True),
        lambda hosts: [hosts[number].start() for number in (2, 3)],
        Run(1, "list_members", eventually=True),
        lambda hosts: [hosts[number].ready() for number in (2, 3)],
        Run(1, "start_archive"),
        Run(1, "resume_links"),
        has_orders(3),
        await_moment,
    ],
}
