"""Offsets that clients store, and an operator's view of them."""

from stream_peer import Code
from warren_cluster import wait_until


def test_a_query_sees_the_last_store_which_may_go_back(peer, stream):
    client = peer(2)
    assert client.query_offset(stream, "billing") is None
    for offset in (*range(3000), 2**64 - 1, 7):
        client.store_offset(stream, "billing", offset)
    assert client.query_offset(stream, "billing") == 7
    assert peer(3).query_offset(stream, "billing") == 7


def test_more_names_than_may_wait_are_all_stored_but_a_long_one_is_not(peer, stream, api):
    client = peer(2)
    for number in range(5000):
        client.store_offset(stream, f"reader-{number}", number)
    client.store_offset(stream, "n" * 256, 1)
    assert client.query_offset(stream, "n" * 256) is None
    assert client.query_offset(stream, "reader-0") == 0
    assert len(api.get(f"queues/%2F/{stream}/offsets")) == 5000
    assert client.delete(stream) == Code.OK
    assert client.create(stream) == Code.OK
    assert client.query_offset(stream, "reader-0") is None


def test_a_store_just_before_the_connection_ends_is_kept(peer, stream):
    polite, abrupt, other = peer(2), peer(2), peer(3)
    for offset in range(100):
        polite.store_offset(stream, "polite", offset)
        abrupt.store_offset(stream, "abrupt", offset)
    abrupt.disconnect()
    polite.close()
    assert other.query_offset(stream, "polite") == 99
    wait_until(lambda: other.query_offset(stream, "abrupt") == 99)


def test_an_operator_lists_and_resets_them_beside_tracked_offsets(cluster, peer, stream, api):
    client, path = peer(), f"queues/%2F/{stream}/offsets"
    assert client.declare_publisher(stream) == Code.OK
    client.publish([b"0", b"1", b"2"])
    client.publish([b"3", b"4"])
    client.store_offset(stream, "billing", 1)
    assert client.query_offset(stream, "billing") == 1
    api.do("PUT", path, {"consumer": "mail", "offset": 4})
    assert [(row["consumer"], row["offset"], row.get("stored"), row["offset_lag"])
            for row in api.get(path)] == [("mail", 4, None, 1), ("billing", 2, 1, 3)]
    for point, stored in (("next", 4), ("last", 2), (2, 1), ({"timestamp": 2**40}, 4)):
        assert api.do("PUT", path, {"consumer": "billing", "offset": point})["stored"] == stored
        assert client.query_offset(stream, "billing") == stored
    cluster.ctl(2, "reset_offset", "--stream", stream, "--reference", "billing")
    assert client.query_offset(stream, "billing") == 0
    cluster.ctl(2, "reset_offset", stream, "billing", "first")
    assert client.query_offset(stream, "billing") is None
    assert client.query_offset(stream, "mail") is None
    api.do("PUT", path, {"consumer": "mail", "offset": 3, "stored": True})
    assert client.query_offset(stream, "mail") == 2
    assert api.ask("PUT", path, {"consumer": "mail", "offset": 3, "stored": 1}).status == 400
    assert api.ask("PUT", path, {"offset": 3, "stored": True}).status == 400
    client.store_offset(stream, "highest", 2**64 - 1)
    assert client.query_offset(stream, "highest") == 2**64 - 1
    assert [row["offset"] for row in api.get(path) if row["consumer"] == "highest"] == [2**64 - 1]
