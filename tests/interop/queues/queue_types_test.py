"""A queue whose type promises replication is replicated, or is refused."""

import pika
import pytest

each_type = pytest.mark.parametrize("kind", ["quorum", "stream"])


@each_type
@pytest.mark.parametrize(("options", "refusal"), [
    ({}, "non-durable"), ({"durable": True, "exclusive": True}, "exclusive-owner")])
def test_a_transient_queue_is_refused(connect, name, kind, options, refusal):
    with pytest.raises(pika.exceptions.ChannelClosedByBroker,
                       match=f"406.*invalid property '{refusal}' for queue '{name}'"):
        connect(1).channel().queue_declare(name, arguments={"x-queue-type": kind}, **options)


@pytest.mark.parametrize("kind", ["quorum", "rabbit_quorum_queue", "stream"])
def test_the_api_refuses_it_too(api, name, kind):
    answer = api.ask("PUT", f"queues/%2F/{name}", {"arguments": {"x-queue-type": kind}})
    assert answer.status == 400 and "non-durable" in answer.body["reason"]


def test_an_import_makes_a_transient_quorum_queue_durable(api, name):
    api.do("POST", "definitions", {"queues": [
        {"vhost": "/", "name": name, "durable": False, "arguments": {"x-queue-type": "quorum"}}]})
    row = api.get(f"queues/%2F/{name}")
    assert (row["type"], row["durable"], len(row["members"])) == ("quorum", True, 3)
