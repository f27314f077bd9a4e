"""Changes of permissions that only the web UI needs."""


def test_the_default_exchanges_topic_permission_is_cleared_by_its_name(api, tenant, name):
    path = f"topic-permissions/{name}/{name}"
    for exchange in ("", "amq.topic"):
        api.do("PUT", path, {"exchange": exchange, "write": ".*", "read": ".*"})
    api.do("DELETE", f"{path}/amq.default")
    assert [row["exchange"] for row in api.get(path)] == ["amq.topic"]
