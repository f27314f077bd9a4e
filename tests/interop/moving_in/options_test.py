"""An option of warrenctl has its effect, is refused, or causes a warning if it is harmless."""

import json
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from warren_cluster import CTL, Cluster, wait_until


@pytest.fixture(scope="module")
def single() -> Iterator[Cluster]:
    with Cluster(nodes=1) as cluster:
        cluster.ctl(1, "add_vhost", "shop")
        yield cluster


def run(cluster: Cluster, line: str, code: int = 0) -> subprocess.CompletedProcess[str]:
    tool, *words = shlex.split(line)
    done = subprocess.run([CTL.with_name(tool), "--node", cluster.http_address(1), *words],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120,
                          check=False)
    assert done.returncode == code, done
    return done


@pytest.mark.parametrize(("line", "reason"), [
    ("export_definitions --dry-run none.json", "has no dry run"),
    ("delete_vhost shop --dry-run", "has no dry run"),
    ("rebalance --dry-run", "use --plan"),
    ("redrive_dead_letters q --dry-run", "use --list-targets"),
    ("import_definitions -p shop none.json", "covers all virtual hosts"),
    ("export_definitions -p shop -", "covers all virtual hosts"),
    ("close_all_user_connections -p shop guest why", "covers all virtual hosts"),
    ("rebalance -p shop", "use --vhost-pattern"),
    ("move_from -p shop amqp://127.0.0.1:1", "end the URI in /shop"),
    ("close_all_connections -p shop --global why", "either --global or --vhost"),
    ("close_all_connections --limit -1 why", "must not be negative"),
    ("add_super_stream s --partitions 5 --binding-keys a,b", "either --binding-keys or"),
    ("reset_offset s c first --stream other", "give either"),
    ("add_member q warren@host --membership learner", "voter or promotable"),
    ("restore --queue a --queue b folder", "--queue can be given only once"),
    ("purge_queue -p shop -p other q", "--vhost can be given only once"),
])
def test_an_option_that_would_mislead_is_refused(single: Cluster, line: str, reason: str) -> None:
    assert reason in run(single, f"warrenctl {line}", 64).stderr


@pytest.mark.parametrize(("line", "warning"), [
    ("warrenctl list_users -p shop", "--vhost has no effect on list_users"),
    ("warrenctl -q ping --erlang-cookie a", "--erlang-cookie has no effect on ping"),
    ("warrenctl list_unresponsive_queues --queue-timeout 1", "--queue-timeout has no effect"),
    ("warrenctl list_vhost_limits --global -p shop", "--vhost has no effect with --global"),
    ("rabbitmqctl -q --dry-run delete_vhost shop", "--dry-run has checked only the command line"),
])
def test_a_harmless_option_causes_a_warning(single: Cluster, line: str, warning: str) -> None:
    assert f"Warning: {warning}" in run(single, line).stderr
    assert "shop" in run(single, "warrenctl list_vhosts").stdout


@pytest.mark.parametrize("line", [
    "rabbitmqctl -q list_users -p shop",
    *(f"warrenctl list_{kind} -p shop -p shop" for kind in (
        "queues", "exchanges", "bindings", "consumers", "permissions", "topic_permissions",
        "policies", "operator_policies", "parameters"))])
def test_there_is_no_needless_warning(single: Cluster, line: str) -> None:
    assert run(single, line).stderr == ""


def test_a_wrong_data_directory_does_not_select_another_node(tmp_path: Path) -> None:
    done = subprocess.run([CTL, "--data-dir", tmp_path, "list_users"], env={}, text=True,
                          capture_output=True, timeout=120, check=False)
    assert done.returncode == 69 and f"{tmp_path}: no node is running" in done.stderr


def test_the_status_of_shovels_can_be_limited_to_a_virtual_host(single: Cluster) -> None:
    shovel = {"src-uri": "amqp:///shop", "src-queue": "a",
              "dest-uri": "amqp:///shop", "dest-queue": "b"}
    single.ctl(1, "set_parameter", "-p", "shop", "shovel", "mover", json.dumps(shovel))
    wait_until(lambda: "mover" in run(single, "warrenctl shovel_status").stdout)
    assert "mover" in run(single, "warrenctl shovel_status -p shop").stdout
    assert "mover" not in run(single, "warrenctl shovel_status -p /").stdout
    single.ctl(1, "delete_shovel", "-p", "shop", "mover")


def test_a_dry_run_of_a_restore_checks_and_changes_nothing(single: Cluster, tmp_path: Path) -> None:
    with single.connect(1) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("orders", durable=True)
        channel.basic_publish("", "orders", b"a body that is easy to find")
    run(single, f"warrenctl backup {tmp_path}")
    before = run(single, "warrenctl export_definitions -").stdout
    dry_run = f"warrenctl restore --dry-run {tmp_path}"
    copy = f"{dry_run} --queue orders --to-queue copy"

    assert json.loads(run(single, f"{copy} --formatter json").stdout)["queues"] == 1
    assert "Nothing was changed" in run(single, copy).stdout
    assert "is unfinished" in run(single, f"{copy} --abandon", 65).stderr
    assert "needs a new cluster" in run(single, dry_run, 65).stderr
    assert "holds 1 messages" in run(single, f"{dry_run} --queue orders", 65).stderr
    run(single, f"{dry_run} --queue missing", 65)
    run(single, f"{dry_run}/missing", 65)
    assert run(single, "warrenctl export_definitions -").stdout == before

    for file in tmp_path.rglob("*"):
        if file.is_file() and b"easy to find" in file.read_bytes():
            file.write_bytes(file.read_bytes().replace(b"easy", b"hard"))
    run(single, copy, 65)
