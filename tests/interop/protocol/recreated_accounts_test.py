"""A connection belongs to the user and the vhost that it logged in to, not to their names."""

import uuid
from collections.abc import Iterator

import pika
import pytest
from management import Management
from warren_cluster import HTTP_OFFSET, Cluster, wait_until

ALL = {"configure": ".*", "write": ".*", "read": ".*"}


class Account:
    """A user and a vhost of the same name, and a connection to each node."""

    def __init__(self, cluster: Cluster) -> None:
        self.api = Management(cluster.port(1) + HTTP_OFFSET)
        self.name = f"account-{uuid.uuid4().hex[:8]}"
        self.put("old")
        self.connections = [
            cluster.connect(node, virtual_host=self.name,
                            credentials=pika.PlainCredentials(self.name, "old"))
            for node in (1, 2, 3)]

    def put(self, password: str) -> None:
        self.api.do("PUT", f"users/{self.name}", {"password": password, "tags": ""})
        self.api.do("PUT", f"vhosts/{self.name}", {"description": password})
        self.api.do("PUT", f"permissions/{self.name}/{self.name}", ALL)


@pytest.fixture
def account(cluster: Cluster) -> Iterator[Account]:
    made = Account(cluster)
    yield made
    for kind in ("users", "vhosts"):
        made.api.do("DELETE", f"{kind}/{made.name}")


@pytest.mark.parametrize("kind", ("user", "vhost"))
def test_connections_close_though_the_name_is_created_again_at_once(account: Account,
                                                                    kind: str) -> None:
    account.api.do("DELETE", f"{kind}s/{account.name}")
    account.put("new")
    for connection in account.connections:
        with pytest.raises(pika.exceptions.ConnectionClosedByBroker) as closed:
            wait_until(lambda open=connection: open.sleep(0.05), what="connection.close")
        assert closed.value.reply_code == 320
        assert f"{kind} '{account.name}' is deleted" in closed.value.reply_text


def test_connections_stay_when_the_user_and_the_vhost_are_updated(account: Account) -> None:
    account.put("new")
    account.connections[0].sleep(0.6)  # two ticks of the broker
    for connection in account.connections:
        connection.channel().queue_declare("", exclusive=True)
        connection.close()
