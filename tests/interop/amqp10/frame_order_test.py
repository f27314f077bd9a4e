"""Well-formed frames in a random order, which reach links and sessions in every state."""

import os
import random

from amqp10_peer import RECEIVER, composite, section
from proton import symbol

SEEDS = int(os.environ.get("WARREN_TEST_SEEDS", 20))
MESSAGES = (section(0x75, b"x"), section(0x75, bytes(100_000)),
            section(0x77, composite("declare")), section(0x77, composite("discharge", txn_id=b"1")))


def random_state(choose):
    outcome = composite(choose(("accepted", "released", "rejected", "modified")))
    return choose((None, outcome, composite("transactional_state", txn_id=b"1", outcome=outcome)))


def attach(client, choose, handle, queue):
    terminus = choose([{"address": f"/queues/{queue}"}] * 5 + [
        {}, {"address": "/management"}, {"address": "/topic/key"}, {"dynamic": True},
        {"dynamic": True, "capabilities": "rabbitmq:volatile-queue"}])
    client.send("attach", name="link", handle=handle, role=handle % 2 == 1,
                snd_settle_mode=choose((0, 1)), max_message_size=choose((0, 0, 0, 1000)),
                source=composite("source", distribution_mode=choose((None, "copy")), **terminus),
                target=composite("target", **terminus) if handle else composite("coordinator"),
                properties={symbol("paired"): True})


def run_session(client, choose, queue):
    attached = set()
    for number in range(60):
        handle = choose(range(5))
        if handle not in attached:
            attached.add(handle)
            attach(client, choose, handle, queue)
        elif choose(range(8)) == 0:
            attached.remove(handle)
            client.send("detach", handle=handle, closed=True)
        elif handle % 2 == 0:
            message, state = choose(MESSAGES), random_state(choose) if handle else None
            client.send("transfer", payload=message[:-1], handle=handle, delivery_id=number,
                        state=state, more=True)
            client.send("transfer", payload=message[-1:], handle=handle,
                        **choose([{}] * 5 + [{"settled": True}, {"aborted": True}, {"more": True}]))
        elif choose((True, False)):
            client.flow(handle=handle, link_credit=choose((0, 3, 2**32 - 1)),
                        drain=choose((True, False)), incoming_window=choose((0, 1, 1000)))
            client.poll("close", timeout=0.002)
        else:
            client.send("disposition", role=RECEIVER, first=choose(range(3)), last=choose((2, 99)),
                        settled=choose((True, False)), state=random_state(choose))


def test_every_order_ends_with_a_clean_close(peer, queue):
    for seed in range(SEEDS):
        print("seed", seed)
        client = peer(max_frame_size=16384)
        run_session(client, random.Random(seed).choice, queue)
        if seed % 3 == 0:
            client.socket.close()
        else:
            assert client.close().error is None
