"""Links on the surviving nodes continue when a queue's leader is killed."""

from amqp10_peer import section
from proton import ulong

BATCH = 50


def numbered(number: int) -> bytes:
    return section(0x73, [ulong(number)]) + section(0x77, ["order", number])


def test_accepted_messages_survive_the_leader_unchanged(cluster, peer, queue, kill):
    address, leader = f"/queues/{queue}", cluster.leader_of(queue)
    publisher, consumer = (peer(node) for node in (1, 2, 3) if node != leader)
    sender = publisher.sender(address)

    def send(first: int) -> list[int]:
        return [sender.send(numbered(number)) for number in range(first, first + BATCH)]

    assert {publisher.outcome(one).kind for one in send(0)} == {"accepted"}
    peer(leader).receiver(address, credit=1).receive()  # it is never settled
    receiver = consumer.receiver(address, credit=3 * BATCH)
    deliveries = [receiver.receive() for _ in range(BATCH - 1)]

    in_flight = send(BATCH)
    kill(leader)
    in_flight += send(2 * BATCH)
    assert {publisher.outcome(one, timeout=30).kind for one in in_flight} == {"accepted"}

    deliveries += [receiver.receive(timeout=30) for _ in range(2 * BATCH + 1)]
    numbers = [one.message.id for one in deliveries]
    assert [number for number in numbers if number != 0] == list(range(1, 3 * BATCH))
    assert not deliveries[numbers.index(0)].message.first_acquirer
    for number, one in zip(numbers, deliveries, strict=True):
        assert one.payload.endswith(numbered(number))
        consumer.settle(one)
    receiver.detach()
    assert consumer.receiver(address).drain(1) == []
