"""`warrenctl move_from` copies a stream under load while its leader at the destination fails. It is
too slow for CI:

    build/venv/bin/python -m pytest tests/interop/moving_in/move_streams_long.py
"""

import threading

from house import TURN, Mover
from move_streams_test import Places, StreamPlace, as_stored, node, places  # noqa: F401 - fixtures
from stream_cluster import StreamCluster
from stream_peer import Code
from warren_cluster import HTTP_OFFSET, wait_until

FRAMES, FRAME = 1000, 100


def test_a_failover_at_the_destination_changes_nothing(places: Places) -> None:  # noqa: F811
    old, _ = places
    begun, stop = threading.Event(), threading.Event()

    def publish() -> None:
        with old.peer() as peer:
            assert peer.declare_publisher("s", "shop") == Code.OK
            frames = 0
            while not begun.is_set() or not stop.wait(0.05):
                peer.publish([b"%100d" % frames] * FRAME, 1 + frames * FRAME)
                peer.store_offset("s", "reader", frames)
                if (frames := frames + 1) == FRAMES:
                    begun.set()
            peer.publish([b"end"], 1 + frames * FRAME)

    cluster = StreamCluster(nodes=3, settings=["warren.reactors=4"])
    publisher = threading.Thread(target=publish)
    publisher.start()
    try:
        cluster.start()
        cluster.wait_for_leaders(1)
        nodes = {number: StreamPlace(cluster.port(number), cluster.port(number) + HTTP_OFFSET,
                                     old.vhost, cluster.stream_address(number)[1])
                 for number in (1, 2, 3)}
        with nodes[1].make().peer() as peer:
            assert peer.create("s") == Code.OK
            leader = cluster.number_of(nodes[1].api.get(f"queues/{old.vhost}/s")["leader"])
        new = nodes[leader % 3 + 1]
        wait_until(begun.is_set, what="the backlog")
        with Mover(old, new, "--grace", "0", "--window", "20") as mover:
            wait_until(lambda: new.count("s") > 0, what="the first records")
            cluster.kill(leader)
            mover.says(TURN)
            stop.set()
            mover.succeeds()
        assert as_stored(new.chunks(b"end")) == as_stored(old.chunks(b"end"))
        assert new.tracking() == old.tracking()
    finally:
        begun.set()
        stop.set()
        publisher.join()
        cluster.destroy()
