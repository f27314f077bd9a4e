"""Definitions as people write, save and upload them."""

import base64
import hashlib

import pika
import pytest


@pytest.fixture
def post(cluster, api):
    """Imports into a vhost of its own. Returns the reason of a refusal, or nothing."""
    def send(body):
        answer = api.ask("POST", "definitions/moved", body)
        return answer.body["reason"] if answer.status >= 400 else None

    cluster.ctl(1, "add_vhost", "moved")
    yield send
    cluster.ctl(1, "delete_vhost", "moved")


def listed(cluster, kind, field):
    return {row["name"]: row[field] for row in cluster.http(1, f"/api/{kind}/moved")
            if len(row["name"]) == 1}


@pytest.mark.parametrize("kind", ["queues", "exchanges"])
def test_what_does_not_say_is_durable_and_what_stands_stays(post, cluster, kind):
    assert not post({kind: [{"name": "a"}, {"name": "b", "durable": False}]})
    assert not post({kind: [{"name": "a", "durable": False}, {"name": "amq.own"}, {"name": "c"}]})
    assert listed(cluster, kind, "durable") == {"a": True, "b": False, "c": True}


def test_the_rest_is_imported_and_each_refusal_is_named(post, cluster):
    reason = post({"exchanges": [{"name": ""}, {"name": "x", "type": "none"}],
                   "queues": [{"name": "a", "arguments": {"x-max-length": -1}}, {"name": "b"}]})
    assert "exchange 'x'" in reason and "queue 'a'" in reason and "exchange ''" not in reason
    assert listed(cluster, "queues", "durable") == {"b": True}


@pytest.mark.parametrize("form", [
    b"\xef\xbb\xbf%s\r\n",
    b'--x\r\nContent-Disposition: form-data; name="redirect"\r\n\r\n/\r\n'
    b'--x\r\nContent-Disposition: form-data; name="file"; filename="d"\r\n\r\n%s\r\n--x--\r\n'])
def test_a_file_is_taken_as_it_was_saved_or_uploaded(post, cluster, form):
    assert not post(form % b'{"queues": [{"name": "a"}]}')
    assert "a" in listed(cluster, "queues", "name")


@pytest.mark.parametrize("text, words", [
    (b'{"queues": [{"name": "a"},\n  ]}', "line 2, column 3: a comma is not allowed before ']'"),
    (b'{"queues": [{"name": "a"}', "line 1, column 26: unexpected end of the text"),
    (b'{\n// why\n}', "line 2, column 1: JSON does not allow comments"),
    ("{}".encode("utf-16"), "save it as UTF-8")])
def test_a_broken_file_changes_nothing_and_says_where(post, cluster, text, words):
    assert words in post(text)
    assert not listed(cluster, "queues", "name")


def test_a_user_from_before_rabbitmq_3_6_logs_in(post, cluster):
    hashed = base64.b64encode(b"salt" + hashlib.md5(b"saltold").digest()).decode()
    assert not post({"users": [{"name": "elder", "password_hash": hashed}],
                     "permissions": [{"user": "elder", "configure": "", "write": "", "read": ""}]})
    cluster.connect(1, virtual_host="moved",
                    credentials=pika.PlainCredentials("elder", "old")).close()
    cluster.ctl(1, "delete_user", "elder")
