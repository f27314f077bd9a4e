"""Logins and queries against a real LDAP server."""

import shlex
import signal
import socket
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pika
import pytest
import timing
from certificates import Authority
from logins import (
    SHARED_PORT,
    connect,
    ctl,
    examples_of,
    external,
    failed_start,
    log_of,
    login,
    may,
    may_publish,
    refusal,
    run_example,
    running,
    tls_settings,
)
from management import Management
from one_node import Node
from port_blocks import module_ports
from slapd import ALIASES, GROUPS, PASSWORD, PEOPLE, PLAIN_PORT, TLS_PORT, UNUSUAL_NAME, Slapd
from web_session import WebSession

SILENT_PORT = module_ports()
SERVER = {"auth_ldap.servers.1": "127.0.0.1", "auth_ldap.port": PLAIN_PORT}
SIMPLE = {**SERVER, "auth_backends.1": "ldap",
          "auth_ldap.user_dn_pattern": "uid=${username}," + PEOPLE}


@pytest.fixture(scope="module", autouse=True)
def slapd(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Slapd]:
    server = Slapd(tmp_path_factory.mktemp("slapd"))
    yield server
    server.stop()


@pytest.fixture(scope="module")
def node(slapd: Slapd, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """It has the manual's settings, and so uses StartTLS."""
    conf = tmp_path_factory.mktemp("conf") / "rabbitmq.conf"
    conf.write_text(examples_of("ldap.md")[0])
    own = {**SERVER, "auth_ldap.ssl_options.cacertfile": slapd.authority.cacertfile}
    with running(own, SHARED_PORT, RABBITMQ_CONFIG_FILE=conf) as started:
        ctl(started, "add_vhost", "shop")
        yield started


def tags_of(node: Node, user: str, password: str = PASSWORD) -> set[str]:
    return set(Management(node.port + 1, f"{user}:{password}").get("whoami")["tags"])


def test_the_directory_checks_passwords(node: Node) -> None:
    assert login(node, "anna", PASSWORD, "shop") == 200
    assert "Invalid credentials" in refusal(node, "anna", PASSWORD + "!")
    assert "Invalid credentials" in refusal(node, "nobody", PASSWORD)
    assert "empty password" in refusal(node, "anna", "")
    assert login(node, "guest", "guest") == 200
    assert PASSWORD not in log_of(node)


def test_the_manuals_verification_shows_the_tags(node: Node) -> None:
    [verify] = examples_of("ldap.md", "console")
    run_example(node, verify, PASSWORD=shlex.quote(PASSWORD))
    assert "Success" in ctl(node, "authenticate_user", "bob", PASSWORD)


def test_queries_decide(node: Node) -> None:
    assert (login(node, "anna", PASSWORD), login(node, "twin", PASSWORD, "shop")) == (530, 530)
    assert tags_of(node, "anna") == {"administrator", "management"}
    assert tags_of(node, "bob") == {"management"}
    with connect(node, "anna", PASSWORD, "shop") as anna:
        assert may(anna, "queue_declare", "common")
    with connect(node, "bob", PASSWORD, "shop") as bob:
        assert may(bob, "queue_declare", "bob-jobs")
        assert not may(bob, "queue_declare", "common")
        assert may(bob, "basic_get", "common")


def test_a_name_cannot_change_a_dn_or_a_pattern(node: Node) -> None:
    assert login(node, UNUSUAL_NAME, PASSWORD, "shop") == 200
    assert login(node, "twin,ou=former", PASSWORD) == 403
    with connect(node, ".*", PASSWORD, "shop") as client:
        assert may(client, "queue_declare", ".*-jobs")
        assert not may(client, "queue_declare", "bob-jobs")


def test_an_outage_denies_and_ends_with_the_servers_return(node: Node, slapd: Slapd) -> None:
    with connect(node, "anna", PASSWORD, "shop") as anna:
        slapd.stop()
        try:
            assert not may(anna, "queue_declare", "during")
            assert "cannot connect" in refusal(node, "anna", PASSWORD)
        finally:
            slapd.start()
        assert may(anna, "queue_declare", "after")
    slapd.stop()
    slapd.start()
    assert login(node, "anna", PASSWORD, "shop") == 200


def test_guesses_from_the_same_address_do_not_end_a_web_session() -> None:
    with running({**SIMPLE, "auth_ldap.queries.tags": "[{management, {constant, true}}]",
                  "warren.login_limit.window_ms": 600_000}) as node:
        session = WebSession(node.port + 1).sign_in(username="anna", password=PASSWORD)
        for guess in range(10):
            assert login(node, "anna", f"guess{guess}") == 403
        assert session.ask("GET", "whoami").status == 200
        assert "too many failed logins" in refusal(node, "anna", PASSWORD)


def test_searches_follow_aliases() -> None:
    tags = (f'[{{management, {{in_group, "cn=admins,{ALIASES}"}}}}, '
            f'{{dangling, {{exists, "cn=gone,{ALIASES}"}}}}]')
    lookup = {"attribute": "uid", "base": ALIASES, "bind.user_dn": f"uid=warren,{PEOPLE}",
              "bind.password": PASSWORD}
    with running({**SERVER, "auth_backends.1": "ldap", "auth_ldap.queries.tags": tags,
                  **{f"auth_ldap.dn_lookup_{key}": text for key, text in lookup.items()}}) as node:
        assert tags_of(node, "anna") == {"management"}
        assert "Invalid credentials" in refusal(node, "anna", "wrong")
        assert "has 0 entries" in refusal(node, "bob", PASSWORD)


def test_every_query_form_in_advanced_config(tmp_path: Path) -> None:
    missing = '{in_group, "cn=missing,GROUPS"}'
    true = ['{exists, "cn=shop,GROUPS"}', '{in_group, "cn=inner,GROUPS", "member"}',
            '{in_group_nested, "CN=Outer, GROUPS", "member", single_level}',
            """{'not', {in_group_nested, "cn=admins,GROUPS"}}""",
            '{equals, {attribute, "${user_dn}", "description"}, "of-${username}"}',
            '{match, {attribute, "${user_dn}", "description"}, {string, "^of-\\\\w+$"}}',
            "{'or', [" + missing + ", {constant, true}]}",
            '{for, [{username, <<"x">>, {constant, false}}, {username, "bob", {constant, true}}]}']
    false = ['{exists, "cn=missing,GROUPS"}', '{in_group, "cn=outer,GROUPS"}',
             "{'not', " + missing + "}", """{'not', {equals, "${name}", "x"}}""",
             "{'and', [{constant, true}, " + missing + "]}", "{for, []}",
             '{equals, {attribute, "${user_dn}", "mail"}, ""}']
    tags = ",".join(f"{{t{number}, {query}}}" for number, query in enumerate(true + false))
    (tmp_path / "advanced.config").write_text("""[
        {rabbit, [{auth_backends, [rabbit_auth_backend_ldap]}]},
        {rabbitmq_auth_backend_ldap, [
          {group_lookup_base, "GROUPS"},
          {topic_access_query, {match, "${routing_key}", "^${username}[.]"}},
          {tag_queries, [{management, {constant, true}}, TAGS]}]}].
        """.replace("TAGS", tags).replace("GROUPS", GROUPS))
    (tmp_path / "rabbitmq.conf").write_text(
        "auth_backends.2 = internal\n" + examples_of("ldap.md")[1])
    with running(SERVER, RABBITMQ_CONFIG_FILE=tmp_path / "rabbitmq.conf",
                 LDAP_PASSWORD=PASSWORD) as node:
        assert tags_of(node, "bob") == {"management", *(f"t{n}" for n in range(len(true)))}
        with connect(node, "bob", PASSWORD) as bob:
            assert may_publish(bob, "bob.a", "bob.b")
            assert not may_publish(bob, "bob.a", "anna.b")
        assert login(node, UNUSUAL_NAME, PASSWORD) == 200
        assert (login(node, "bob", "wrong"), login(node, "guest", "guest")) == (403, 403)
        assert "has 0 entries" in refusal(node, "bo*", PASSWORD)
        assert "has 2 entries" in refusal(node, "twin", PASSWORD)
        assert PASSWORD not in ctl(node, "environment")


def test_one_back_end_authenticates_and_another_authorizes() -> None:
    with running({**SIMPLE, "auth_backends.1.authz": "internal",
                  "auth_backends.2.authn": "internal", "auth_backends.2.authz": "ldap",
                  "auth_ldap.other_bind.user_dn": f"uid=warren,{PEOPLE}",
                  "auth_ldap.other_bind.password": PASSWORD,
                  "auth_ldap.queries.tags": "[{management, {constant, true}}]"}) as node:
        assert login(node, "bob", PASSWORD) == 403
        ctl(node, "add_user", "bob", "internal")
        ctl(node, "set_user_tags", "bob", "monitoring")
        assert (login(node, "bob", PASSWORD), login(node, "bob", "internal")) == (530, 200)
        ctl(node, "set_permissions", "bob", "^a$", "", "")
        with connect(node, "bob", PASSWORD) as bob:
            assert (may(bob, "queue_declare", "a"), may(bob, "queue_declare", "b")) == (True, False)
        assert tags_of(node, "bob") == {"management", "monitoring"}
        assert login(node, "bob", "neither") == 403


@pytest.mark.parametrize(("mode", "port"), [("use_ssl", TLS_PORT), ("use_starttls", PLAIN_PORT)])
def test_the_servers_certificate_is_verified(slapd: Slapd, tmp_path: Path, mode: str,
                                             port: int) -> None:
    trusted = tmp_path / "trusted.pem"
    trusted.write_bytes(Authority(tmp_path).cacertfile.read_bytes())
    settings = {**SIMPLE, f"auth_ldap.{mode}": "true", "auth_ldap.port": port,
                "auth_ldap.ssl_options.cacertfile": trusted}
    with running(settings) as node:
        assert "TLS handshake" in refusal(node, "anna", PASSWORD)
        trusted.write_bytes(slapd.authority.cacertfile.read_bytes())
        assert login(node, "anna", PASSWORD) == 200
    with running({**settings, "auth_ldap.ssl_options.sni": "another.invalid"}) as node:
        assert "TLS handshake" in refusal(node, "anna", PASSWORD)


@pytest.mark.parametrize(("port", "fragment"), [(PLAIN_PORT, b"\x30\x0c\x02"), (TLS_PORT, b"")])
def test_the_next_server_replaces_one_that_hangs(slapd: Slapd, port: int,
                                                 fragment: bytes) -> None:
    settings = {**SIMPLE, "auth_ldap.servers.0": f"127.0.0.1:{SILENT_PORT}", "auth_ldap.port": port,
                "auth_ldap.use_ssl": port == TLS_PORT, "auth_ldap.timeout": 2000,
                "auth_ldap.ssl_options.cacertfile": slapd.authority.cacertfile}
    with (socket.create_server(("127.0.0.1", SILENT_PORT)) as silent, running(settings) as node,
          ThreadPoolExecutor() as clients):
        silent.settimeout(30)
        waiting = clients.submit(login, node, "anna", PASSWORD)
        with silent.accept()[0] as hanging:
            hanging.sendall(fragment)
            assert waiting.result() == 200


def test_a_server_that_hangs_delays_neither_other_logins_nor_the_stop() -> None:
    settings = {**SIMPLE, "auth_backends.0": "internal", "auth_ldap.port": SILENT_PORT,
                "auth_ldap.timeout": "1h", "auth_ldap.connection_pool_size": 1}
    with (socket.create_server(("127.0.0.1", SILENT_PORT)) as silent,
          ThreadPoolExecutor() as clients):
        silent.settimeout(30)
        with running(settings) as node:
            waiting = [clients.submit(login, node, "anna", PASSWORD),
                       clients.submit(tags_of, node, "anna")]
            hanging = silent.accept()[0]
            assert login(node, "guest", "guest") == 200
            assert not any(one.done() for one in waiting)
        hanging.close()


def test_an_unsupported_query_stops_the_start() -> None:
    said = failed_start({**SIMPLE, "auth_ldap.queries.vhost_access": "{'not', {in_team, \"x\"}}"})
    assert 'auth_ldap.queries.vhost_access: {in_team, "x"} is not supported' in said


def test_parallel_logins_on_shared_connections_do_not_mix(node: Node) -> None:
    cases = [("anna", PASSWORD, 200), ("twin", PASSWORD, 530), ("bob", "wrong", 403)] * 40
    with ThreadPoolExecutor(30) as clients:
        codes = list(clients.map(lambda case: login(node, case[0], case[1], "shop"), cases))
    assert codes == [case[2] for case in cases]


@pytest.mark.timing
def test_later_back_ends_do_not_wait_for_a_server_that_has_timed_out(slapd: Slapd) -> None:
    with running({**SIMPLE, "auth_backends.1": "cache", "auth_cache.cached_backend": "ldap",
                  "auth_backends.2": "internal", "auth_ldap.timeout": 2000,
                  "auth_ldap.use_starttls": "true",
                  "auth_ldap.ssl_options.cacertfile": slapd.authority.cacertfile}) as node:
        ctl(node, "add_user", "bob", PASSWORD)  # without permissions
        assert login(node, "guest", "guest") == 200
        slapd.process.send_signal(signal.SIGSTOP)
        try:
            assert login(node, "guest", "guest") == 200
            began = time.monotonic()
            assert login(node, "guest", "guest") == 200
            assert timing.at_most(time.monotonic() - began, 1.9)
            timing.await_quick_run(lambda: login(node, "guest", "guest"), 1.9, "a login")
        finally:
            slapd.process.send_signal(signal.SIGCONT)
        assert (login(node, "anna", PASSWORD), login(node, "bob", PASSWORD)) == (200, 200)


def test_rabbitmqs_tls_options_apply(slapd: Slapd, tmp_path: Path) -> None:
    def with_options(**options: object) -> dict[str, object]:
        return {**SIMPLE, "auth_ldap.use_starttls": "true",
                # This answer takes several TLS records.
                "auth_ldap.queries.vhost_access":
                    '{match, {attribute, "cn=large,' + GROUPS + '", "member"}, "uid=1999,"}',
                "auth_ldap.servers.1": "127.1",  # a spelling that the certificate lacks
                "auth_ldap.ssl_options.cacertfile": trusted,
                "auth_ldap.ssl_options.versions.1": "tlsv1.2",
                "auth_ldap.ssl_options.versions.2": "tlsv1.1",
                **{f"auth_ldap.ssl_options.{name}": value for name, value in options.items()}}

    trusted = tmp_path / "from-windows.pem"
    trusted.write_text(slapd.authority.cacertfile.read_text(), "utf-8-sig", newline="\r\n")
    own = slapd.authority.issue("node")
    own.write_key("hush")
    pair = {"certfile": own.certfile, "keyfile": own.keyfile}
    with running(with_options(sni="none", depth=1, password="hush", **pair)) as node:
        assert login(node, "anna", PASSWORD) == 200
    with running(with_options(sni="none", depth=0)) as node:
        assert "chain too long" in refusal(node, "anna", PASSWORD)
    with running(with_options()) as node:
        assert "mismatch" in refusal(node, "anna", PASSWORD)
    assert "obsolete versions" in failed_start(with_options(**{"versions.1": "tlsv1"}))
    assert "node.pem" in failed_start(
        with_options(certfile=own.certfile, keyfile=slapd.authority.issue("other").keyfile))


def test_a_user_binds_by_a_pattern_and_then_searches() -> None:
    with running({**SERVER, "auth_backends.1": "ldap",
                  "auth_ldap.user_bind_pattern": "uid=${ad_user}," + PEOPLE,
                  "auth_ldap.user_dn_pattern": "of-${ad_user}",
                  "auth_ldap.dn_lookup_attribute": "description",
                  "auth_ldap.dn_lookup_base": PEOPLE,
                  "auth_ldap.queries.vhost_access": f'{{in_group, "cn=admins,{GROUPS}"}}'}) as node:
        users = ("SHOP\\anna", "SHOP\\bob", "anna")
        assert [login(node, user, PASSWORD) for user in users] == [200, 530, 403]
        assert login(node, users[0], "wrong") == 403


def test_anonymous_binds_see_only_public_entries() -> None:
    tags = '[{management, {exists, "${user_dn}"}}, {monitoring, {exists, "' + GROUPS + '"}}]'
    with running({**SERVER, "auth_backends.1": "ldap", "auth_ldap.dn_lookup_attribute": "uid",
                  "auth_ldap.dn_lookup_base": f"ou=former,{PEOPLE}", "auth_ldap.queries.tags": tags,
                  "auth_ldap.dn_lookup_bind": "anon", "auth_ldap.other_bind": "anon"}) as node:
        assert tags_of(node, "twin") == {"management"}
        assert (login(node, "twin", "wrong"), login(node, "twin", "")) == (403, 403)


def test_the_directory_authorizes_the_user_of_a_certificate(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    anna, bob = (authority.client_context(authority.issue(name)) for name in ("anna", "bob"))
    settings = {**SIMPLE, **tls_settings(authority), "ssl_cert_login_from": "common_name",
                "auth_ldap.queries.vhost_access": f'{{in_group, "cn=admins,{GROUPS}"}}'}
    with running(settings), pytest.raises(pika.exceptions.ProbableAuthenticationError):
        external(anna)
    with running({**settings, "auth_ldap.other_bind.user_dn": f"uid=warren,{PEOPLE}",
                  "auth_ldap.other_bind.password": PASSWORD}):
        external(anna).close()
        with pytest.raises(pika.exceptions.ProbableAccessDeniedError):
            external(bob)
