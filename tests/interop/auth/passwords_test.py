"""Rules for new passwords, the limit on failed logins, and the empty password."""

import base64
import contextlib
import hashlib
import http.client
import subprocess
from collections.abc import Iterator

import pytest
from logins import SHARED_PORT, ctl, login, refusal, running
from management import Management, authorization
from one_node import Node
from warren_cluster import BUILD, wait_until

PASSWORD = "long enough 1"
PLUGINS = [*(f"rabbitmq_auth_backend_{name}" for name in ("cache", "http", "ldap", "oauth2")),
           "rabbitmq_auth_mechanism_ssl"]


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with running({"default_pass": "", "credential_validator.min_length": 12,
                  "credential_validator.regexp": "[0-9]", "warren.login_limit.window_ms": 3000},
                 SHARED_PORT, RABBITMQ_ENABLED_PLUGINS=",".join(PLUGINS)) as started:
        for user in ("anna", "bob"):
            ctl(started, "add_user", user, PASSWORD)
            ctl(started, "set_user_tags", user, "administrator")
            ctl(started, "set_permissions", user, ".*", ".*", ".*")
        yield started


def status_from(address: str, node: Node, credentials: str) -> int:
    with contextlib.closing(http.client.HTTPConnection(
            "127.0.0.1", node.port + 1, timeout=30, source_address=(address, 0))) as client:
        client.request("GET", "/api/whoami", headers=authorization(credentials))
        return client.getresponse().status


def test_an_empty_password_lets_nobody_in(node: Node) -> None:
    assert (login(node, "guest", ""), login(node, "guest", "guest")) == (403, 403)
    assert status_from("127.0.0.1", node, "guest:") == 401
    of_nothing = base64.b64encode(b"salt" + hashlib.sha256(b"salt").digest()).decode()
    ctl(node, "add_user", "--pre-hashed-password", "imported", of_nothing)
    assert "empty password" in refusal(node, "imported", "")


@pytest.mark.parametrize(("password", "reason"), [
    ("short 1", "length is 12"), ("", "length is 12"), ("without any digit", "does not match")])
def test_a_weak_password_is_refused(node: Node, password: str, reason: str) -> None:
    api = Management(node.port + 1, f"bob:{PASSWORD}")
    user = {"name": "weak", "password": password, "tags": ""}
    for answer in (api.ask("PUT", "users/weak", user),
                   api.ask("POST", "definitions", {"users": [user]})):
        assert (answer.status, reason in answer.body["reason"]) == (400, True)
    with pytest.raises(subprocess.CalledProcessError):
        ctl(node, "change_password", "bob", password)
    assert api.ask("GET", "users/weak").status == 404


def test_guessing_holds_up_one_user_at_one_address_for_a_while(node: Node) -> None:
    for guess in range(10):
        assert status_from("127.0.0.1", node, f"anna:{guess}") == 401
    assert "too many failed logins" in refusal(node, "anna", PASSWORD)
    assert status_from("127.0.0.2", node, f"anna:{PASSWORD}") == 200
    assert login(node, "bob", PASSWORD) == 200
    assert "anna" in ctl(node, "list_users")
    wait_until(lambda: login(node, "anna", PASSWORD) == 200)


def test_an_outdated_password_does_not_hold_up_the_right_one(node: Node) -> None:
    wait_until(lambda: "too many failed logins" in refusal(node, "bob", "outdated"), interval=0)
    assert login(node, "bob", PASSWORD) == 200


def test_the_plugins_are_built_in_but_not_into_warrenctl() -> None:
    subprocess.run([BUILD / "broker/rabbitmq-plugins", "enable", "--offline", *PLUGINS], check=True)
    assert b"libldap" not in subprocess.check_output(["ldd", BUILD / "broker/warrenctl"])
