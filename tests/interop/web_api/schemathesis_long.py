"""Schemathesis sends valid and invalid requests from the node's OpenAPI file to that node.

No request may end the node or get status 500, and every response must fit the file. The output has
the seed, and a command that repeats each failure.
"""

import json
import pathlib
import re
import subprocess
import sys
from typing import Any

import pytest
from api_contract import closed
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import ROOT

PORT = module_ports()
REQUIREMENTS = pathlib.Path(__file__).with_name("schemathesis_requirements.txt")
EXCLUDED = re.compile("|".join([
    # These can make the node contact other addresses, or listen on them.
    r"PUT parameters/.*", r"POST (definitions.*|all-configuration)",
    r"POST warren/backup/restore/journals/\{key\}", r"POST warren/members/join",
    r"POST warren/(oauth-token|trust-store/refresh)", r"\w+ warren/node/(addresses|plugins)/.*",
    r"PUT warren/archive", r"POST warren/archive/verification",
    # These stop the node, or its service.
    r"POST warren/node/(orders/.*|limits)", r"POST warren/members/(leave|forget|drain)",
    r"POST warren/recovery.*",
    # This response never ends.
    r"GET warren/updates"]))
# Random names would only get 404.
NAMES = {"vhost": ["shop"], "queue": ["orders", "events"], "stream": ["events"],
         "name": ["orders", "events", "spare", "new", "warren@127.0.0.1"],
         "topic": ["sales", "events", "new"],
         "exchange": ["amq.topic", "amq.default"], "from": ["amq.topic"], "to": ["orders"],
         "group": ["1", "readers"], "user": ["spare"], "node": ["warren@127.0.0.1"],
         "limit": ["max-connections", "max-queues", "max-channels"]}
SETTINGS = """
[generation]
database = "none"
max-examples = 30
no-shrink = true
with-security-parameters = false

[checks]
enabled = false
not_a_server_error = {enabled = true, expected-statuses = ["2xx", "4xx", "503", "507"]}
status_code_conformance.enabled = true
content_type_conformance.enabled = true
response_schema_conformance.enabled = true

[phases]
stateful.enabled = false
# Another method could be an excluded operation, and a name from a response the test's own user.
coverage = {unexpected-methods = [], extra-data-sources.responses = false}
examples.extra-data-sources.responses = false
fuzzing.extra-data-sources.responses = false
"""


@pytest.fixture(scope="module")
def schemathesis() -> pathlib.Path:
    environment = ROOT / "build/schemathesis"
    subprocess.run([sys.executable, "-m", "venv", "--clear", environment], check=True)
    subprocess.run([environment / "bin/pip", "install", "--quiet", "--disable-pip-version-check",
                    "-r", REQUIREMENTS], check=True)
    return environment / "bin/schemathesis"


def create_objects(api: Management) -> None:
    everything = {"configure": ".*", "write": ".*", "read": ".*"}
    api.do("PUT", "vhosts/shop")
    api.do("PUT", "vhosts/spare")
    api.do("PUT", "users/spare", {"password": "secret", "tags": "management"})
    for user in ("guest", "spare"):
        api.do("PUT", f"permissions/shop/{user}", everything)
    api.do("PUT", "exchanges/shop/spare", {"type": "topic"})
    api.do("PUT", "policies/shop/orders", {"pattern": "^orders", "definition": {"max-length": 99}})
    api.do("PUT", "vhost-limits/shop/max-stored-bytes", {"value": 2**30})
    for queue, kind in (("orders", "quorum"), ("events", "stream")):
        api.do("PUT", f"queues/shop/{queue}",
               {"durable": True, "arguments": {"x-queue-type": kind}})
        api.do("POST", f"bindings/shop/e/amq.topic/q/{queue}", {"routing_key": "#"})
    api.do("PUT", "warren/kafka/topics/shop/sales", {"partitions": 2})
    for number in range(3):
        api.do("POST", "exchanges/shop/amq.topic/publish", {
            "routing_key": "a", "properties": {"headers": {"number": number}}, "payload": "text",
            "payload_encoding": "string"})
        api.do("POST", "warren/kafka/topics/shop/sales/records", {"value": "text", "partition": 0})
    api.do("POST", "warren/kafka/groups/shop/readers/reset", {"to": "earliest", "topic": "sales"})


def aim(operation: dict[str, Any]) -> None:
    """Makes the generated requests reach the objects, and the fields of RabbitMQ's routes."""
    # With `columns`, a row lacks required fields.
    operation["parameters"] = [one for one in operation.get("parameters", [])
                               if not one.get("$ref", "").endswith("/columns")]
    for one in operation["parameters"]:
        if one.get("in") == "path" and one["name"] in NAMES:
            one["schema"] = {"type": "string", "enum": NAMES[one["name"]]}
    body = operation.get("requestBody", {}).get("content", {}).get("application/json", {})
    for example in body.get("schema", {}).get("examples", []):
        body["schema"] |= {"required": list(example), "properties": {
            name: {"anyOf": [{"const": value}, {}]} for name, value in example.items()}}


def operations_with(method: str, document: dict[str, Any]) -> dict[str, Any]:
    paths = {path: {method.lower(): operations[method.lower()]}
             for path, operations in document["paths"].items() if method.lower() in operations
             and not EXCLUDED.fullmatch(f"{method} {path.removeprefix('/api/')}")}
    for operations in paths.values():
        aim(operations[method.lower()])
    return closed(document | {"paths": paths})


# Each method gets a new node, so that deletions leave the others their objects.
@pytest.mark.parametrize("method", ["GET", "POST", "PUT", "DELETE"])
def test_generated_requests_get_declared_responses(
        schemathesis: pathlib.Path, tmp_path: pathlib.Path, method: str) -> None:
    with Node(PORT, settings={"prometheus.tcp.port": "none"}) as node:
        node.wait()
        api = Management(PORT + 1)
        create_objects(api)
        (tmp_path / "schemathesis.toml").write_text(SETTINGS)
        (tmp_path / "openapi.json").write_text(
            json.dumps(operations_with(method, node.http("/openapi.json"))))
        done = subprocess.run(
            [schemathesis, "run", "openapi.json", "--url", f"http://127.0.0.1:{api.port}",
             "--auth", api.login, "--max-redirects", "0", "--request-timeout", "60",
             "--suppress-health-check", "all", "--warnings", "off", "--no-color"],
            cwd=tmp_path, timeout=1500, check=False)
        assert node.lives(), node.last_words()
        assert done.returncode == 0
        # Otherwise the later requests have tested only the login.
        assert api.get("whoami")["tags"] == ["administrator"]
