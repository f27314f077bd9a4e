"""A node that was declared dead while it was only cut off applies what it has missed."""

import pika
import pytest
from management import Management
from warren_cluster import HTTP_OFFSET, Cluster, wait_until

USER = {"password": "secret", "tags": "",
        "permissions": {vhost: dict.fromkeys(("configure", "write", "read"), ".*")
                        for vhost in ("/", "shop")}}


def test_it_closes_the_connections_that_an_operator_has_closed_meanwhile() -> None:
    with Cluster(settings=["node.dead_timeout_silent_ms=3000"]) as cluster:
        api = Management(cluster.port(1) + HTTP_OFFSET)
        api.do("PUT", "vhosts/shop")

        def connect(user: str, vhost: str = "/") -> pika.BlockingConnection:
            return cluster.connect(3, heartbeat=0, virtual_host=vhost,
                                   credentials=pika.PlainCredentials(user, "secret"))

        closed = {}
        for user in ("by command", "by API", "by name", "by vhost", "deleted"):
            api.do("PUT", f"users/{user.replace(' ', '%20')}", USER)
            closed[user] = connect(user, "shop" if user == "by vhost" else "/")
        other = connect("by vhost")
        [name] = (one["name"] for one in api.get("connections") if one["user"] == "by name")

        cluster.hang(3)
        try:
            wait_until(lambda: not api.ask("GET", "connections").warnings,
                       what="the node to be declared dead")
            cluster.ctl(1, "close_all_user_connections", "by command", "by command")
            cluster.ctl(2, "close_all_connections", "-p", "shop", "by vhost")
            cluster.ctl(1, "close_connection", name, "by name", check=False)
            answer = api.ask("DELETE", "connections/username/by%20API?reason=by%20API")
            assert "applies the request when it is back" in answer.warnings[0]
            api.do("DELETE", "users/deleted")
            api.do("PUT", "users/deleted", USER)
        finally:
            cluster.unhang(3)

        for reason, connection in closed.items():
            with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match=reason):
                connection.sleep(60)
        later = connect("by command")
        api.do("PUT", "vhosts/another")
        for connection in (other, later):
            connection.channel().queue_declare("", exclusive=True)
            connection.close()
