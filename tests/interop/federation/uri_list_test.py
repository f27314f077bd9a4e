"""Which of an upstream's URIs a link tries next."""

import itertools
import select
import socket

import timing
from federation import Site


def test_a_link_does_not_repeat_the_address_that_has_just_failed(down: Site) -> None:
    with (socket.create_server(("127.0.0.1", 0)) as first,
          socket.create_server(("127.0.0.1", 0)) as second):
        servers = [first, second]
        down.channel.queue_declare("q", durable=True)
        down.set_upstream("up", [f"amqp://127.0.0.1:{one.getsockname()[1]}" for one in servers],
                          reconnect_delay=0.1)
        down.set_policy("federate", "^q$")
        attempts = []
        for _ in range(20):
            ready, _, _ = select.select(servers, [], [], timing.HANG_S)
            assert ready, f"the link gave up after {len(attempts)} attempts"
            ready[0].accept()[0].close()
            attempts.append(servers.index(ready[0]))
        down.delete_upstream("up")
    # A link that restarts, as after a gap in its node's lease, picks from all URIs again.
    assert sum(one == other for one, other in itertools.pairwise(attempts)) <= 2, attempts
