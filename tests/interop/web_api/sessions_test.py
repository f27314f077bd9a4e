"""The web UI's files, its sessions, and the defence against cross-site requests."""

import concurrent.futures
import contextlib
import gzip
import time

import pytest
from management import authorization
from port_blocks import module_ports
from warren_cluster import wait_until
from web_session import WebSession, send

GUEST = {"username": "guest", "password": "guest"}
PROVIDER = f"http://127.0.0.1:{module_ports()}"  # as in conftest.py
BASIC = authorization()


@pytest.mark.parametrize("root", ["/", "/mq/"])
def test_the_page_is_compressed_cached_and_confined(api, root):
    page = send(api.port, "GET", root)
    policy = page.headers["Content-Security-Policy"]
    assert "default-src 'none'" in policy and "unsafe" not in policy
    assert policy.endswith(f"connect-src 'self' {PROVIDER}")
    assert page.headers["X-Content-Type-Options"] == "nosniff"
    packed = send(api.port, "GET", root, {"Accept-Encoding": "br, gzip"})
    assert gzip.decompress(packed.data) == page.data
    assert send(api.port, "GET", root, {"Accept-Encoding": "gzip;q=0"}).data == page.data
    assert send(api.port, "GET", root, {"If-None-Match": page.headers["ETag"]}).status == 304
    assert "javascript" in send(api.port, "GET", root + "app.js").headers["Content-Type"]
    assert send(api.port, "GET", root + "missing.js").status == 404
    for method, status in ("HEAD", 200), ("OPTIONS", 200), ("POST", 405):
        assert send(api.port, method, root).status == status


def test_only_a_browser_is_redirected_to_the_prefix_with_a_slash(api):
    assert send(api.port, "GET", "/mq", {"Accept": "text/html"}).headers["Location"] == "/mq/"
    assert send(api.port, "GET", "/mq").status == 200


def test_the_code_flow_has_its_settings_and_its_callback(api):
    settings = send(api.port, "GET", "/api/auth").body
    assert settings["oauth_client_id"] == "warren-ui"
    assert settings["oauth_metadata_url"].endswith("/realm/.well-known/openid-configuration")
    callback = send(api.port, "GET", "/mq/js/oidc-oauth/login-callback.html?code=1")
    assert callback.headers["Location"] == "../../?code=1"


def test_a_token_from_another_page_needs_a_configured_portal(api):
    assert send(api.port, "POST", "/login").status == 404
    assert b"a.b.c" not in send(api.port, "GET", "/", {"Authorization": "Bearer a.b.c"}).data


def test_the_cookie_is_protected_and_expires(api):
    reply = send(api.port, "POST", "/mq/api/session", body=GUEST)
    assert reply.headers["Set-Cookie"].endswith("; Max-Age=1800; HttpOnly; SameSite=Strict")
    assert reply.body["expires_at"] / 1000 == pytest.approx(time.time() + 1800, abs=30)
    reply = send(api.port, "POST", "/api/session", {"X-Forwarded-Proto": "https"}, GUEST)
    assert reply.headers["Set-Cookie"].endswith("; Secure")


def test_only_other_clients_get_a_password_challenge(api):
    refused = WebSession(api.port).ask("POST", "session", GUEST | {"password": "wrong"})
    assert refused.status == 401
    assert "WWW-Authenticate" not in refused.headers and "Set-Cookie" not in refused.headers
    assert "WWW-Authenticate" in send(api.port, "GET", "/api/overview").headers
    cached = send(api.port, "GET", "/api/session", BASIC | {"X-Requested-With": "warren"})
    assert cached.body["error"] == "session_ended"


def test_a_session_begins_and_ends_on_all_nodes(apis):
    first_event = apis[1].get("warren/node/events")["next"]
    cookie = "warren_session_1=foreign; " + WebSession(apis[1].port).sign_in().cookie
    assert WebSession(apis[2].port, cookie).ask("GET", "session").body["name"] == "guest"
    for path in ("definitions", "parameters", "global-parameters",
                 f"warren/node/events?from={first_event}"):
        assert "session:" not in str(apis[1].get(path))
    assert WebSession(apis[3].port, cookie).ask("DELETE", "session").status == 204
    for api in apis.values():
        assert WebSession(api.port, cookie).ask("GET", "overview").status == 401


@pytest.mark.parametrize("change", ["password", "tags", "deleted", "recreated"])
def test_a_session_and_its_stream_end_with_the_users_access(api, tenant, name, change):
    user = api.get(f"users/{name}")
    with tenant.watch(user="whoami") as updates:
        updates.wait("update")
        if change in ("deleted", "recreated"):
            api.do("DELETE", f"users/{name}")
        bodies = {"password": {"password": "other", "tags": "management"},
                  "tags": user | {"tags": []}, "recreated": user}
        if change in bodies:
            api.do("PUT", f"users/{name}", bodies[change])
        assert tenant.ask("GET", "overview").body["error"] == "session_ended"
        assert updates.wait("end")["error"] == "session_ended"


@pytest.mark.parametrize("change", [{"password_hash": ""}, {"tags": []}])
def test_a_session_does_not_return_when_a_change_is_undone(apis, tenant, name, change):
    user = apis[2].get(f"users/{name}")
    apis[2].do("PUT", f"users/{name}", user | change)
    apis[3].do("PUT", f"users/{name}", user)
    for api in apis.values():
        assert WebSession(api.port, tenant.cookie).ask("GET", "session").status == 401


def test_a_sign_out_holds_through_restarts_and_a_lost_quorum(cluster, apis):
    def status(node, session):
        with contextlib.suppress(OSError):
            return WebSession(apis[node].port, session.cookie).ask("GET", "session").status
        return None

    kept, missed, uncommitted = (WebSession(apis[1].port).sign_in() for _ in range(3))
    cluster.kill(3)
    wait_until(lambda: status(2, kept) == 200 and apis[1].ask("GET", "warren/ready").status == 200)
    missed.ask("DELETE", "session")
    wait_until(lambda: status(2, missed) == 401)
    cluster.kill(2)
    wait_until(lambda: apis[1].ask("GET", "warren/ready").status != 200)
    assert uncommitted.ask("DELETE", "session").status == 503
    assert (status(1, uncommitted), status(1, kept)) == (401, 200)
    cluster.kill(1)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        starts = [pool.submit(cluster.resume, 3)]
        try:
            wait_until(lambda: status(3, missed))
            assert status(3, missed) != 200, "node 3 cannot know of the sign-out"
        finally:
            starts += [pool.submit(cluster.resume, node) for node in (1, 2)]
        for start in starts:
            start.result()
    assert status(1, uncommitted) != 200
    for node in apis:
        wait_until(lambda node=node: (status(node, kept), status(node, uncommitted)) == (200, 401))
        assert status(node, missed) == 401


def test_a_session_follows_its_users_tags(api, tenant, name):
    user = api.get(f"users/{name}")
    api.do("PUT", f"users/{name}", user | {"tags": ["monitoring"]})
    with tenant.watch(nodes="nodes") as updates:
        assert updates.wait("update")["status"] == 200
        api.do("PUT", f"users/{name}", user)
        assert tenant.ask("GET", "nodes").body["error"] == "not_authorised"
        assert updates.wait("end")["error"] == "changed"


def test_failed_logins_do_not_end_a_session(api, tenant, name):
    for password in [*map(str, range(10)), "secret"]:
        login = {"username": name, "password": password}
        assert WebSession(api.port).ask("POST", "session", login).status == 401
    assert tenant.ask("GET", "session").status == 200


def test_users_can_read_their_own_permissions(tenant, name):
    assert tenant.ask("GET", "session").body["permissions"] == [
        {"vhost": name, "configure": ".*", "write": "^w", "read": ""}]
    assert tenant.ask("GET", f"warren/access/{name}/queue/work").body == {
        "configure": True, "write": True, "read": False}


@pytest.mark.parametrize("source", [
    {"Origin": PROVIDER}, {"Origin": "null"}, {"Sec-Fetch-Site": "same-site"},
    {"Sec-Fetch-Site": "cross-site"}, {"Referer": f"{PROVIDER}/page"}])
def test_another_origin_changes_nothing(api, name, source):
    for login in BASIC, {"Cookie": WebSession(api.port).sign_in().cookie}:
        for method, path, body in [("POST", "definitions", {"vhosts": [{"name": name}]}),
                                   ("POST", "session", GUEST), ("GET", "aliveness-test/%2F", None)]:
            assert send(api.port, method, "/api/" + path, login | source, body).status == 403
    assert api.ask("GET", f"vhosts/{name}").status == 404


def test_a_page_that_hides_its_origin_declares_no_queue(api, name):
    api.do("PUT", f"vhosts/{name}")
    for agent, queues in ("Mozilla/5.0 (KHTML, like Gecko)", 0), ("curl/8", 1):
        headers = BASIC | {"User-Agent": agent}
        assert send(api.port, "GET", f"/api/aliveness-test/{name}", headers).status == 200
        assert len(api.get(f"queues/{name}")) == queues
    api.do("DELETE", f"vhosts/{name}")


def test_a_change_needs_more_than_the_cookie(api, name):
    session, path = WebSession(api.port).sign_in(), f"/api/vhosts/{name}"
    assert send(api.port, "PUT", path, {"Cookie": session.cookie}).status == 403
    assert send(api.port, "PUT", path, session.headers()).status == 201
    own_origin = {"Origin": f"http://127.0.0.1:{api.port}"}
    assert send(api.port, "DELETE", path, BASIC | own_origin).status == 204
