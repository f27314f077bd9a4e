"""A real client, rstream, which follows the nodes' advertised addresses."""

import asyncio
import re
import subprocess
import sys

import rstream
import timing
from stream_peer import message
from warren_cluster import ROOT


def login(cluster, node=1):
    host, port = cluster.stream_address(node)
    return {"host": host, "port": port, "username": "guest", "password": "guest"}


def run(main):
    asyncio.run(asyncio.wait_for(main(), timing.HANG_S))


def test_the_example_in_the_manual_prints_what_it_shows(cluster):
    page = (ROOT / "docs/develop/stream-protocol.md").read_text()
    program, console = re.findall(r"```\w+\n(.*?)```", page, re.DOTALL)
    program = program.replace("5552", str(cluster.stream_address(2)[1]))
    printed = subprocess.check_output([sys.executable, "-c", program], text=True,
                                      timeout=timing.HANG_S)
    assert printed == console.split("\n", 1)[1]


def test_batches_sub_entries_and_duplicates_are_confirmed(cluster, peer, stream):
    def messages(*numbers):
        return [rstream.RawMessage(message(b"%d" % one), one) for one in numbers]

    async def main():
        confirms = asyncio.Queue()
        async with rstream.Producer(**login(cluster, 3)) as producer:
            for numbers in ((1, 2), (2, 3)):
                await producer.send_batch(stream, messages(*numbers), "named",
                                          on_publish_confirm=confirms.put_nowait)
                assert [(await confirms.get()).is_confirmed for _ in numbers] == [True, True]
        async with rstream.Producer(**login(cluster)) as producer:
            await producer.send_sub_entry(stream, messages(4, 5), rstream.CompressionType.Gzip,
                                          on_publish_confirm=confirms.put_nowait)
            assert (await confirms.get()).is_confirmed

    run(main)
    reader = peer()
    reader.subscribe(stream)
    assert reader.receive(5) == [(offset, b"%d" % (offset + 1)) for offset in range(5)]


def test_a_super_stream_is_created_and_routed_to(cluster, peer, name):
    async def key_of(record):
        return record.body.decode()

    async def main():
        confirms = asyncio.Queue()
        async with rstream.SuperStreamProducer(
                **login(cluster), super_stream=name, routing=rstream.RouteType.Key,
                routing_extractor=key_of,
                super_stream_creation_option=rstream.SuperStreamCreationOption(
                    n_partitions=0, binding_keys=["eu", "us"])) as producer:
            await producer.send(rstream.AMQPMessage(body=b"us"), confirms.put_nowait)
            assert (await confirms.get()).is_confirmed

    run(main)
    client = peer()
    assert [client.stats(f"{name}-{key}")["first_chunk_id"] for key in ("eu", "us")] == [-1, 0]
