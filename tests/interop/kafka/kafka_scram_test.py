"""SCRAM logins, and what each change of a user does to its keys."""

import json

import pytest
import timing
from confluent_kafka import KafkaError, KafkaException
from confluent_kafka.admin import AdminClient
from kafka_client import ERROR, METADATA, THROTTLE
from kafka_cluster import KafkaCluster
from kafka_peer import INT8, INT32, STRING, Api, Closed, KafkaPeer
from kafka_scram import MECHANISMS, ScramLogin, scram_accepts
from management import Management
from port_blocks import module_ports
from warren_cluster import HTTP_OFFSET, wait_until
from web_service import WebService

EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
KEYS = "warren_scram_keys"
DESCRIBE = Api(50, 0, [("users", [("name", STRING)])], [
    THROTTLE, ERROR, ("message", STRING), ("users", [
        ("name", STRING), ERROR, ("message", STRING),
        ("credentials", [("mechanism", INT8), ("iterations", INT32)])])])
SERVICE_PORT = module_ports()
REMOTE = b"PROXY TCP4 192.0.2.1 127.0.0.1 1000 9092\r\n"


def set_password(api, user, password, tags=""):
    api.do("PUT", f"users/{user}",
           {"password": password, "tags": tags, "permissions": {"/": EVERYTHING}})


def hash_of(api, password):
    return api.get(f"auth/hash_password/{password}")["ok"]


def exported(api, user):
    return next(row for row in api.get("definitions")["users"] if row["name"] == user)


def await_log(cluster, words):
    wait_until(lambda: words in cluster.log(1), what=words)


def real_client(cluster, user, password, mechanism="SCRAM-SHA-512"):
    return AdminClient({"bootstrap.servers": cluster.bootstrap_servers(), "log_level": 0,
                        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
                        "sasl.username": user, "sasl.password": password})


@pytest.fixture
def user(api, name):
    set_password(api, name, "first")
    return name


@pytest.fixture
def accepts(cluster, user):
    return lambda password: scram_accepts(cluster.kafka_address(1), user, password)


@pytest.mark.parametrize("mechanism", MECHANISMS)
def test_a_real_client_logs_in_with_a_vhost_and_an_escaped_name(cluster, api, name, mechanism):
    user = f"cn={name},o=2C:x"
    api.do("PUT", f"vhosts/{name}", {})
    api.do("PUT", f"users/{user}",
           {"password": "pä,=ss", "tags": "", "permissions": {name: EVERYTHING}})
    client = real_client(cluster, f"{name}:{user}", "pä,=ss", mechanism)
    assert client.list_topics(timeout=timing.HANG_S).topics == {}
    row = wait_until(lambda: [row for row in api.get("connections") if row["vhost"] == name])[0]
    assert (row["user"], row["auth_mechanism"]) == (user, mechanism)
    api.do("DELETE", f"vhosts/{name}")


@pytest.mark.parametrize("version", [0, 1])
def test_the_default_user_logs_in_after_either_handshake(peer, version):
    client = peer(3)
    assert ScramLogin(client, "guest", version=version).finish("guest")
    assert client.call(METADATA, 1, topics=[]).brokers


def test_nothing_is_served_between_the_rounds(peer):
    client = peer()
    ScramLogin(client, "guest")
    with pytest.raises(Closed):
        client.call(METADATA, 1, topics=[])


def test_a_malformed_message_is_refused_in_either_round(peer):
    assert "malformed" in peer().authenticate("SCRAM-SHA-256", b"\0guest\0guest").message
    assert not ScramLogin(peer(), "guest").exchange("n,,n=guest,r=nonce")


def test_an_unknown_user_has_one_salt_like_a_known_one(peer, name):
    salts = []
    for user in ("guest", name, name + "2"):
        one, other = ScramLogin(peer(1), user), ScramLogin(peer(2), f"/:{user}", "SCRAM-SHA-512")
        assert one.salt == other.salt and one.nonce != other.nonce
        assert not one.finish("")
        salts.append(one.salt)
    assert len(set(salts)) == 3 and len(set(map(len, salts))) == 1


@pytest.mark.parametrize("changes_user", [False, True])
def test_a_new_login_needs_the_same_user_and_its_current_password(api, peer, user, changes_user):
    client = peer()
    assert ScramLogin(client, user).finish("first")
    set_password(api, user, "second")
    assert ScramLogin(client, user).finish("second")
    assert client.call(METADATA, 1, topics=[]).brokers
    refused, password = ("guest", "guest") if changes_user else (user, "first")
    assert not ScramLogin(client, refused).finish(password)
    client.await_close()


def test_a_login_must_be_repeated_if_the_password_is_set_between_its_rounds(api, peer, user):
    login = ScramLogin(peer(), user)
    set_password(api, user, "second")
    with pytest.raises(Closed):
        login.finish("first")


def test_the_keys_of_a_password_that_is_set_again_survive_the_next_import(api, user, accepts):
    hashed = {"password_hash": exported(api, user)["password_hash"], "tags": ""}
    set_password(api, user, "second")
    api.do("PUT", f"users/{user}", hashed)
    set_password(api, user, "first")
    api.do("PUT", f"users/{user}", hashed)
    assert accepts("first")


def test_commands_keep_replace_and_erase_the_keys(cluster, api, user, accepts):
    cluster.ctl(2, "set_user_tags", user, "monitoring")
    assert accepts("first")
    cluster.ctl(2, "change_password", user, "second")
    assert accepts("second") and not accepts("first")
    assert api.get(f"users/{user}")["warren_scram"] == "ready"
    cluster.ctl(2, "clear_password", user)
    assert not accepts("second") and KEYS not in exported(api, user)


def test_a_hash_erases_the_keys_until_the_password_is_set_again(cluster, api, user, accepts):
    api.do("PUT", f"users/{user}", {"password_hash": hash_of(api, "second"), "tags": ""})
    assert not accepts("first") and not accepts("second")
    await_log(cluster, f"user '{user}' has no SCRAM keys: set its password again")
    assert api.get(f"users/{user}")["warren_scram"] == "needs_password"
    set_password(api, user, "second")
    assert accepts("second")


def test_an_import_takes_keys_only_with_their_hash(api, user, accepts):
    def warnings_of(row):
        answer = api.ask("POST", "definitions", {"users": [row]})
        assert answer.status == 204
        return "".join(answer.warnings)

    saved = exported(api, user)
    assert not warnings_of(saved | {"password_hash": "", "password": "second"})
    assert accepts("second")
    for edit in ({"password_hash": hash_of(api, "third")}, {"password_hash": ""},
                 {"hashing_algorithm": "rabbit_password_hashing_sha512"}):
        assert not warnings_of(saved) and accepts("first")
        assert "do not belong to its password_hash" in warnings_of(saved | edit)
        assert not accepts("first")
    for damaged in (saved[KEYS][:-4], "?", 7):
        assert "are ignored" in warnings_of(saved | {KEYS: damaged})


def test_an_import_sets_many_passwords_in_its_order(api, user, accepts):
    others = [{"name": f"{user}-{number}", "password": "p"} for number in range(20)]
    api.do("POST", "definitions", {"users": [
        *others, {"name": user, "password": "second"}, exported(api, user)]})
    assert accepts("first")
    assert [row["warren_scram"] for row in api.get("users") if user in row["name"]] == [
        "ready"] * 21


def test_keys_are_audited_as_a_password_and_appear_only_in_exports(cluster, api, user):
    saved = exported(api, user)
    for password_hash in ("", saved["password_hash"]):
        api.do("PUT", f"users/{user}", {"password_hash": password_hash, "tags": ""})
    events = f"warren/node/events?from={api.get('warren/node/events')['next']}"
    api.do("PUT", f"users/{user}", saved)
    wait_until(lambda: "user.password.changed" in str(api.get(events)))
    wait_until(lambda: sum(user in line and "new password" in line
                           for line in cluster.log(1).splitlines()) == 3)
    api.do("DELETE", f"permissions/%2F/{user}")
    for path in (events, "users", "users/without-permissions", "definitions/%2F"):
        assert saved[KEYS] not in str(api.get(path))
    assert saved[KEYS] not in cluster.log(1)


def test_only_an_administrator_describes_credentials(cluster, api, peer, user):
    def error_of(future):
        with pytest.raises(KafkaException) as refusal:
            future.result(timing.HANG_S)
        return refusal.value.args[0].code()

    hashed, unknown = user + "-hashed", user + "-unknown"
    api.do("PUT", f"users/{hashed}", {"password_hash": hash_of(api, "p"), "tags": ""})
    set_password(api, user, "first", "administrator")
    describe = real_client(cluster, user, "first").describe_user_scram_credentials
    everybody = describe().result(timing.HANG_S)
    assert user in everybody and hashed not in everybody
    named = describe([user, hashed, unknown])
    assert [(one.mechanism.name, one.iterations)
            for one in named[user].result(timing.HANG_S).scram_credential_infos] == [
                ("SCRAM_SHA_256", 4096), ("SCRAM_SHA_512", 4096)]
    assert error_of(named[hashed]) == error_of(named[unknown]) == KafkaError.RESOURCE_NOT_FOUND
    # librdkafka frees an invalid pointer after any error for this whole request.
    client = peer(user=user, password="first")
    [repeated] = client.call(DESCRIBE, 0, users=[{"name": user}] * 2).users
    assert repeated.error == KafkaError.DUPLICATE_RESOURCE
    cluster.ctl(1, "set_user_tags", user, "monitoring")
    for one in (client, peer(user=user, password="first")):
        response = one.call(DESCRIBE, 0, users=None)
        assert (response.error, response.users) == (KafkaError.CLUSTER_AUTHORIZATION_FAILED, [])


@pytest.fixture(scope="module")
def service():
    with WebService(SERVICE_PORT) as running:
        yield running


@pytest.fixture(scope="module")
def chained(service, tmp_path_factory):
    """Its first back end accepts everybody, and also authorizes the users of its second."""
    file = tmp_path_factory.mktemp("scram") / "definitions.json"
    file.write_text(json.dumps({"users": [
        {"name": user, "password": user, "tags": "administrator"} for user in ("guest", "ann")]}))
    settings = service.backend_settings() | {
        "auth_backends.1": "http", "auth_backends.2.authn": "internal",
        "auth_backends.2.authz": "http", "http_dispatch.auth_backends.1": "internal",
        "load_definitions": file, "warren.login_limit.failures": 4,
        "warren.login_limit.window_ms": 3_600_000, "kafka.proxy_protocol": "true",
        "warren.trusted_proxies.1": "127.0.0.1"}
    with KafkaCluster(1, settings=[f"{key}={value}" for key, value in settings.items()]) as node:
        yield node


def test_an_external_back_end_authorizes_but_never_verifies(chained, service):
    address = chained.kafka_address(1)
    service.requests.clear()
    assert not scram_accepts(address, "ann", "wrong", REMOTE)
    assert not scram_accepts(address, "bob", "bob", REMOTE)
    await_log(chained, "no user 'bob'; users of other back ends than 'internal' must use PLAIN")
    assert not [one for one in service.requests if one.fields["username"] in ("ann", "bob")]
    assert scram_accepts(address, "ann", "ann", REMOTE)
    assert "/vhost" in [one.path for one in service.requests if one.fields["username"] == "ann"]


def test_a_loopback_user_is_refused_from_elsewhere(chained):
    assert not scram_accepts(chained.kafka_address(1), "guest", "guest", REMOTE)
    await_log(chained, "user can only connect via localhost")


def test_failed_logins_block_scram_but_not_plain(chained, name):
    address = chained.kafka_address(1)
    set_password(Management(chained.port(1) + HTTP_OFFSET), name, "right")
    passwords = ["right", "right", "wrong", "right", "wrong", "right"]
    assert [scram_accepts(address, name, one, REMOTE) for one in passwords] == [
        True, True, False, True, False, False]
    await_log(chained, f"login of user '{name}' refused: too many failed logins")
    with KafkaPeer(address, preamble=REMOTE) as client:
        client.log_in(name, "right")
