"""What an exchange link does when something is wrong, and what its status says."""

import pytest
from exchange_links_test import bodies, federate, keys_at, wait_for_keys
from federation import Row, Site
from warren_cluster import wait_until


def wait_for_text(down: Site, field: str, text: str) -> Row:
    return dict(wait_until(
        lambda: next((row for row in down.links() if text in row.get(field, "")), None),
        interval=0.1, what=f"a link whose {field} has '{text}'"))


def test_a_wrong_uri_or_login_harms_no_other_link(up: Site, down: Site) -> None:
    federate(down, up)
    host = f"127.0.0.1:{up.port}"
    # The cluster has reserved that port, and does not use it.
    for name, uri in (("port", f"amqp://guest:guest@127.0.0.1:{up.port + 20}"),
                      ("login", f"amqp://nobody:secret-word@{host}/{up.vhost}"),
                      ("vhost", f"amqp://guest:guest@{host}/missing")):
        down.set_upstream(name, uri)
    errors = {row["upstream"]: row["error"] for row in down.wait_for_links(3, "error")}
    assert "refused" in errors["port"].lower()
    assert "ACCESS_REFUSED" in errors["login"]
    assert "vhost missing not found" in errors["vhost"]
    assert "secret-word" not in str(down.links())
    up.publish("x", "k", b"still")
    assert bodies(down, "q", 1) == [b"still"]


def test_a_publishers_own_received_from_does_not_stop_the_link(up: Site, down: Site) -> None:
    federate(down, up, max_hops=3)
    for value in ("text", ["text", 7]):
        up.publish("x", "k", b"", headers={"x-received-from": value})
    text, array = (message.properties.headers for message in down.receive("q", 2))
    assert text["x-invalid-headers"] == {"x-received-from": ["text"]}
    assert [hop["vhost"] for hop in text["x-received-from"]] == [up.vhost]
    assert array["x-received-from"][1:] == ["text", 7]
    assert wait_for_text(down, "last_error", "not an array")["status"] == "running"


def test_a_pause_an_edit_and_a_restart_keep_the_backlog(up: Site, down: Site) -> None:
    federate(down, up)
    [queue] = up.names("queues")
    down.set_upstream("up", up, paused=True)
    wait_until(lambda: up.consumers(queue) == 0, interval=0.1, what="the pause")
    up.publish("x", "k", b"1", b"2")
    down.set_upstream("up", up, message_ttl=600_000)
    assert bodies(down, "q", 2) == [b"1", b"2"]
    wait_for_text(down, "last_error", "keeps its earlier settings")
    [link] = down.wait_for_links()
    down.api.do("DELETE", down.path("federation-links/vhost", link["id"], link["node"], "restart"))
    up.publish("x", "k", b"3")
    wait_until(lambda: f"{queue} A" not in up.names("exchanges"), interval=0.1, what="the switch")
    assert bodies(down, "q", 1) == [b"3"]


@pytest.mark.parametrize("victim", ["queue", "own exchange", "exchange", "binding"])
def test_the_link_restores_what_is_deleted_at_the_upstream(up: Site, down: Site,
                                                           victim: str) -> None:
    federate(down, up)
    [queue] = up.names("queues")
    if victim == "queue":
        up.channel.queue_delete(queue)
    else:
        up.channel.exchange_delete(f"{queue} B" if victim == "own exchange" else "x")
    if victim == "binding":
        up.channel.exchange_declare("x", "topic", durable=True)
    wait_for_keys(up, ["#"])
    down.wait_for_links()
    up.publish("x", "k", b"again")
    assert bodies(down, "q", 1) == [b"again"]


@pytest.mark.parametrize("no_wait", [False, True])
def test_a_refused_binding_is_reported_and_delays_no_other(up: Site, down: Site,
                                                           no_wait: bool) -> None:
    permission = up.path("topic-permissions", "guest")
    up.channel.exchange_declare("x", "topic", durable=True)
    up.api.do("PUT", permission, {"exchange": "x", "write": ".*", "read": "^[^s]"})
    for key in ("a", "secret", "z"):
        down.bound_queue("q", "x", key)
    down.set_upstream("up", up, bind_nowait=no_wait)
    down.set_policy("federate", "^x$")
    assert wait_for_text(down, "error", "Key 'secret': ACCESS_REFUSED")["status"] == "error"
    assert keys_at(up) == ["a", "z"]
    up.publish("x", "z", b"flows")
    assert bodies(down, "q", 1) == [b"flows"]
    up.api.do("DELETE", permission)
    down.wait_for_links()
    assert keys_at(up) == ["a", "secret", "z"]


def test_a_full_queue_blocks_the_link_and_shows_its_backlog(up: Site, down: Site) -> None:
    federate(down, up, prefetch_count=2)
    down.channel.queue_declare("small", durable=True,
                               arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    down.channel.queue_bind("small", "x", "#")
    sent = [b"%d" % number for number in range(6)]
    up.publish("x", "k", *sent)
    wait_for_text(down, "error", "may be full")
    wait_until(lambda: (row := down.links()[0]).get("backlog", 0) + row["messages"] == len(sent),
               interval=0.1, what="the backlog")
    assert sorted(bodies(down, "small", len(sent))) == sent
    assert bodies(down, "q", len(sent)) == sent
    down.wait_for_links()


def test_headers_without_room_for_the_hop_stay_at_the_upstream(up: Site, down: Site) -> None:
    federate(down, up)
    [queue] = up.names("queues")
    up.publish("x", "k", b"large", headers={"filler": "x" * (127 * 1024 - 50)})
    link = wait_for_text(down, "error", "too large to add x-received-from")
    wait_until(lambda: up.depth(queue) == 1, interval=0.1, what="the requeued message")
    assert up.channel.basic_get(queue, auto_ack=True)[2] == b"large"
    down.api.do("DELETE", down.path("federation-links/vhost", link["id"], link["node"], "restart"))
    up.publish("x", "k", b"small")
    assert bodies(down, "q", 1) == [b"small"]


def test_a_name_that_is_too_long_is_an_error(up: Site, down: Site) -> None:
    down.channel.exchange_declare("x" * 200, "fanout")
    down.set_upstream("up", up)
    down.set_policy("federate", "^x")
    wait_for_text(down, "error", "but AMQP allows 255")
