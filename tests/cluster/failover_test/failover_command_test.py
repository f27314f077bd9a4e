"""`warrenctl failover_test` and `deploy/quickstart failover-test`, against real nodes."""

import json
import re
import signal
import socket
import subprocess
import sys

import api
import pytest
from port_blocks import reserve_ports
from rabbitmq import RabbitMQ
from warren_cluster import BUILD, CTL, QUICKSTART, Cluster, wait_until

PORT, RABBITMQ_PORT = reserve_ports(), reserve_ports()
LIMIT_S = 180
ONE_SHORT_ROUND = ["--rounds", "1", "--duration", "1", "--settle", "0"]
USAGE, FAILED, COMMAND_FAILED, STOPPED = 64, 69, 70, 75


@pytest.fixture(scope="module")
def nodes():
    started = Cluster(base_port=PORT, settings=["heartbeat = 17"])
    try:
        started.quickstart("start", "--tls")
        yield started
    finally:
        started.destroy()


@pytest.fixture
def cluster(nodes):
    """However a test ends, it must leave no queue behind."""
    yield nodes
    assert not nodes.queues(1)


def uris(cluster):
    return [f"amqp://127.0.0.1:{cluster.port(node)}" for node in (1, 2, 3)]


def start(*arguments):
    return subprocess.Popen([CTL, "failover_test", *map(str, arguments)], text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            start_new_session=True)


def result_of(command, code):
    """As with other commands, the JSON of a failure is on standard error."""
    done = subprocess.run([*map(str, command), "--formatter", "json"], capture_output=True,
                          text=True, timeout=LIMIT_S, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    result = json.loads(done.stderr if code else done.stdout)
    assert result["result"] == ("error" if code else "ok")
    return result


def run(*arguments, code=0):
    return result_of([CTL, "failover_test", *arguments], code)


def read_until(process, text):
    lines = []
    for line in process.stdout:
        lines.append(line)
        if text in line:
            return
    pytest.fail(f"it ended without '{text}':\n{''.join(lines)}")


def test_a_drain_passes_with_the_addresses_that_the_nodes_report(cluster):
    result = run("-n", cluster.http_address(1), "--drain", *ONE_SHORT_ROUND)
    assert result["nodes"] == sorted(cluster.names())
    assert result["verdict"] == "passed" and result["confirmed"] > 0
    assert result["rounds"][0]["queues_led"] >= 1
    assert "disturbed no client" not in str(result["warnings"])
    assert result["flagged_duplicates"] > 0, "the drained node's consumers held no message"
    assert {row["state"] for row in cluster.http(1, "/api/warren/members")} == {"running"}


def test_a_fault_without_an_effect_gets_a_warning(cluster):
    result = run(*uris(cluster), "--fault-command", "true", "--rounds", 1, "--duration", 10,
                 "--settle", 0)
    assert "disturbed no client" in str(result["warnings"])


def test_a_purge_is_reported_as_exactly_that_loss(cluster, tmp_path):
    listing = tmp_path / "purged"
    purge = (f"{sys.executable} -c \"import pika; print(pika.BlockingConnection(pika.URLParameters("
             f"'amqp://{{host}}:{{port}}')).channel().queue_purge('{{backlog}}').method"
             f".message_count)\" > {listing}")
    result = run(*uris(cluster), "--fault-command", purge, *ONE_SHORT_ROUND, code=FAILED)
    assert result["verdict"] == "failed"
    assert result["lost"] == int(listing.read_text()) > 0


def test_a_deleted_queue_is_named_and_its_messages_are_lost(cluster):
    delete = f"{CTL} -n {cluster.http_address(1)} delete_queue {{backlog}}"
    result = run(*uris(cluster), "--fault-command", delete, *ONE_SHORT_ROUND, code=FAILED)
    assert result["verdict"] == "failed" and result["lost"] > 0
    assert any(problem.endswith(".backlog-1' no longer exists") for problem in result["problems"])


def test_a_pause_above_max_pause_fails(cluster):
    pids = " ".join(str(row["pid"]) for row in cluster.status()[1:])
    result = run(*uris(cluster), "--fault-command", f"kill -STOP {pids}", "--heal-command",
                 f"kill -CONT {pids}", "--max-pause", "500ms", *ONE_SHORT_ROUND, code=FAILED)
    assert result["lost"] == 0 and min(result["longest_pause_ms"].values()) >= 900
    assert "--max-pause allows 500 ms" in result["message"]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interruption_heals_the_fault(cluster, tmp_path, number):
    fault = tmp_path / "fault"
    with start(*uris(cluster), "--fault-command", f"touch {fault}", "--heal-command",
               f"sleep 0.3; rm {fault}", "--duration", 600, "--settle", 0) as process:
        wait_until(fault.exists, LIMIT_S)
        process.send_signal(number)
        read_until(process, "healing")
        process.send_signal(number)
        output = process.communicate(timeout=LIMIT_S)[0]
    assert process.returncode == STOPPED and "INCOMPLETE: the test was interrupted" in output
    assert not fault.exists()


@pytest.mark.parametrize(("fault", "heal", "problem"), [
    ("echo sorry; exit 3", "true", "the fault command for .* exited with code 3"),
    ("echo sorry; sleep 600", "true", "the fault command for .* did not end within 6 s"),
    ("true", "echo sorry; false", "the heal command for .* may still be out of service"),
])
def test_a_command_that_fails_ends_the_test_after_the_heal(cluster, tmp_path, fault, heal, problem):
    result = run(*uris(cluster), "--fault-command", fault, "--heal-command",
                 f"echo {{number}} >> {tmp_path}/healed; {heal}", "--duration", 1, "--settle", 0,
                 "--timeout", 6 if "sleep" in fault else LIMIT_S, code=COMMAND_FAILED)
    assert result["verdict"] == "incomplete" and re.search(problem, result["message"])
    assert result["command_output"] == "sorry\n"
    assert (tmp_path / "healed").read_text() == "1\n"


def test_it_watches_over_tls_until_ctrl_c_and_shows_no_password(cluster, tmp_path):
    cluster.ctl(1, "add_vhost", "a/b")
    cluster.ctl(1, "add_user", "tester", "hidden@word")
    own = r"^failover-test\."
    cluster.ctl(1, "set_permissions", "-p", "a/b", "tester", own, r"^amq\.default$", own)
    ca, report = cluster.data / "certificates/clients/ca.pem", tmp_path / "report.html"
    with start(*(f"amqps://tester:hidden%40word@localhost:{PORT - node}/a%2Fb?cacertfile={ca}"
                 for node in (1, 2, 3)), "--report", report) as process:
        read_until(process, "watching")
        read_until(process, "3 of 3")
        queues = cluster.http(1, "/api/queues/a%2Fb")
        process.send_signal(signal.SIGINT)
        output = process.communicate(timeout=LIMIT_S)[0]
    assert process.returncode == 0 and "PASSED" in output, output
    assert len(queues) == 6 and all(queue["arguments"]["x-expires"] for queue in queues)
    assert not cluster.http(1, "/api/queues/a%2Fb")
    page = report.read_text()
    assert "<svg" in page and "PASSED" in page and not re.search(r"src=|href=|url\(", page)
    assert "hidden" not in output + page


def test_wrong_addresses_and_logins_are_explained(cluster):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        result = run(uris(cluster)[0], f"amqp://127.0.0.1:{closed.getsockname()[1]}", code=FAILED)
    assert result["verdict"] == "incomplete" and "one AMQP URI for each node" in result["message"]
    refused = run(f"amqp://guest:hidden@127.0.0.1:{PORT}", code=FAILED)
    assert "--password" in refused["message"] and "hidden" not in json.dumps(refused)
    twice = run("-n", cluster.http_address(1), uris(cluster)[0], f"amqp://localhost:{PORT}",
                code=FAILED)
    assert "both lead to node" in twice["message"]


@pytest.mark.parametrize("arguments", [
    ["--heal-command", "true"], ["--drain", "--fault-command", "true"], ["--rounds", "2"],
    ["--max-pause", "soon"], ["--rate", "0"], ["--formatter", "csv"], ["127.0.0.1"]])
def test_a_wrong_command_line_is_refused(arguments):
    with start(f"amqp://127.0.0.1:{PORT}", *arguments) as process:
        process.communicate(timeout=LIMIT_S)
    assert process.returncode == USAGE


def test_quickstart_kills_a_leader_and_restarts_it_with_its_settings(cluster):
    before = cluster.status()[0]["pid"]
    result = result_of([QUICKSTART, "failover-test", "--data", cluster.data, "--build-dir", BUILD,
                        *ONE_SHORT_ROUND], 0)
    assert result["verdict"] == "passed" and result["confirmed"] > 0 and result["lost"] == 0
    assert result["rounds"][0]["node"] == cluster.node(1)["name"]
    assert cluster.status()[0]["pid"] not in (None, before)
    assert "heartbeat = 17" in (cluster.data / "node1/warren.conf").read_text()


def test_a_node_that_stays_down_is_no_success(cluster):
    try:
        result = run(*uris(cluster), "--fault-command",
                     f"{QUICKSTART} kill {{number}} --data {cluster.data}", "--timeout", 6,
                     *ONE_SHORT_ROUND, code=STOPPED)
    finally:
        cluster.resume(1)
    assert f"clients cannot connect to 127.0.0.1:{PORT}" in result["message"]


def test_it_needs_only_amqp_from_rabbitmq():
    with RabbitMQ(RABBITMQ_PORT):
        result = run(f"amqp://127.0.0.1:{RABBITMQ_PORT}", "--duration", 1)
        assert result["verdict"] == "passed" and result["confirmed"] > 0
        assert api.call(RABBITMQ_PORT, "GET", "queues") == (200, [])
