"""Tokens of a real provider, and altered ones that it would not issue."""

import hmac
import json
import re
import signal
import socket
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import mqtt_peer
import pika
import pytest
import timing
from amqp10_management import LinkPair
from amqp10_peer import Peer
from certificates import PEM, Authority, Key
from confluent_kafka import Producer
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from kafka_peer import KafkaPeer
from logins import (
    SHARED_PORT,
    connect,
    ctl,
    examples_of,
    failed_start,
    log_of,
    login,
    may,
    may_publish,
    refusal,
    run_example,
    running,
    status_with_token,
)
from management import Management
from oidc_provider import ADMINISTRATOR, ALL_PERMISSIONS, OidcProvider, base64url
from one_node import Node
from port_blocks import module_ports
from stream_peer import Code, StreamPeer
from warren_cluster import freeze, wait_until
from web_session import send

STOMP_PORT, STREAM_PORT, KAFKA_PORT = SHARED_PORT + 5, SHARED_PORT + 5020, SHARED_PORT + 15020


@pytest.fixture(scope="module")
def provider(tmp_path_factory: pytest.TempPathFactory) -> Iterator[OidcProvider]:
    pair = Authority(tmp_path_factory.mktemp("ca")).issue("idp")
    with OidcProvider(module_ports(), pair) as started:
        yield started


@pytest.fixture(scope="module")
def node(provider: OidcProvider, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """It has the manual's settings."""
    conf = tmp_path_factory.mktemp("conf") / "rabbitmq.conf"
    conf.write_text("".join(examples_of("oauth2.md")))
    own = {"mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{SHARED_PORT + 5000}",
           "stomp.enabled": "true", "stomp.listeners.tcp.default": f"127.0.0.1:{STOMP_PORT}",
           "stream.enabled": "true", "stream.listeners.tcp.default": f"127.0.0.1:{STREAM_PORT}",
           "kafka.enabled": "true", "kafka.listeners.tcp.default": f"127.0.0.1:{KAFKA_PORT}",
           "auth_oauth2.issuer": provider.issuer,
           "auth_oauth2.https.cacertfile": provider.cacertfile}
    with running(own, SHARED_PORT, RABBITMQ_CONFIG_FILE=conf) as started:
        yield started


def public_pem(key: Key) -> bytes:
    return key.public_key().public_bytes(PEM, serialization.PublicFormat.SubjectPublicKeyInfo)


def altered(provider: OidcProvider, header: Any = (), key: Any = None, **changed: object) -> str:
    """A valid token but for the arguments. A key of bytes is an HMAC secret."""
    claims = {"iss": provider.issuer, "aud": "rabbitmq", "sub": "orders", "exp": time.time() + 600,
              "scope": ADMINISTRATOR, **changed}
    parts = [{"alg": "ES256", "kid": provider.key_id, **dict(header)}, claims]
    text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
    if isinstance(key, bytes):
        return f"{text}.{base64url(hmac.digest(key, text.encode(), 'sha256'))}"
    der = (key or provider.key).sign(text.encode(), ec.ECDSA(hashes.SHA256()))
    return f"{text}.{base64url(b''.join(n.to_bytes(32) for n in utils.decode_dss_signature(der)))}"


@pytest.mark.parametrize("algorithm", ["ES256", "RS256", "RS512", "PS256"])
def test_a_token_is_the_password(node: Node, provider: OidcProvider, algorithm: str) -> None:
    with connect(node, "ignored", provider.token(alg=algorithm)):
        assert {row["user"] for row in node.http("/api/connections")} == {"orders"}


def test_the_manuals_verification_shows_the_tags(node: Node, provider: OidcProvider) -> None:
    [verify] = examples_of("oauth2.md", "console")
    run_example(node, verify, TOKEN=provider.token("rabbitmq.tag:monitoring"))


def test_scopes_decide(node: Node, provider: OidcProvider) -> None:
    ctl(node, "add_vhost", "other")
    token = provider.token("rabbitmq.configure:%2F/{sub}.* rabbitmq.write:%2F/amq.topic/eu.*")
    assert login(node, "", token, "other") == 530
    with connect(node, "", token) as client:
        assert may(client, "queue_declare", "orders.new")
        assert not may(client, "queue_declare", "billing.new")
        assert not may(client, "basic_get", "orders.new")
        assert may_publish(client, "eu.fr", "eu.de")
        assert not may_publish(client, "us.ny")
        assert not may_publish(client, "eu.fr", "us.ny")


def test_roles_and_a_second_audience(node: Node, provider: OidcProvider) -> None:
    by_role = altered(provider, scope="", realm_access={"roles": ["operator"]})
    assert status_with_token(node, "nodes", by_role) == 200
    assert login(node, "", provider.token("staging.read:*/*", audience="staging")) == 200
    assert login(node, "", provider.token(audience="staging")) == 530


def test_the_http_api_takes_a_bearer_token(node: Node, provider: OidcProvider) -> None:
    assert status_with_token(node, "users", provider.token(ADMINISTRATOR)) == 200
    manager = provider.token(f"rabbitmq.tag:management {ALL_PERMISSIONS}")
    assert status_with_token(node, "queues/%2F", manager) == 200
    assert status_with_token(node, "users", manager) == 401
    assert status_with_token(node, "queues", provider.token()) == 401


def stomp_answer(token: str) -> bytes:
    with socket.create_connection(("127.0.0.1", STOMP_PORT), 20) as client:
        client.sendall(f"CONNECT\nlogin:\npasscode:{token}\n\n\0".encode())
        return client.makefile("rb").readline()


def test_a_token_with_many_groups_fits_all_but_amqp(node: Node, provider: OidcProvider) -> None:
    token = altered(provider, groups=[str(uuid.uuid4()) for _ in range(205)])
    assert 11_000 < len(token) < 12_000
    assert stomp_answer(token) == b"CONNECTED\n"
    assert stomp_answer(altered(provider, groups="x" * 50_000)) == b"ERROR\n"
    device = mqtt_peer.Peer(("127.0.0.1", node.port + 5000))
    with device.socket:
        assert device.connect(password=token).reason == 0
    assert status_with_token(node, "whoami", token) == 200
    assert Management(node.port + 1, f"ignored:{token}").get("whoami")["name"] == "orders"
    assert send(node.port + 1, "POST", "/api/session", body={"token": token}).status == 200
    with pytest.raises(pika.exceptions.AMQPConnectionError):
        connect(node, "", token)


def test_a_stream_client_renews_its_token_until_that_expires(node: Node,
                                                             provider: OidcProvider) -> None:
    with StreamPeer(("127.0.0.1", STREAM_PORT)) as client:
        client.log_in("", altered(provider, groups="x" * 20_000))
        assert (client.create("tokens"), client.declare_publisher("tokens")) == (Code.OK, Code.OK)
        assert client.authenticate("", altered(provider, scope="rabbitmq.read:*/*")) == Code.OK
        assert client.metadata_update() == (Code.NOT_AVAILABLE, "tokens")
        assert client.declare_publisher("tokens") == Code.ACCESS_REFUSED
        assert client.authenticate("", altered(provider, exp=time.time() + 3)) == Code.OK
        assert client.delete("tokens") == Code.OK
        assert client.wait_closed().code is None
    wait_until(lambda: "closed: credential expired" in log_of(node))


def test_a_kafka_client_renews_its_token_until_that_expires(node: Node,
                                                            provider: OidcProvider) -> None:
    def present(token: str) -> Any:
        return client.authenticate("OAUTHBEARER", f"n,,\1auth=Bearer {token}\1\1".encode())

    token = altered(provider, groups="x" * 20_000)
    real = Producer({"bootstrap.servers": f"127.0.0.1:{KAFKA_PORT}",
                     "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                     "oauth_cb": lambda _: (token, time.time() + 600, "", {"vhost": "/"})})
    real.poll(0)
    assert real.list_topics(timeout=timing.HANG_S).brokers
    with KafkaPeer(("127.0.0.1", KAFKA_PORT)) as client:
        assert present(altered(provider, aud="other")).error == 58
    with KafkaPeer(("127.0.0.1", KAFKA_PORT)) as client:
        assert present(altered(provider, exp=time.time() + 600)).lifetime_ms > 500_000
        assert 0 < present(altered(provider, exp=time.time() + 3)).lifetime_ms <= 3000
        client.await_close()


def test_amqp_takes_a_large_token_with_a_larger_first_frame(provider: OidcProvider) -> None:
    token = altered(provider, groups="x" * 45_000)
    with running({**provider.settings(), "initial_frame_max": 65536}) as node:
        with connect(node, "", token) as client:
            client.update_secret(token, "refresh")
        peer = Peer(("127.0.0.1", node.port))
        with peer.socket:
            peer.open("", token)
            peer.begin()


def test_entra_id_has_two_issuers_for_a_tenant(provider: OidcProvider) -> None:
    own, other = uuid.uuid4(), uuid.uuid4()
    with running({**provider.settings(), "auth_oauth2.jwks_uri": f"{provider.issuer}/jwks",
                  "auth_oauth2.issuer": f"https://login.microsoftonline.com/{own}/v2.0"}) as node:
        for form in ("https://login.microsoftonline.com/{}/v2.0", "https://sts.windows.net/{}/"):
            assert login(node, "", altered(provider, iss=form.format(own))) == 200
            assert "issuer" in refusal(node, "", altered(provider, iss=form.format(other)))


def test_the_log_says_why_the_http_api_refused_a_token(node: Node, provider: OidcProvider) -> None:
    token = altered(provider, exp=time.time() - 600)
    assert status_with_token(node, "whoami", token) == 401
    wait_until(lambda: re.search(r"HTTP API: refused .* 127.0.0.1: .*token expired", log_of(node)))
    assert token.split(".")[2] not in log_of(node)


def test_invalid_tokens_are_refused_and_not_logged(node: Node, provider: OidcProvider) -> None:
    valid = altered(provider)
    header, claims, signature = valid.split(".")
    unsigned = altered(provider, {"alg": "none"}).rpartition(".")[0] + "."
    public = public_pem(provider.rsa_key)
    for token, reason in [
            (unsigned, "not signed"),
            (altered(provider, {"alg": "nOnE"}), "algorithm"),
            (altered(provider, {"alg": "HS256", "kid": "rsa"}, public), "does not fit its key"),
            (altered(provider, {"alg": "RS256"}), "does not fit its key"),
            (altered(provider, {"crit": ["x"]}), "crit"),
            (altered(provider, key=ec.generate_private_key(ec.SECP256R1())), "signature is wrong"),
            (f"{header}.{altered(provider, sub='x').split('.')[1]}.{signature}", "is wrong"),
            (f"{header}.{claims}.{base64url(bytes(64))}", "signature is wrong"),
            (f"{header}.{claims}.AA", "signature is wrong"),
            (f"{header}.{claims}.", "token"),
            (f"{header}..{signature}", "token"),
            (f"{header}.AAAAA==.{signature}", "malformed"),
            (f"{header}.{claims}.A=", "malformed"),
            (provider.token(audience="shop"), "audience"),
            (altered(provider, aud=None), "audience"),
            (altered(provider, aud=["rabbitmq", "staging"]), "audience"),
            (altered(provider, iss="another"), "issuer"),
            (altered(provider, iss=None), "issuer"),
            (altered(provider, exp=time.time() - 1), "expired"),
            (altered(provider, exp=None), "no exp"),
            (altered(provider, nbf=time.time() + 300), "not valid yet")]:
        assert reason in refusal(node, "", token)
        assert status_with_token(node, "whoami", token) == 401
    assert login(node, "", valid) == 200
    assert "eyJ" not in log_of(node)


def test_only_a_renewed_connection_outlives_its_token(node: Node, provider: OidcProvider) -> None:
    fresh, short = provider.token(), provider.token(lifetime_s=6)
    renewed, expiring = connect(node, "", short), connect(node, "", short)
    device = mqtt_peer.Peer(("127.0.0.1", node.port + 5000))
    assert device.connect(password=short).reason == 0
    renewed.update_secret(fresh, "refresh")
    with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match="credential expired"):
        expiring.sleep(30)
    assert device.wait_closed() == 0xA0
    renewed.sleep(1.2)  # longer than between two checks of the expiry
    assert may(renewed, "queue_declare", "renewed")
    renewed.close()


def test_a_new_token_brings_its_own_permissions(node: Node, provider: OidcProvider) -> None:
    with connect(node, "", provider.token()) as client:
        channel = client.channel()
        for queue in ("kept", "lost"):
            channel.queue_declare(queue)
            channel.basic_consume(queue, print, consumer_tag=queue)
        provider.rotate_key()
        client.update_secret(provider.token("rabbitmq.read:*/kept"), "fewer scopes")
        wait_until(lambda: client.process_data_events() or channel.consumer_tags == ["kept"])
        assert not may(client, "queue_declare", "another")


def test_a_bad_new_token_ends_the_connection(node: Node, provider: OidcProvider) -> None:
    for token in ("guest", provider.token(client="billing"), altered(provider, exp=1),
                  provider.token("rabbitmq.read:other/*")):
        with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match="530"):
            connect(node, "guest", provider.token()).update_secret(token, "refresh")


def test_an_amqp10_client_renews_its_token(node: Node, provider: OidcProvider) -> None:
    peer = Peer(("127.0.0.1", node.port))
    with peer.socket:
        peer.open("", provider.token())
        peer.begin()
        pair = LinkPair(peer)
        assert pair.ask("PUT", "/queues/unreadable")[0] == 201
        link = peer.receiver("/queues/unreadable", credit=1)
        narrower = provider.token("rabbitmq.read:*/kept").encode()
        assert pair.ask("PUT", "/auth/tokens", narrower) == (204, None)
        assert link.expect("detach").error is not None
        pair.send("PUT", "/auth/tokens", b"no token")
        assert peer.expect("close").error.condition == "amqp:unauthorized-access"


def test_only_a_renewed_amqp10_connection_outlives_its_token(node: Node,
                                                             provider: OidcProvider) -> None:
    fresh, short = provider.token(), provider.token(lifetime_s=6)
    renewed, expiring = Peer(("127.0.0.1", node.port)), Peer(("127.0.0.1", node.port))
    with renewed.socket, expiring.socket:
        for peer in (renewed, expiring):
            peer.open("", short)
            peer.begin()
        pair = LinkPair(renewed)
        assert pair.ask("PUT", "/auth/tokens", fresh.encode()) == (204, None)
        error = expiring.expect("close").error
        assert error.condition == "amqp:connection:forced"
        assert "credential expired" in error.description
        assert not renewed.poll("close", 1.2)  # longer than between two checks of the expiry
        assert pair.ask("PUT", "/queues/renewed10")[0] == 201


def test_keys_are_cached_and_follow_a_rotation(node: Node, provider: OidcProvider) -> None:
    old = provider.token()
    assert login(node, "", old) == 200
    downloads = provider.key_requests()
    assert login(node, "", provider.token()) == 200
    assert provider.key_requests() == downloads
    provider.rotate_key()
    began = time.monotonic()
    assert login(node, "", provider.token()) == 200
    with ThreadPoolExecutor(20) as clients:
        assert set(clients.map(lambda _: login(node, "", old), range(20))) == {403}
    assert provider.key_requests() - downloads <= 1 + time.monotonic() - began


def test_a_provider_that_hangs_delays_only_unknown_keys(node: Node, provider: OidcProvider) -> None:
    token = provider.token()
    assert login(node, "", token) == 200
    with ThreadPoolExecutor() as clients:
        freeze(provider.process.pid)
        try:
            waiting = clients.submit(login, node, "", altered(provider, {"kid": "new"}))
            wait_until(lambda: "starting" in str(node.http("/api/connections")))
            assert (login(node, "", token), login(node, "guest", "guest")) == (200, 200)
            assert not waiting.done()
        finally:
            provider.process.send_signal(signal.SIGCONT)
        assert waiting.result() == 403


def test_old_keys_are_replaced_but_outlast_an_outage() -> None:
    with OidcProvider(module_ports() + 1) as own, running({
            **own.settings(), "auth_oauth2.jwks_uri": f"{own.issuer}/jwks",
            "warren.oauth2.key_lifetime_ms": 1}) as node:
        withdrawn = own.token()
        assert login(node, "", withdrawn) == 200
        own.rotate_key()
        token = own.token()
        assert "is unknown" in refusal(node, "", withdrawn)
        own.process.kill()
        assert (login(node, "", token), login(node, "", token)) == (200, 200)
        wait_until(lambda: "cannot download the signing keys" in log_of(node))


def test_configured_keys_and_an_untrusted_provider(provider: OidcProvider, tmp_path: Path) -> None:
    stranger = Authority(tmp_path).issue("signer")
    (tmp_path / "rsa.pem").write_bytes(public_pem(provider.rsa_key))
    (tmp_path / "advanced.config").write_text(f"""[{{rabbitmq_auth_backend_oauth2, [{{key_config, [
        {{cacertfile, "{stranger.cacertfile}"}}, {{default_key, <<"uaa">>}},
        {{algorithms, [<<"RS256">>, <<"ES256">>, <<"HS256">>]}},
        {{signing_keys, #{{
          <<"rsa">> => {{pem_file, "{tmp_path}/rsa.pem"}},
          <<"e.c">> => {{pem, <<"{stranger.certfile.read_text()}">>}},
          <<"extra">> => {{map, #{{<<"kty">> => <<"oct">>, <<"k">> => <<"YWJj">>,
                                 <<"value">> => <<"a label">>, <<"key_ops">> => [<<"verify">>]}}}},
          <<"uaa">> => {{map, #{{<<"kty">> => <<"MAC">>, <<"value">> => <<"hush">>}}}}
        }}}}]}}]}}].""")
    settings = {key: value for key, value in provider.settings().items() if "https" not in key}
    with running(settings, RABBITMQ_ADVANCED_CONFIG_FILE=tmp_path / "advanced.config") as node:
        assert login(node, "", provider.token(alg="RS256")) == 200
        assert login(node, "", altered(provider, {"kid": "e.c"}, stranger.key)) == 200
        for secret, code in ((b"hush", 200), (b"other", 403)):
            assert login(node, "", altered(provider, {"alg": "HS256", "kid": None}, secret)) == code
        for secret, code in ((b"abc", 200), (b"a label", 403)):
            token = altered(provider, {"alg": "HS256", "kid": "extra"}, secret)
            assert login(node, "", token) == code
        whole = altered(provider, {"alg": "HS256", "kid": None}, b"hush")
        assert "signature is wrong" in refusal(node, "", whole[:-4])
        assert "auth_oauth2.algorithms" in refusal(node, "", provider.token(alg="PS256"))
        assert "certificate" in refusal(node, "", provider.token())
        assert "hush" not in ctl(node, "environment")


def test_unusable_keys_stop_the_start(provider: OidcProvider, tmp_path: Path) -> None:
    weak = Authority(tmp_path).issue("weak", rsa_bits=1024).certfile
    for key, value, reason in [("issuer", "http://idp.invalid", "use an https URL"),
                               ("signing_keys.a", weak, "at least 2048 bits"),
                               ("signing_keys.a", tmp_path / "absent", "signing_keys.a"),
                               ("signing_keys.a", '{"kty":"oct","k":"AAAAA=="}', "malformed"),
                               ("https.cacertfile", tmp_path / "absent", "absent")]:
        assert reason in failed_start({**provider.settings(), f"auth_oauth2.{key}": value})


def test_each_audience_trusts_only_its_own_provider(provider: OidcProvider, tmp_path: Path) -> None:
    signer = Authority(tmp_path).issue("signer")
    settings = {"resource_servers.1.id": "rabbitmq", "default_oauth_provider": "Main",
                "oauth_providers.Main.issuer": provider.issuer,
                "oauth_providers.Main.https.cacertfile": provider.cacertfile,
                "oauth_providers.Main.https.depth": 5, "https.depth": 5,
                "https.versions.1": "tlsv1.3",
                "resource_servers.Lab.oauth_provider_id": "lab", "scope_prefix": "rabbitmq.",
                "oauth_providers.lab.signing_keys.Key1": signer.certfile}
    with running({"auth_backends.1": "oauth2",
                  **{f"auth_oauth2.{key}": value for key, value in settings.items()}}) as node:
        for audience, codes in (("rabbitmq", [200, 403]), ("Lab", [403, 200])):
            tokens = (altered(provider, aud=audience),
                      altered(provider, {"kid": "Key1"}, signer.key, aud=audience))
            assert [login(node, "", token) for token in tokens] == codes
