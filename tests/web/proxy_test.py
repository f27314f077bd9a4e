"""The UI below a path, behind HAProxy."""

import contextlib
import socket
import subprocess

import pytest
from nodes import HELPER_PORT, length, running
from packages import need
from playwright.sync_api import expect
from ui import Ui, button
from warren_cluster import wait_until

CONFIG = """global
  maxconn 50
listen ui
  mode http
  bind 127.0.0.1:{port}
  timeout connect 5s
  timeout client 10s
  timeout server 10s
  http-request deny unless {{ path_beg /mq }}
  http-request set-header Host {node}
  server one {node}
"""


def is_listening():
    with contextlib.suppress(ConnectionRefusedError), \
            socket.create_connection(("127.0.0.1", HELPER_PORT)):
        return True
    return False


@pytest.fixture
def proxied(tmp_path):
    need({"/usr/sbin/haproxy": "haproxy"})
    with running(1, settings=["management.path_prefix=/mq"]) as node:
        config = tmp_path / "haproxy.cfg"
        config.write_text(CONFIG.format(port=HELPER_PORT, node=node.http_address(1)))
        with subprocess.Popen(["/usr/sbin/haproxy", "-db", "-f", config]) as haproxy:
            try:
                wait_until(is_listening)
                yield node
            finally:
                haproxy.kill()


def test_sign_in_actions_and_updates_pass_through_a_proxy(browser, proxied):
    with Ui(browser, f"127.0.0.1:{HELPER_PORT}/mq") as ui, proxied.connect(1) as connection:
        ui.page.goto(ui.url.rstrip("/") + "#/queues")
        ui.enter_password("guest", "guest")
        ui.act("Add queue", {"Name": "a/b"})
        ui.main.get_by_role("link", name="a/b").click()
        expect(ui.page).to_have_url(f"{ui.url}#/queues/%2F/a%2Fb")
        expect(ui.figure("Ready")).to_have_text("0")
        channel = connection.channel()
        channel.basic_publish("", "a/b", b"")
        expect(ui.figure("Ready")).to_have_text("1")
        ui.act("Purge")
        assert length(channel, "a/b") == 0
        assert [cookie["path"] for cookie in ui.page.context.cookies()] == ["/mq/api"]
        button(ui.body, "Sign out").click()
        expect(button(ui.main, "Sign in")).to_be_visible()
        assert ui.page.context.cookies() == []
