"""Plants secrets, which all contain one word, and searches for that word."""

import contextlib
import http.client
import json
import pathlib
import re
import socket
import subprocess
import urllib.request
from collections.abc import Iterator

import pika
import pytest
from certificates import Authority
from event_scene import ALL, Subscriber, connect
from management import Management, authorization
from one_node import Node
from port_blocks import module_ports
from programs import PORT, ctl, run, written
from warren_cluster import BUILD, QUICKSTART, Cluster, wait_until

WORD = "PLANTED"
SECRET = f"a-long-{WORD}-value"
HASH = WORD.ljust(48, "A")
TOKEN = f"eyJhbGciOiJIUzI1NiJ9.e30.{WORD}A"
BASE = module_ports()
NOWHERE = f"127.0.0.1:{BASE + 9}"  # nothing listens there
TLS_PREFIXES = ("ssl_options", "management.ssl", "prometheus.ssl", "cluster.tls",
                "auth_http.ssl_options")
SECRET_KEYS = ("default_pass", "cluster.secret", "default_users.seeded.password",
               "auth_ldap.dn_lookup_bind.password", "auth_ldap.other_bind.password",
               *(f"{prefix}.password" for prefix in TLS_PREFIXES))


def assert_clean(text: str, where: object) -> None:
    for word in (WORD, "PRIVATE KEY"):
        at = text.find(word)
        assert at < 0, f"{where}: {text[max(at - 300, 0):at + 100]}"


def command_line(pid: int) -> str:
    return pathlib.Path(f"/proc/{pid}/cmdline").read_text()


def answer_to(user: str, path: str) -> str:
    """Of an endless stream, only the first event."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", BASE + 1, 30)) as connection:
        connection.request("GET", f"/api/{path}", headers=authorization(f"{user}:{SECRET}"))
        with connection.getresponse() as reply:
            if "event-stream" in reply.headers.get("Content-Type", ""):
                return str(next(line for line in reply if line.startswith(b"data:")))
            return f"{reply.headers}{reply.read()!r}"


def settings_that_need_secrets(folder: pathlib.Path, port: int) -> dict[str, object]:
    settings: dict[str, object] = {
        "listeners.ssl.default": f"127.0.0.1:{port + 3}", "management.tcp.ip": "127.0.0.1",
        "management.ssl.port": port + 4, "prometheus.ssl.port": port + 5,
        "prometheus.tcp.port": port + 6, "cluster.tls": "both",
        "default_users.seeded.vhost_pattern": ".*",
        "auth_backends.1": "internal", "auth_backends.2": "ldap", "auth_backends.3": "http",
        "auth_backends.4": "oauth2", "auth_oauth2.resource_server_id": "warren",
        "auth_oauth2.signing_keys.k": written(folder / "key.json", json.dumps(
            {"kty": "oct", "alg": "HS256", "k": HASH})), "auth_oauth2.default_key": "k",
        "auth_ldap.servers.1": "127.0.0.1", "auth_ldap.port": BASE + 9,
        "auth_ldap.dn_lookup_bind.user_dn": "cn=a", "auth_ldap.other_bind.user_dn": "cn=b",
        **{f"auth_http.{kind}_path": f"http://node:{SECRET}@{NOWHERE}/{kind}?api_key={SECRET}"
           for kind in ("user", "vhost", "resource", "topic")}}
    for prefix in TLS_PREFIXES:
        pair = Authority(folder / prefix, prefix).issue("node")
        pair.write_key(SECRET)
        settings |= pair.settings(prefix)
    return settings


def plant_definitions(api: Management) -> None:
    for tag in ("policymaker", "monitoring"):
        api.do("PUT", f"users/{tag}", {"password": SECRET, "tags": tag, "permissions": {"/": ALL}})
    api.do("POST", "definitions", {"users": [{"name": "it", "password_hash": HASH, "tags": ""}]})
    uri = f"amqp://guest:{SECRET}@127.0.0.1:{BASE}"
    for name, source in (("it", uri), ("refused", uri.replace("@", "x@")),
                         ("unreachable", f"amqps://u:{SECRET}@{NOWHERE}?password={SECRET}")):
        api.do("PUT", f"parameters/shovel/%2F/{name}", {"value": {
            "src-uri": [source], "src-queue": "from", "dest-uri": uri, "dest-queue": "it",
            "dest-add-forward-headers": True}})
        api.do("PUT", f"parameters/federation-upstream/%2F/{name}", {"value": {
            "uri": source, "exchange": "amq.topic", "queue": "from"}})
    api.do("PUT", "exchanges/%2F/it", {"type": "topic"})
    api.do("PUT", "queues/%2F/it", {"durable": True})
    api.do("PUT", "policies/%2F/it", {"pattern": "^it$",
                                      "definition": {"federation-upstream-set": "all"}})
    api.do("PUT", "global-parameters/it", {"value": {"uri": uri, "password": SECRET}})
    wait_until(lambda: [row["state"] == "running" or "reason" in row
                        for row in api.get("shovels")] == [True] * 3)
    wait_until(lambda: sorted(row["status"] for row in api.get("federation-links"))
               == ["error"] * 4 + ["running"] * 2)


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """Its log and its events are searched at the end."""
    settings = settings_that_need_secrets(tmp_path_factory.mktemp("secrets"), BASE) | {
        "log.file.level": "debug", "event_exchange.enabled": "true"}
    environment = {"RABBITMQ_ERLANG_COOKIE": SECRET, "WARREN_DEFAULT_PASS": SECRET,
                   "WARREN_AUTH_HTTP_USER_PATH": settings["auth_http.user_path"],
                   "WARREN_AUTH_OAUTH2_SIGNING_KEYS_J": json.dumps({"kty": "oct", "k": HASH})}
    with Node(BASE, settings=settings | dict.fromkeys(SECRET_KEYS, SECRET),
              environment=environment) as planted:
        planted.wait(password=SECRET.encode())
        with contextlib.closing(Subscriber(BASE, password=SECRET)) as events:
            plant_definitions(Management(BASE + 1, f"guest:{SECRET}"))
            yield planted
            ctl(planted, "add_vhost", "last")
            events.wait_for("vhost.created", name="last")
        assert_clean(str(events.messages), "the events")
        assert_clean(planted.log.read_text(), "the log")


@pytest.mark.parametrize("user", ["guest", "policymaker", "monitoring"])
def test_only_an_administrator_gets_secrets_and_only_in_definitions(node: Node, user: str) -> None:
    with urllib.request.urlopen(f"http://127.0.0.1:{node.port + 1}/api/", timeout=30) as page:
        routes = re.findall(r"<code>/api/([^<]+)</code></td><td>[^<]*GET", page.read().decode())
    assert len(routes) > 100
    names = {"vhost": "%2F", "component": "shovel", "node": "warren@127.0.0.1"}
    revealing = set()
    for route in routes:
        path = re.sub(r"[{:](\w+)}?", lambda part: names.get(part[1], "it"), route)
        if WORD in answer_to(user, path.replace("addresses/it", "addresses/localhost")):
            revealing.add(path if path.startswith("shovels") else path.split("/")[0])
    definitions = {"users", "parameters", "global-parameters", "definitions", "all-configuration",
                   "shovels/vhost/%2F/it"}
    assert revealing == (definitions if user == "guest" else set())


def test_warrenctl_and_the_metrics_show_no_secret(node: Node) -> None:
    for tool in ("warrenctl", "rabbitmqctl"):
        for command in ("environment", "report", "os_env", "status", "shovel_status", "list_users",
                        "federation_status"):
            for formatter in ("table", "json"):
                assert_clean(ctl(node, command, "--formatter", formatter, tool=tool), command)
    for command in ("list_parameters", "list_global_parameters", "security_check", "diagnose"):
        assert_clean(ctl(node, command, code=None), command)
    assert_clean(ctl(node, "set_parameter", "shovel", "s", f'{{"src-uri": "amqp://u:{SECRET}@h"',
                     code=None), "invalid JSON")
    assert_clean(ctl(node, "set_global_parameter", "g", f'"amqp://u:{SECRET}@h"'), "the echo")
    assert_clean(ctl(node, "add_user", "u", f"-{SECRET}", code=64), "a password like an option")
    for key in SECRET_KEYS:
        assert f"\n{key} = ********\n" in ctl(node, "environment")
    with urllib.request.urlopen(f"http://127.0.0.1:{BASE + 6}/metrics/per-object") as page:
        assert_clean(page.read().decode(), "the metrics")


def test_refusals_do_not_repeat_a_secret(node: Node) -> None:
    for password in (SECRET + "x", TOKEN):
        with pytest.raises(pika.exceptions.AMQPConnectionError) as refusal:
            connect(node.port, "it", password)
        assert_clean(repr(refusal.value), "AMQP")
        assert_clean(str(Management(BASE + 1, f"it:{password}").ask("GET", "whoami")), "HTTP")
    api, uri = Management(BASE + 1, f"guest:{SECRET}"), f"amqx://u:{SECRET}@@h:0"
    for method, path, body in (
            ("PUT", "users/u", {"password_hash": SECRET, "tags": ""}),
            ("PUT", "users/u", f'{{"password": {SECRET}}}'.encode()),
            ("POST", "definitions", f'{{"users": [{{"password": "{SECRET}" x}}]}}'.encode()),
            ("POST", "definitions", {"users": [{"password": SECRET}]}),
            ("PUT", "parameters/federation-upstream/%2F/u", {"value": {"uri": uri}}),
            ("PUT", "parameters/federation-upstream/%2F/u", {"value": {"url": uri}}),
            ("PUT", "parameters/shovel/%2F/s", {"value": {"src-uri": uri, "dest-url": uri}})):
        answer = api.ask(method, path, body)
        assert answer.status == 400, body
        assert_clean(str(answer), body)
    assert_clean(ctl(node, "move_from", uri, code=None), "move_from")
    assert_clean(run("warren-perf", "--uri", uri, code=64), "warren-perf")
    assert_clean(run("warren-perf", uri, code=64), "warren-perf without --uri")


def test_the_process_list_shows_no_secret(node: Node) -> None:
    assert "default_pass=***" in command_line(node.process.pid)
    assert_clean(command_line(node.process.pid), "warren-server")
    for program, *arguments in (
            ("warrenctl", "-n", "{}", "--password", SECRET, "add_user", "u", SECRET),
            ("warrenctl", "-n", "{}", "move_from", f"amqp://u:{SECRET}@{{}}", "--http=http://{}"),
            ("warren-perf", "--uri", f"amqp://u:{SECRET}@{{}}")):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            silent.settimeout(30)
            words = [word.format(f"127.0.0.1:{silent.getsockname()[1]}") for word in arguments]
            with subprocess.Popen([BUILD / "broker" / program, *words]) as process:
                with silent.accept()[0]:
                    shown = command_line(process.pid)
                process.kill()
        assert program in shown
        assert_clean(shown, arguments)


def test_quickstart_keeps_a_secret_setting_to_its_user() -> None:
    cluster = Cluster(nodes=1)
    try:
        with subprocess.Popen(
                [QUICKSTART, "start", "--nodes=1", f"--base-port={cluster.base_port}",
                 "--data", cluster.data, "--build-dir", BUILD,
                 "--set", f"default_users.u.password = {SECRET}",
                 f"--set=cluster.secret={SECRET}"], stdout=subprocess.PIPE, text=True) as process:
            wait_until(lambda: "main.py" in command_line(process.pid), interval=0.001)
            assert_clean(command_line(process.pid), "quickstart")
            assert_clean(process.communicate()[0], "its output")
        assert process.returncode == 0
        assert_clean(command_line(cluster.node(1)["pid"]), "its node")
        files = [file for file in cluster.data.rglob("*")
                 if file.is_file() and "store" not in file.parts and file.stat().st_size < 1e6
                 and WORD.encode() in file.read_bytes()]
        assert {file.stat().st_mode & 0o077 for file in files} == {0}
    finally:
        cluster.destroy()


@pytest.mark.parametrize(("name", "text"), [
    *(("warren.conf", line) for line in (
        "default_pass {}", "default_pass: {}=", "default_pass =\n{}", "default_pas = {}",
        "default_pass = '{}' {}", "default_pass = a$({})b", "cluster.secret = {}\udcff",
        "default_pass = encrypted:{}", "default_users.u.pasword = {}", "ssl_options.pasword = {}",
        "auth_ldap.other_bind = cn=a,{}", "auth_ldap.port = ldap://u:{}@h/")),
    ("rabbitmq.config", '[{rabbit, [{default_pass, <<"{}">> {}}]}].'),
    ("rabbitmq.config", '[{rabbit, [{default_pass, {encrypted, <<"{}">>}}]}].'),
])
def test_a_configuration_error_names_the_line_but_not_the_secret(tmp_path: pathlib.Path, name: str,
                                                                 text: str) -> None:
    file = written(tmp_path / name, text.replace("{}", SECRET))
    output = run("warren-server", "--config", file, "--check", code=1)
    assert re.search(rf"{name}:\d", output)
    assert_clean(output, text)


@pytest.mark.parametrize("line", ["--set default_pass {}", "--set default_pass:{}",
                                  "default_pass={}", "--default_pass two {}"])
def test_a_mistaken_flag_is_not_repeated(line: str) -> None:
    assert_clean(run("warren-server", "--check", *line.format(SECRET).split(), code=1), line)


@pytest.mark.parametrize("source", ["setting", "variable", "credential"])
def test_every_secret_can_come_from_a_file(tmp_path: pathlib.Path, source: str) -> None:
    settings = settings_that_need_secrets(tmp_path, PORT)
    environment = {"CREDENTIALS_DIRECTORY": str(tmp_path)} if source == "credential" else {}
    file = written(tmp_path / "..data", f"\ufeff{SECRET}\r\n")
    for key in SECRET_KEYS:
        if source == "credential":
            (tmp_path / key).symlink_to(file)  # as in a Kubernetes volume
        elif source == "setting" or key.startswith("default_users."):  # which have no variables
            settings[f"{key}_file"] = file
        else:
            environment[f"WARREN_{key.upper().replace('.', '_')}_FILE"] = str(file)
    with Node(PORT, settings=settings, environment=environment) as started:
        started.wait(password=SECRET.encode())
        connect(PORT, "seeded", SECRET).close()
        wait_until(lambda: "cluster.secret is now enforced" in started.log.read_text())


def test_the_tools_take_a_password_from_a_file(node: Node, tmp_path: pathlib.Path) -> None:
    file = written(tmp_path / "password", SECRET + "\n")
    run("warrenctl", "--port", BASE + 1, "list_users", WARREN_PASSWORD_FILE=file)
    run("warren-perf", "--uri", f"amqp://guest@127.0.0.1:{BASE}", "--password-file", file,
        "--messages", 1, "--warmup", 0)
    # It recognizes the source as the destination only after it has logged in.
    assert "same" in ctl(node, "move_from", f"amqp://guest@127.0.0.1:{BASE}", "--http",
                         f"http://127.0.0.1:{BASE + 1}", "--source-password-file", file, code=None)


def test_a_missing_or_empty_file_stops_the_start(tmp_path: pathlib.Path) -> None:
    for file in (tmp_path / "missing", written(tmp_path / "empty", "\n")):
        assert str(file) in run("warren-server", "--check", code=1, WARREN_DEFAULT_PASS_FILE=file)
        assert str(file) in run("warrenctl", "--port", BASE + 9, "status", code=64,
                                WARREN_PASSWORD_FILE=file)


def test_a_masked_secret_is_not_stored(node: Node) -> None:
    api = Management(node.port + 1, f"guest:{SECRET}")
    for path in ("parameters/shovel/%2F/it", "parameters/federation-upstream/%2F/it"):
        answer = api.ask("PUT", path, Management(node.port + 1, f"policymaker:{SECRET}").get(path))
        assert answer.status == 400
        assert "real secret" in str(answer)
        assert SECRET in str(api.get(path))
    assert api.ask("PUT", "global-parameters/it", {"value": {"password": "********"}}).status == 400
    api.do("PUT", "global-parameters/banner", {"value": {"text": "********"}})


@pytest.mark.parametrize("lines", [
    "default_pass_file = /missing", "default_pass = $(ONLY_FOR_THE_NODE)",
    "auth_backends.1 = http\nauth_http.user_path = https://node:$(TOKEN)@localhost/user",
    "listeners.ssl.default = 5671\nssl_options.certfile = $(CREDENTIALS_DIRECTORY)/node.pem\n"
    "ssl_options.keyfile = $(CREDENTIALS_DIRECTORY)/node.key",
    "auth_backends.1 = ldap\nauth_ldap.servers.1 = localhost\nauth_ldap.other_bind.user_dn = cn=b"])
def test_warrenctl_needs_none_of_the_nodes_secrets(node: Node, tmp_path: pathlib.Path,
                                                   lines: str) -> None:
    file = written(tmp_path / "warren.conf", f"management.tcp.port = {node.port + 1}\n{lines}\n")
    assert "policymaker" in run("warrenctl", "--config", file, "list_users", WARREN_PASSWORD=SECRET)
    for port in ("password", "$(ONLY_FOR_THE_NODE)"):
        written(file, f"management.tcp.port = {port}\n{lines}\n")
        assert "management.tcp.port" in run("warrenctl", "--config", file, "list_users", code=64)
