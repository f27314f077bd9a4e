"""Upgrades three nodes one at a time under load, rolls them back, and upgrades them again."""

from collections.abc import Callable, Sequence

from kubernetes_load import RATE, Load

LONGEST_PAUSE_MS = 500


def check(addresses: Sequence[str], login: tuple[str, str],
          install: Callable[[int, bool], str]) -> None:
    """`install(node, new)` returns the version that the node runs, once that node is ready."""
    load = Load({"nodes": addresses, "service": addresses[0], "vhost": "/", "user": login[0],
                 "password": login[1], "rate": RATE})
    versions: dict[bool, set[str]] = {True: set(), False: set()}
    try:
        load.declare()
        load.start()
        load.wait_until_it_flows()
        for new in (True, False, True):
            # Clients move to the next node, so in this order some outlive every restart.
            for node in (3, 2, 1):
                load.strike(node)
                versions[new].add(install(node, new))
                load.wait_until_it_flows()
                load.healed(node)
        seen = load.finish()
    finally:
        load.clients.terminate()
    print(f"{versions}: {seen['confirmed']} confirmed, longest pause {seen['confirm_ms']:.0f} ms")
    assert versions[True].isdisjoint(versions[False])
    assert not seen["broken"], seen["broken"]
    assert seen["confirm_ms"] <= LONGEST_PAUSE_MS, seen["waited"]
