"""Delays by level: RocketMQ's, by number or by name, and those that a policy gives an exchange."""

import functools
import json
import subprocess
import time

import pika
import pytest
import timing
from queue_helpers import fresh, ready, timed_arrivals
from warren_cluster import CTL, HTTP_OFFSET, wait_until


def level(value, **headers):
    return pika.BasicProperties(delivery_mode=2, headers={"x-delay-level": value, **headers})


arrivals = functools.partial(timed_arrivals, header="x-delay-level")


@pytest.fixture
def queue(channel):
    name = fresh("levels")
    channel.queue_declare(name, durable=True)
    return name


@pytest.fixture
def levels(cluster):
    """levels(setting): what an exchange is to be named for the policy to hold for it."""
    made = []

    def make(setting):
        name = fresh("slow")
        cluster.ctl(2, "set_policy", "--apply-to", "exchanges", name, f"^{name}$",
                    json.dumps({"delay-levels": setting}))
        made.append(name)
        return name

    yield make
    for name in made:
        cluster.ctl(1, "clear_policy", name)


@pytest.mark.timing
def test_a_level_is_a_number_or_a_name(channel, queue):
    began = time.monotonic()
    for body, value in (("name", "1s"), ("number", 1), ("at once", 0), ("long", "10m"),
                        ("beyond the last", 1000)):
        channel.basic_publish("", queue, body, level(value))
    is_first = ready(channel, queue) == 1
    assert is_first or timing.may_have_passed(1, began)
    seen = arrivals(channel, queue, 3)
    got = [(body, header) for body, _, header in seen]
    assert (got if is_first else sorted(got)) == [(b"at once", 0), (b"name", -1), (b"number", -1)]
    for _, when, header in seen:
        assert header == 0 or (when - began >= 1 and timing.at_most(when - began, 2))
    assert channel.queue_purge(queue).method.message_count == 2


def test_what_comes_is_not_delayed_again(channel, queue):
    channel.basic_publish("", queue, "a", level("1s"))
    wait_until(lambda: ready(channel, queue) == 1, what="the message to be ready")
    _, properties, body = channel.basic_get(queue, auto_ack=True)
    channel.basic_publish("", queue, body, properties)
    assert ready(channel, queue) == 1


@pytest.mark.timing
def test_milliseconds_count_beside_a_level(channel, queue):
    began = time.monotonic()
    channel.basic_publish("", queue, "a", level("2h", **{"x-delay": 200}))
    assert ready(channel, queue) == 0 or timing.may_have_passed(0.2, began)
    wait_until(lambda: ready(channel, queue) == 1, what="the message to be ready")


@pytest.mark.timing
def test_an_exchange_has_the_levels_of_its_policy(channel, queue, levels):
    exchange = levels("soon=300ms later=900ms")
    channel.exchange_declare(exchange, "x-delayed-message", durable=True,
                             arguments={"x-delayed-type": "direct"})
    channel.queue_bind(queue, exchange, "k")
    began = time.monotonic()
    together = channel.connection.channel()
    together.tx_select()  # all are committed at one time, however slow the machine is
    for value in ("later", "soon", 2, 1):
        together.basic_publish(exchange, "k", str(value), level(value))
    together.tx_commit()
    seen = arrivals(channel, queue, 4)
    assert [(body, header) for body, _, header in seen] == [
        (b"soon", -1), (b"1", -1), (b"later", -2), (b"2", -2)]
    for _, when, header in seen:
        late = when - began - (0.3 if header == -1 else 0.9)
        assert late >= 0 and timing.at_most(late, 1)
    with pytest.raises(pika.exceptions.ChannelClosedByBroker) as refused:
        channel.basic_publish(exchange, "k", "x", level("10m"))
    assert refused.value.reply_code == 406
    assert "use 1 to 2 or one of soon later" in refused.value.reply_text


@pytest.mark.parametrize("value", ["soon", True, None, ["1s"]])
def test_a_level_that_there_is_not_is_refused(channel, queue, value):
    with pytest.raises(pika.exceptions.ChannelClosedByBroker) as refused:
        channel.basic_publish("", queue, "x", level(value))
    assert refused.value.reply_code == 406
    assert "use 1 to 18 or one of 1s 5s 10s 30s" in refused.value.reply_text


@pytest.mark.parametrize(("setting", "told"), [
    ("10s 5", "'5' is not a delay level"), ("a=1s a=2s", "delay level 'a' is listed twice"),
    ("", "the list of delay levels is empty"), (5, "must be a string")])
def test_a_policy_is_checked_when_it_is_made(cluster, setting, told):
    done = subprocess.run([CTL, "--port", str(cluster.port(1) + HTTP_OFFSET), "set_policy",
                           "--apply-to", "exchanges", "wrong", "^never$",
                           json.dumps({"delay-levels": setting})],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 65 and told in done.stderr


def test_levels_outlive_who_leads(cluster, connect, levels):
    exchange, queue = levels("later=6s"), fresh("outlives")
    channel = cluster.connect(2).channel()  # dies with its node
    channel.confirm_delivery()
    channel.queue_declare(queue, durable=True)
    channel.exchange_declare(exchange, "fanout", durable=True)
    channel.queue_bind(queue, exchange)
    began = time.monotonic()
    channel.basic_publish(exchange, "", "before", level("later"))
    cluster.kill(2)  # where it was declared, its leader is
    try:
        other = connect(1).channel()
        other.confirm_delivery()
        other.basic_publish(exchange, "", "after", level("later"))
        seen = arrivals(other, queue, 2)
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)
    assert [body for body, _, _ in seen] == [b"before", b"after"]
    assert seen[0][1] - began >= 6
