"""The consumers of rstream, RabbitMQ's stream client for Python."""

import asyncio

import timing
from rstream import (
    Consumer,
    ConsumerOffsetSpecification,
    OffsetNotFound,
    OffsetSpecification,
    OffsetType,
    SuperStreamConsumer,
    amqp_decoder,
)
from stream_peer import Code

LOGIN = {"username": "guest", "password": "guest"}


def run(steps):
    asyncio.run(asyncio.wait_for(steps(), timing.HANG_S))


def test_a_consumer_starts_within_a_chunk_and_reads_more_than_its_credit(cluster, peer, stream):
    writer = peer()
    assert writer.declare_publisher(stream) == Code.OK
    for first in range(0, 60, 3):
        writer.publish([b"%d" % number for number in range(first, first + 3)])

    async def steps():
        received = asyncio.Queue()
        async with Consumer(*cluster.stream_address(2), **LOGIN) as consumer:
            await consumer.subscribe(
                stream, lambda message, at: received.put_nowait((at.offset, message.body)),
                decoder=amqp_decoder, initial_credit=2,
                offset_specification=ConsumerOffsetSpecification(OffsetType.OFFSET, 4))
            for number in range(4, 60):
                assert await received.get() == (number, b"%d" % number)

    run(steps)


def test_two_consumers_share_a_super_stream_and_resume_each_other(cluster, peer, name):
    writer, partitions = peer(), [f"{name}-0", f"{name}-1"]
    assert writer.create_super_stream(name, partitions, ["0", "1"]) == Code.OK
    for number, partition in enumerate(partitions):
        assert writer.declare_publisher(partition, publisher=number) == Code.OK

    async def steps():
        received, updates = asyncio.Queue(), asyncio.Queue()

        async def start(label):
            async def on_message(message, at):
                await at.consumer.store_offset(at.stream, "billing", at.offset)
                assert await at.consumer.query_offset(at.stream, "billing") == at.offset
                received.put_nowait((label, at.stream, message.body))

            async def on_update(is_active, event):
                updates.put_nowait((label, event.stream, is_active))
                try:
                    last = await event.consumer.query_offset(event.stream, "billing")
                except OffsetNotFound:
                    return OffsetSpecification(OffsetType.FIRST, 0)
                return OffsetSpecification(OffsetType.OFFSET, last + 1)

            consumer = SuperStreamConsumer(*cluster.stream_address(2), super_stream=name, **LOGIN)
            await consumer.start()
            await consumer.subscribe(
                on_message, decoder=amqp_decoder, consumer_update_listener=on_update, properties={
                    "single-active-consumer": "true", "name": "billing", "super-stream": name})
            return consumer

        async def readers_of(body):
            for number in range(2):
                writer.publish([body], publisher=number)
            found = sorted([await received.get(), await received.get()], key=lambda one: one[1])
            assert [one[1:] for one in found] == [(partition, body) for partition in partitions]
            return [one[0] for one in found]

        first = await start("first")
        assert await readers_of(b"alone") == ["first", "first"]
        second = await start("second")
        while await updates.get() != ("second", partitions[1], True):
            pass
        assert await readers_of(b"shared") == ["first", "second"]
        await first.close()
        assert await readers_of(b"taken over") == ["second", "second"]
        await second.close()

    run(steps)
