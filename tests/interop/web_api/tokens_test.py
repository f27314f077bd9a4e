"""OAuth 2 tokens of a real provider, as Bearer credentials and in a session."""

from oidc_provider import OidcProvider
from one_node import Node
from port_blocks import module_ports
from web_session import WebSession, send

PORT = module_ports()


def test_a_token_gives_the_access_of_its_scopes():
    with OidcProvider(PORT + 5) as provider, Node(PORT, settings=provider.settings()) as node:
        node.wait()
        token = provider.token("rabbitmq.tag:management rabbitmq.read:*/*")
        untagged = provider.token("rabbitmq.read:*/*")
        for bearer, status in (token, 200), (token[:-8], 401), (untagged, 401):
            headers = {"Authorization": "Bearer " + bearer}
            assert send(PORT + 1, "GET", "/api/overview", headers).status == status
        session = WebSession(PORT + 1).sign_in(token=token)
        assert not session.ask("GET", "session").body["is_internal_user"]
        assert session.ask("GET", "warren/access/%2F/queue/orders").body == {
            "configure": False, "write": False, "read": True}
        with session.watch(vhosts="vhosts?columns=name") as updates:
            assert updates.wait("update")["body"] == [{"name": "/"}]
            assert session.ask("DELETE", "session").status == 204
            updates.wait("end")
