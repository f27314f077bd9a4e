"""The chart's init container, against a server that answers as the Kubernetes API does."""

import http.server
import json
import ssl
import threading

import pytest
from certificates import Authority
from pods import API, run_script

PATH = ("/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices"
        "?labelSelector=kubernetes.io/service-name%3Dmq-nodes")
PLACES = [{"nodeName": "host-10", "zone": "east"}, {"nodeName": "host-1", "zone": "west"},
          {"nodeName": "host-2"}, {"nodeName": "host-3", "zone": "north"}]
ENDPOINTS = [{"conditions": {"ready": True}, "targetRef": {"kind": "Pod"}, **place}
             for place in PLACES]


class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if (self.path, self.headers["Authorization"]) != (PATH, "Bearer the-token"):
            self.send_error(403)
            return
        self.send_response(200)
        self.end_headers()
        slices = {"items": [{"endpoints": ENDPOINTS}]}
        self.wfile.write(json.dumps(slices, separators=(",", ":")).encode())


@pytest.fixture(scope="module")
def authority(dns, tmp_path_factory):
    authority = Authority(tmp_path_factory.mktemp("api"))
    pair = authority.issue("api", [API])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pair.certfile, pair.keyfile)
    with http.server.HTTPServer(("127.0.0.1", 443), Api) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield authority
        server.shutdown()


def find_zone(folder, authority, machine, token="the-token", patience="0"):
    """Returns the settings that it writes, and its log."""
    (folder / "ca.crt").symlink_to(authority.cacertfile)
    (folder / "token").write_text(token)
    (folder / "namespace").write_text("shop")
    result = folder / "zone.conf"
    done = run_script("find-zone.sh", str(result), SERVICE="mq-nodes", MACHINE=machine,
                      ACCOUNT=str(folder), PATIENCE_SECONDS=patience)
    assert done.returncode == 0, done.stdout
    return result.read_text() if result.exists() else None, done.stdout


def test_it_finds_the_zone_of_its_own_machine(authority, tmp_path):
    assert find_zone(tmp_path, authority, "host-1", patience="60") == ("warren.zone = west\n", "")


def test_a_machine_without_a_zone_does_not_get_that_of_the_next(authority, tmp_path):
    settings, log = find_zone(tmp_path, authority, "host-2", patience="60")
    assert settings is None and "host-2 has no label" in log


def test_a_refusal_is_logged_and_the_pod_starts(authority, tmp_path):
    settings, log = find_zone(tmp_path, authority, "host-1", token="expired")
    assert settings is None and "starts without a zone" in log and "403" in log


def test_an_untrusted_server_is_not_believed(authority, tmp_path, tmp_path_factory):
    settings, log = find_zone(tmp_path, Authority(tmp_path_factory.mktemp("other")), "host-1")
    assert settings is None and "starts without a zone" in log
