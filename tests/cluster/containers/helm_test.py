"""The Helm chart without a cluster: it equals the plain manifests, refuses wrong values, and every
option renders valid objects."""

import json
import re
import subprocess
from collections.abc import Callable
from typing import Any

import pytest
import tools
from manifests_test import FOLDER, TLS_FOLDER, config_of
from manifests_test import decode as decode

# isort: split
import conda_forge

CHART = tools.ROOT / "deploy/helm/warren"
Json = dict[str, Any]
Render = Callable[..., Json]

TLS = {"nodes": {"secretName": "warren-nodes-tls"}, "clients": {"secretName": "warren-server-tls"}}
SHOP = {"namespaceSelector": {"matchLabels": {"team": "shop"}}}
ZONES = {"topologyKey": "zone", "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
PRODUCTION: Json = {
    "replicas": 5, "storage": {"size": "1Ti", "className": "fast"},
    "resources": {"limits": {"memory": "4Gi"}}, "imagePullSecrets": [{"name": "registry"}],
    "settings": {"vm_memory_high_watermark.absolute": 2 << 30, "log.console": False},
    "extraEnv": [{"name": "TZ", "value": "UTC"}],
    "extraVolumes": [{"name": "ldap", "secret": {"secretName": "ldap"}}],
    "extraVolumeMounts": [{"name": "ldap", "mountPath": "/etc/ldap"}],
    "defaultUser": {"secretName": "admin"}, "clusterSecret": {"secretName": "shared"},
    "definitions": {"secretName": "definitions"},
    "tls": {"nodes": {"secretName": "nodes"},
            "clients": {"secretName": "server", "closePlainPorts": True}},
    "service": {"type": "LoadBalancer", "annotations": {"internal": "true"}},
    "antiAffinity": "required", "topologySpreadConstraints": [ZONES],
    "nodeSelector": {"disk": "ssd"}, "tolerations": [{"operator": "Exists"}],
    "priorityClassName": "high", "podLabels": {"team": "ops"}, "podAnnotations": {"a": "b"},
    "networkPolicy": {"enabled": True, "clients": [SHOP]},
    "backup": {"claimName": "backups", "restoreArgs": ["--vhost", "/", "--queue", "orders"]},
}


def helm(values: Json, *arguments: str) -> subprocess.CompletedProcess[str]:
    try:
        program = conda_forge.helm()
    except tools.Unavailable as reason:
        pytest.skip(f"CONTAINERS NOT TESTED: {reason}")
    return subprocess.run([program, *arguments, CHART, "--values", "-"], input=json.dumps(values),
                          text=True, capture_output=True, timeout=60)


@pytest.fixture(scope="module")
def render(decode: Any) -> Render:  # noqa: F811
    def run(values: Json, release: str = "warren") -> Json:
        done = helm(values, "template", release)
        assert done.returncode == 0, done.stderr
        code, report, objects = decode(done.stdout)
        assert code == 0, report
        return dict(objects)
    return run


@pytest.fixture(scope="module")
def production(render: Render) -> Json:
    return render(PRODUCTION, "mq")


def comparable(objects: Json) -> Json:
    """Ignores the order of named items, and where the hash of the configuration is kept."""
    def normalize(fields: Json) -> Json:
        return {key: sorted(value, key=lambda item: item["name"])
                if key in ("env", "ports", "volumes", "volumeMounts") else value
                for key, value in fields.items() if key != "checksum/config"}

    name, settings = config_of(objects)
    text = json.dumps(objects | {f"ConfigMap/{name}": settings}).replace(name, "config")
    return dict(json.loads(text, object_hook=normalize))


@pytest.mark.parametrize("values", [{}, PRODUCTION | {"serviceMonitor": {"enabled": True}}])
def test_lint_finds_nothing(values: Json) -> None:
    done = helm(values, "lint", "--strict")
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_chart_has_the_version_of_the_project() -> None:
    [version] = re.findall(r"warren VERSION (\S+)", (tools.ROOT / "CMakeLists.txt").read_text())
    assert f"\nversion: {version}\nappVersion: {version}\n" in (CHART / "Chart.yaml").read_text()


@pytest.mark.parametrize("tls", [False, True])
def test_it_equals_the_manifests(render: Render, decode: Any, tls: bool) -> None:  # noqa: F811
    *_, plain = decode(subprocess.check_output(
        [*tools.kustomize_command(), TLS_FOLDER if tls else FOLDER], text=True))
    chart = render({"image": {"tag": "latest"}, "tls": TLS if tls else {}})
    assert comparable(chart) == comparable(plain)


@pytest.mark.parametrize(("values", "named"), [
    ({"replica": 5}, "'replica'"),
    ({"replicas": 2}, "/replicas"),
    ({"image": {"tag": 1.10}}, "/image/tag"),
    ({"storage": {"size": "10GB"}}, "/storage/size"),
    ({"settings": {"log": {"console": True}}}, "/settings/log"),
    ({"settings": {"cluster_name": "two\nlines"}}, "/settings/cluster_name"),
    ({"settings": {"data_dir": "/tmp"}}, "/settings/data_dir"),
    ({"tls": {"clients": {"closePlainPorts": True}}}, "/tls/clients/secretName"),
    ({"networkPolicy": {"clients": []}}, "/networkPolicy/clients"),
    ({"networkPolicy": {"metrics": None}}, "'metrics'"),
    ({"backup": {"keep": 0}}, "/backup/keep"),
    ({"backup": {"schedule": "daily"}}, "/backup/schedule"),
    ({"fullnameOverride": "x" * 45}, "44 characters"),
])
def test_a_wrong_value_is_refused_by_name(values: Json, named: str) -> None:
    done = helm(values, "template")
    assert done.returncode != 0 and named in done.stderr


def test_settings_restart_the_pods_but_scaling_and_backups_do_not(render: Render) -> None:
    def pod(**values: object) -> Any:
        return render(values)["StatefulSet/warren"]["spec"]["template"]

    assert pod(replicas=5, backup={"claimName": "b"}) == pod() != pod(settings={"heartbeat": 30})


def test_protocols_get_their_settings_and_ports(render: Render) -> None:
    def ports(objects: Json) -> set[int]:
        return {port["port"] for port in objects["Service/warren"]["spec"]["ports"]}

    values = {"protocols": ["mqtt", "web-stomp"]}
    assert ports(render(values)) == {5672, 15672, 1883, 15674}
    encrypted = render(values | {"tls": PRODUCTION["tls"]})
    assert ports(encrypted) == {5671, 15671, 8883, 15673}
    assert config_of(encrypted)[1].items() >= {
        "mqtt.enabled": "true", "mqtt.listeners.tcp": "none", "mqtt.listeners.ssl.default": "8883",
        "web_stomp.tcp.port": "none", "web_stomp.ssl.port": "15673",
        "web_stomp.ssl.keyfile": "/etc/warren-tls/server/tls.key"}.items()


def test_another_release_shares_no_name_or_selector(production: Json) -> None:
    assert all(name.partition("/")[2].startswith("mq") for name in production)
    text = json.dumps(production)
    assert set(re.findall(r'app.kubernetes.io/name": "(.*?)"', text)) == {"mq", "mq-backup"}
    assert "warren-nodes" not in text


def test_the_values_reach_the_nodes(production: Json) -> None:
    stateful = production["StatefulSet/mq"]["spec"]
    pod, claim = stateful["template"]["spec"], stateful["volumeClaimTemplates"][0]["spec"]
    [container] = pod["containers"]
    assert (stateful["replicas"], container["resources"]["limits"]["memory"]) == (5, "4Gi")
    assert (claim["storageClassName"], claim["resources"]["requests"]["storage"]) == ("fast", "1Ti")
    assert pod["topologySpreadConstraints"] == [ZONES | {"labelSelector": stateful["selector"]}]
    assert "requiredDuringSchedulingIgnoredDuringExecution" in pod["affinity"]["podAntiAffinity"]
    for key in ("imagePullSecrets", "nodeSelector", "tolerations", "priorityClassName"):
        assert pod[key] == PRODUCTION[key]
    variables = [variable["name"] for variable in container["env"]]
    assert variables[0] == "POD_NAME" and variables[-1] == "TZ"
    mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
    assert mounts.keys() == {"data", *(volume["name"] for volume in pod["volumes"])}
    assert config_of(production)[1].items() >= {
        "load_definitions": f"{mounts['definitions']}/definitions.json", "log.console": "false",
        "vm_memory_high_watermark.absolute": "2147483648"}.items()


def test_the_network_policy_admits_nodes_clients_backups_and_scrapes(production: Json) -> None:
    nodes, clients, metrics = production["NetworkPolicy/mq"]["spec"]["ingress"]
    job = production["CronJob/mq-backup"]["spec"]["jobTemplate"]["spec"]["template"]
    assert nodes == {"from": [{"podSelector": production["StatefulSet/mq"]["spec"]["selector"]}]}
    assert clients == {"from": [SHOP, {"podSelector": {"matchLabels": job["metadata"]["labels"]}}],
                       "ports": [{"port": 5671}, {"port": 15671}]}
    assert metrics == {"from": [{"podSelector": {}}], "ports": [{"port": 15692}]}


@pytest.mark.parametrize("command", ["backup", "restore"])
def test_warrenctl_accepts_the_arguments_of_the_job(production: Json, command: str) -> None:
    cron = production[f"CronJob/mq-{command}"]["spec"]
    assert cron["suspend"] == (command == "restore")
    [container] = cron["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    subprocess.run([tools.BUILD / "broker/warrenctl", "--dry-run", *container["args"]], check=True)


def test_the_service_monitor_names_a_port_of_the_headless_service(production: Json) -> None:
    text = helm({"serviceMonitor": {"enabled": True}}, "template", "mq", "--show-only",
                "templates/service-monitor.yaml").stdout
    [port] = re.findall(r"- port: (\S+)", text)
    assert port in [one["name"] for one in production["Service/mq-nodes"]["spec"]["ports"]]
    assert "matchLabels: {app.kubernetes.io/name: mq}" in text
