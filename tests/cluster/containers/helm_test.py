"""The Helm chart without a cluster: it equals the plain manifests, refuses wrong values, and every
option renders valid objects."""

import json
import re
import shutil
import subprocess
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import conda_forge
import pytest
import tools
from manifests_test import FOLDER, TLS_FOLDER, config_of
from manifests_test import decode as decode

CHART = tools.ROOT / "deploy/helm/warren"
Json = dict[str, Any]
Render = Callable[..., Json]

TLS = {"nodes": {"secretName": "warren-nodes-tls"}, "clients": {"secretName": "warren-server-tls"}}
SHOP = {"namespaceSelector": {"matchLabels": {"team": "shop"}}}
ZONES = {"topologyKey": "zone", "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
MONITORING = {"serviceMonitor": {"enabled": True}, "prometheusRule": {"enabled": True}}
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


def helm(values: Json, *arguments: str, chart: Path = CHART) -> subprocess.CompletedProcess[str]:
    try:
        program = conda_forge.helm()
    except tools.Unavailable as reason:
        pytest.skip(f"CONTAINERS NOT TESTED: {reason}")
    return subprocess.run([program, *arguments, chart, "--values", "-"], input=json.dumps(values),
                          text=True, capture_output=True, timeout=60)


@pytest.fixture(scope="module")
def render(decode: Any) -> Render:  # noqa: F811
    def run(values: Json, release: str = "warren", *options: str, chart: Path = CHART) -> Json:
        done = helm(values, "template", release, *options, chart=chart)
        assert done.returncode == 0, done.stderr
        code, report, objects = decode(done.stdout)
        assert code == 0, report
        return dict(objects)
    return run


@pytest.fixture(scope="module")
def production(render: Render) -> Json:
    return render(PRODUCTION, "mq")


def hook_of(objects: Json) -> Json:
    [job] = (one for name, one in objects.items() if name.startswith("Job/"))
    return dict(job)


def variables_of(container: Json) -> Json:
    return {one["name"]: one.get("value", one.get("valueFrom")) for one in container["env"]}


def comparable(objects: Json) -> Json:
    """Ignores the order of named items, and where the hash of the configuration is kept."""
    def normalize(fields: Json) -> Json:
        return {key: sorted(value, key=lambda item: item["name"])
                if key in ("env", "ports", "volumes", "volumeMounts") else value
                for key, value in fields.items() if key != "checksum/config"}

    name, settings = config_of(objects)
    text = json.dumps(objects | {f"ConfigMap/{name}": settings}).replace(name, "config")
    return dict(json.loads(text, object_hook=normalize))


@pytest.mark.parametrize("values", [{}, PRODUCTION | MONITORING])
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
    chart = render({"image": {"tag": "latest"}, "tls": TLS if tls else {}}, "warren", "--no-hooks")
    assert comparable(chart) == comparable(plain)


@pytest.mark.parametrize(("values", "named"), [
    ({"replica": 5}, "'replica'"),
    ({"replicas": 2}, "/replicas"),
    ({"replicas": 0}, "/replicas"),
    ({"enabled": False}, "condition: warren.enabled"),
    ({"zoneLookup": True}, "/zoneLookup"),
    ({"scaleDown": {"timeoutSeconds": 0}}, "/scaleDown/timeoutSeconds"),
    ({"image": {"tag": 1.10}}, "/image/tag"),
    ({"storage": {"size": "10GB"}}, "/storage/size"),
    ({"settings": {"log": {"console": True}}}, "/settings/log"),
    ({"settings": {"cluster_name": "two\nlines"}}, "/settings/cluster_name"),
    ({"settings": {"data_dir": "/tmp"}}, "/settings/data_dir"),
    ({"tls": {"clients": {"closePlainPorts": True}}}, "/tls/clients/secretName"),
    ({"networkPolicy": {"clients": []}}, "/networkPolicy/clients"),
    ({"networkPolicy": {"metrics": None}}, "'metrics'"),
    ({"commonLabels": {"app.kubernetes.io/name": "x"}}, "/commonLabels"),
    ({"serviceAccount": {"annotations": {"a": "b"}}}, "/serviceAccount/annotations"),
    ({"service": {"type": "NodePort", "sourceRanges": ["10.0.0.0/8"]}}, "/service/sourceRanges"),
    ({"service": {"type": "LoadBalancer", "sourceRanges": ["office"]}}, "/service/sourceRanges"),
    ({"service": {"externalTrafficPolicy": "Local"}}, "/service/externalTrafficPolicy"),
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


@pytest.mark.parametrize(("timeout_ms", "grace"), [(0, 20), (40000, 60), (3000000, 3020)])
def test_the_grace_period_follows_the_shutdown_timeout(
        render: Render, timeout_ms: int, grace: int) -> None:
    objects = render({"settings": {"warren.shutdown_timeout_ms": timeout_ms}})
    pod = objects["StatefulSet/warren"]["spec"]["template"]["spec"]
    assert pod["terminationGracePeriodSeconds"] == grace
    assert config_of(objects)[1]["warren.shutdown_timeout_ms"] == str(timeout_ms)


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


def test_stream_clients_can_reach_the_advertised_addresses(render: Render) -> None:
    def ports(objects: Json, service: str) -> set[int]:
        return {port["port"] for port in objects[f"Service/{service}"]["spec"]["ports"]}

    values = {"protocols": ["stream"], "networkPolicy": {"enabled": True},
              "tls": {"clients": {"secretName": "server"}}}
    objects = render(values, "warren", "--namespace", "shop")
    admitted = {port["port"] for rule in objects["NetworkPolicy/warren"]["spec"]["ingress"]
                for port in rule.get("ports", [])}
    assert {5551, 5552} <= ports(objects, "warren") & ports(objects, "warren-nodes") & admitted
    assert config_of(objects)[1].items() >= {
        "stream.enabled": "true", "stream.listeners.ssl.default": "5551",
        "stream.advertised_host": "$(POD_NAME).warren-nodes.shop.svc"}.items()

    balanced = render({"protocols": ["stream"], "tls": PRODUCTION["tls"],
                       "settings": {"stream.advertised_host": "mq.example.com"}})
    assert ports(balanced, "warren") == {5551, 5671, 15671}
    assert config_of(balanced)[1].items() >= {
        "stream.listeners.tcp": "none", "stream.advertised_host": "mq.example.com"}.items()


def test_another_release_shares_no_name_or_selector(production: Json) -> None:
    assert all(name.partition("/")[2].startswith("mq") for name in production)
    text = json.dumps(production)
    assert set(re.findall(r'app.kubernetes.io/name": "(.*?)"', text)) == {
        "mq", "mq-backup", "mq-scale-down"}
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


def test_the_network_policy_admits_nodes_clients_jobs_and_scrapes(production: Json) -> None:
    nodes, clients, metrics = production["NetworkPolicy/mq"]["spec"]["ingress"]
    job = production["CronJob/mq-backup"]["spec"]["jobTemplate"]["spec"]["template"]
    assert nodes == {"from": [{"podSelector": production["StatefulSet/mq"]["spec"]["selector"]}]}
    jobs = [{"podSelector": {"matchLabels": pod["metadata"]["labels"]}}
            for pod in (job, hook_of(production)["spec"]["template"])]
    assert clients == {"from": [SHOP, *jobs], "ports": [{"port": 5671}, {"port": 15671}]}
    assert metrics == {"from": [{"podSelector": {}}], "ports": [{"port": 15692}]}


@pytest.mark.parametrize("command", ["backup", "restore"])
def test_warrenctl_accepts_the_arguments_of_the_job(production: Json, command: str) -> None:
    cron = production[f"CronJob/mq-{command}"]["spec"]
    assert cron["suspend"] == (command == "restore")
    [container] = cron["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    done = subprocess.run([tools.BUILD / "broker/warrenctl", "--port", "1", *container["args"]],
                          capture_output=True, text=True, check=False)
    # Only the node, or the folder with the backups, is missing.
    assert done.returncode == {"backup": 69, "restore": 65}[command], done.stderr


def test_the_service_monitor_names_a_port_of_the_headless_service(production: Json) -> None:
    text = helm({"serviceMonitor": {"enabled": True}}, "template", "mq", "--show-only",
                "templates/service-monitor.yaml").stdout
    [port] = re.findall(r"- port: (\S+)", text)
    assert port in [one["name"] for one in production["Service/mq-nodes"]["spec"]["ports"]]
    assert "matchLabels: {app.kubernetes.io/name: mq}" in text


@pytest.mark.parametrize("version", ["1.25.0", "1.35.0"])
def test_the_immutable_fields_are_those_of_the_first_chart(render: Render, version: str) -> None:
    spec = render({}, "mq", "--kube-version", version)["StatefulSet/mq"]["spec"]
    labels = {"app.kubernetes.io/name": "mq"}
    [claim] = spec["volumeClaimTemplates"]
    assert spec.keys() == {"serviceName", "selector", "podManagementPolicy", "volumeClaimTemplates",
                           "replicas", "template", "updateStrategy", "minReadySeconds"}
    assert (spec["serviceName"], spec["selector"], spec["podManagementPolicy"]) == (
        "mq-nodes", {"matchLabels": labels}, "Parallel")
    assert (claim["metadata"]["name"], claim["metadata"]["labels"]) == ("data", labels)
    assert claim["spec"] == {"accessModes": ["ReadWriteOnce"],
                             "resources": {"requests": {"storage": "10Gi"}}}


def test_the_values_of_the_first_chart_can_be_reused(render: Render) -> None:
    """With --reuse-values, later values have no defaults."""
    later = dict.fromkeys(["scaleDown", "zoneLookup", "assignedUid", "podSecurityContext",
                           "commonLabels", "serviceAccount", "prometheusRule", "archive",
                           "restore", "s3"])
    options = ("warren", "--kube-version", "1.34.0")
    assert render(later | {"service": {"management": None}}, *options) == render({}, *options)


def test_the_hook_runs_before_upgrades_and_rollbacks(production: Json, render: Render) -> None:
    job = hook_of(production)
    assert job["metadata"]["annotations"]["helm.sh/hook"] == "pre-upgrade,pre-rollback"
    [container] = job["spec"]["template"]["spec"]["containers"]
    assert container["command"] == ["sh", "-c", (CHART / "scripts/scale-down.sh").read_text()]
    assert variables_of(container) == {
        "STATEFULSET": "mq", "REPLICAS": "5", "TIMEOUT_SECONDS": "240", "SERVER_NAME": "mq",
        "WARREN_CACERTFILE": container["volumeMounts"][0]["mountPath"] + "/ca.crt",
        "WARREN_USER": {"secretKeyRef": {"name": "admin", "key": "username", "optional": True}},
        "WARREN_PASSWORD": {"secretKeyRef": {"name": "admin", "key": "password", "optional": True}}}
    assert not any(name.startswith("Job/") for name in render({"scaleDown": {"enabled": False}}))


def test_kubectl_apply_never_has_to_change_the_hook(render: Render) -> None:
    changes = [{}, {"replicas": 5}, {"image": {"tag": "next"}}]
    assert len({hook_of(render(values))["metadata"]["name"] for values in changes}) == len(changes)


def effective_settings(objects: Json, folder: Path, **variables: str) -> str:
    config = folder / "warren.conf"
    config.write_text(objects["ConfigMap/warren-config"]["data"]["warren.conf"].replace(
        "/etc/warren-zone", f"{folder}/zone"))
    return subprocess.check_output(
        [tools.BUILD / "broker/warren-server", "--check", "--config", config], text=True,
        env={"WARREN_NODE_NAME": "warren@warren-0.warren-nodes",
             "WARREN_CLUSTER_SECRET_FILE": "/run/warren/secret",  # as the image's entry point does
             **variables})


def test_the_node_gets_the_zone_from_the_label_of_its_pod(render: Render, tmp_path: Path) -> None:
    objects = render({}, "warren", "--kube-version", "1.35.0")
    pod = objects["StatefulSet/warren"]["spec"]["template"]["spec"]
    assert "initContainers" not in pod and "Role/warren-zone" not in objects
    variables = variables_of(pod["containers"][0])
    assert variables["WARREN_MACHINE"]["fieldRef"] == {"fieldPath": "spec.nodeName"}
    assert "topology.kubernetes.io/zone" in variables["KUBERNETES_ZONE"]["fieldRef"]["fieldPath"]
    settings = effective_settings(objects, tmp_path, KUBERNETES_ZONE="west", WARREN_MACHINE="m1")
    assert "\nwarren.zone = west\n" in settings and "\nwarren.machine = m1\n" in settings
    assert "west" not in effective_settings(objects, tmp_path, KUBERNETES_ZONE="")


def test_an_older_kubernetes_is_asked_for_the_zone(render: Render, tmp_path: Path) -> None:
    old = ("warren", "--kube-version", "v1.34.3-eks-1")
    objects = render({}, *old)
    pod = objects["StatefulSet/warren"]["spec"]["template"]["spec"]
    [finder], [node] = pod["initContainers"], pod["containers"]
    assert finder["command"] == ["sh", "-c", (CHART / "scripts/find-zone.sh").read_text()]
    assert "zone-account" not in [mount["name"] for mount in node["volumeMounts"]]
    assert "serviceAccountName" not in pod and "Role/warren-zone" in objects
    (tmp_path / "zone").mkdir()
    assert "west" not in effective_settings(objects, tmp_path)
    Path(finder["args"][1].replace("/etc/warren-zone", f"{tmp_path}/zone")).write_text(
        "warren.zone = west\n")
    assert "\nwarren.zone = west\n" in effective_settings(objects, tmp_path)
    chosen = render({"settings": {"warren.zone": "mine"}}, *old)
    assert "\nwarren.zone = mine\n" in effective_settings(chosen, tmp_path)
    assert "Role/warren-zone" not in render({"zoneLookup": "never"}, *old)


def test_a_dependency_leaves_the_name_to_its_parent(render: Render, tmp_path: Path) -> None:
    shutil.copytree(CHART, tmp_path / "charts/warren")
    (tmp_path / "Chart.yaml").write_text(json.dumps({
        "apiVersion": "v2", "name": "shop", "version": "1.0.0",
        "dependencies": [{"name": "warren", "version": "*", "condition": "warren.enabled"}]}))

    def names(**values: object) -> set[str]:
        return set(render({"warren": values}, "shop", chart=tmp_path))

    def without_hook(all_names: Iterable[str]) -> set[str]:
        return {name for name in all_names if not name.startswith("Job/")}

    assert without_hook(names(enabled=True)) == without_hook(render({}, "shop-warren"))
    assert helm({"warren": {"enabled": False}}, "template", chart=tmp_path).stdout == "\n"
    assert "StatefulSet/shop" in names(fullnameOverride="shop")
    [hook] = hook_of(render({}, "shop", chart=tmp_path))["spec"]["template"]["spec"]["containers"]
    assert variables_of(hook)["RELEASE_NAME"] == "shop"


def test_a_single_pod_bootstraps_alone(render: Render) -> None:
    _, settings = config_of(render({"replicas": 1}))
    assert [value for key, value in settings.items() if "classic_config" in key] == [
        "warren@warren-0.warren-nodes"]
    assert settings["cluster.join"] == "warren-nodes"


@pytest.mark.parametrize(("values", "ids"), [
    ({"assignedUid": True}, [None, None, None]),
    ({"podSecurityContext": {"runAsUser": 1000680000, "fsGroup": 0}}, [1000680000, 5672, 0]),
])
def test_every_pod_has_the_chosen_user(render: Render, values: Json, ids: list[int | None]) -> None:
    objects = render(values | {"backup": {"claimName": "backups"}})
    for owner in (objects["StatefulSet/warren"], hook_of(objects),
                  objects["CronJob/warren-backup"]["spec"]["jobTemplate"]):
        security = owner["spec"]["template"]["spec"]["securityContext"]
        assert [security.get(key) for key in ("runAsUser", "runAsGroup", "fsGroup")] == ids
        assert security["runAsNonRoot"] is True


def test_management_can_stay_off_a_load_balancer(render: Render) -> None:
    objects = render({"service": {"type": "LoadBalancer", "management": False}, "tls": TLS,
                      "backup": {"claimName": "backups"}})
    assert [(spec["type"], {port["port"] for port in spec["ports"]}) for spec in (
        objects["Service/warren"]["spec"], objects["Service/warren-management"]["spec"])] == [
        ("LoadBalancer", {5671, 5672}), ("ClusterIP", {15671, 15672})]
    job = objects["CronJob/warren-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    assert variables_of(job["containers"][0])["WARREN_NODE"] == "https://warren-management:15671"


def pods_of(objects: Json) -> list[Json]:
    """Those of the nodes, the backup and the hook."""
    return [owner["spec"]["template"] for owner in (
        objects["StatefulSet/warren"], objects["CronJob/warren-backup"]["spec"]["jobTemplate"],
        hook_of(objects))]


def test_common_labels_reach_all_objects_and_pods_but_no_immutable_field(render: Render) -> None:
    values = PRODUCTION | {"protocols": ["kafka"], "kafka": {"external": {"type": "NodePort"}},
                           "serviceAccount": {"create": True}, "zoneLookup": "always",
                           "clusterSecret": {}}
    plain, labelled = render(values), render(values | {"commonLabels": {"cost": "7"}})
    for one in (*labelled.values(), *pods_of(labelled)):
        assert one["metadata"]["labels"]["cost"] == "7", one["metadata"]
    for name, field in (("StatefulSet/warren", "selector"), ("Service/warren", "selector"),
                        ("StatefulSet/warren", "volumeClaimTemplates")):
        assert labelled[name]["spec"][field] == plain[name]["spec"][field]
    monitoring = helm(MONITORING | {"commonLabels": {"cost": "7"}}, "template", "--show-only",
                      "templates/service-monitor.yaml", "-s", "templates/prometheus-rule.yaml")
    assert monitoring.stdout.count('"cost":"7"') == 2


@pytest.mark.parametrize(("account", "created", "used"), [
    ({}, [], [None, None, None]),
    ({"create": True}, ["warren"], ["warren", "warren", None]),
    ({"create": True, "name": "mq"}, ["mq"], ["mq", "mq", None]),
    ({"name": "mq"}, [], ["mq", "mq", "mq"]),
])
def test_pods_use_an_account_that_exists_when_they_start(
        render: Render, account: Json, created: list[str], used: list[str | None]) -> None:
    objects = render({"serviceAccount": account, "backup": {"claimName": "backups"}})
    assert [name for name in ("warren", "mq") if f"ServiceAccount/{name}" in objects] == created
    assert [pod["spec"].get("serviceAccountName") for pod in pods_of(objects)] == used
    assert not any(pod["spec"]["automountServiceAccountToken"] for pod in pods_of(objects))


def test_load_balancers_get_their_sources_and_their_traffic_policy(render: Render) -> None:
    balancer = {"type": "LoadBalancer", "sourceRanges": ["10.0.0.0/8", "fd00::/8"],
                "externalTrafficPolicy": "Local"}
    objects = render({"service": balancer | {"management": False}, "protocols": ["kafka"],
                      "kafka": {"external": balancer | {"host": "$(POD_NAME).example.com"}}})
    for name in ("warren", "warren-0-kafka"):
        spec = objects[f"Service/{name}"]["spec"]
        assert spec["loadBalancerSourceRanges"] == balancer["sourceRanges"]
        assert spec["externalTrafficPolicy"] == "Local"
    assert "externalTrafficPolicy" not in objects["Service/warren-management"]["spec"]


def test_the_packaged_chart_has_the_shipped_alerts(tmp_path: Path) -> None:
    shipped = tools.ROOT / "deploy/monitoring/alerts.yml"
    assert (CHART / "alerts.yml").resolve() == shipped
    subprocess.run([conda_forge.helm(), "package", CHART, "--destination", tmp_path], check=True)
    [package] = tmp_path.glob("*.tgz")
    text = helm(MONITORING, "template", "--show-only", "templates/prometheus-rule.yaml",
                chart=package).stdout
    assert "kind: PrometheusRule" in text and "{{ $labels.instance }}" in text
    assert re.findall(r"alert: (\w+)", text) == re.findall(r"alert: (\w+)", shipped.read_text())


@pytest.mark.parametrize(("template_has_tls", "pods_have_tls", "values", "is_refused"), [
    (False, False, {"replicas": 5, "tls": TLS}, True),
    (True, False, {"replicas": 5, "tls": TLS}, True),
    (True, True, {"replicas": 5, "tls": TLS}, False),
    (False, False, {"replicas": 3, "tls": TLS}, False),
    (False, False, {"replicas": 5}, False),
    (False, False, {"replicas": 5, "tls": {"nodes": {"secretName": "a", "mode": "both"}}}, False),
])
def test_pods_that_need_tls_are_not_added_to_pods_without_it(
        render: Render, tmp_path: Path, template_has_tls: bool, pods_have_tls: bool, values: Json,
        is_refused: bool) -> None:
    """In this copy of the chart, `lookup` is replaced by the objects of an installed release."""
    def installed(has_tls: bool) -> Any:
        return render({"tls": TLS if has_tls else {}})["StatefulSet/warren"]

    chart = Path(shutil.copytree(CHART, tmp_path / "warren"))
    (chart / "installed.json").write_text(json.dumps({
        "StatefulSet": {"warren": installed(template_has_tls)},
        "Pod": {"warren-1": installed(pods_have_tls)["spec"]["template"]}}))
    helpers = chart / "templates/_helpers.tpl"
    helpers.write_text(re.sub(
        r'lookup "\S+" ("\w+") \S+ (\$name|\(printf "%s-%d" \$name \.\))',
        r'dig \1 \2 dict ($.Files.Get "installed.json" | fromJson)', helpers.read_text()))
    done = helm(values, "template", "warren", chart=chart)
    assert (done.returncode != 0) == is_refused, done.stderr
    assert ("turn on tls.nodes with replicas: 3" in done.stderr) == is_refused
