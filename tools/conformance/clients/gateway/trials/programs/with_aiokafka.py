"""Runs the commands of `processes.py` with aiokafka."""

import asyncio
import logging
import sys
from functools import partial

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.admin import AIOKafkaAdminClient
from aiokafka.errors import KafkaError

say = partial(print, flush=True)


def report(value: str, delivery: asyncio.Future) -> None:
    say(f"failed {value} {delivery.exception()!r}" if delivery.exception() else f"acked {value}")


async def consume(broker: str, group: str, **subscription: object) -> None:
    consumer = AIOKafkaConsumer(
        bootstrap_servers=broker, group_id=group, auto_offset_reset="earliest", isolation_level="read_committed"
    )
    consumer.subscribe(**subscription)
    async with consumer:
        async for record in consumer:
            say(f"read {record.value.decode()}")


async def main(broker: str, transactional_id: str | None = None) -> None:
    commands = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
    producer = AIOKafkaProducer(bootstrap_servers=broker, enable_idempotence=True, transactional_id=transactional_id)
    await producer.start()
    async with asyncio.TaskGroup() as consumers:
        async for line in commands:
            match line.decode().split():
                case ["produce", topic, partition, value]:
                    try:
                        delivery = await producer.send(topic, value.encode(), partition=int(partition))
                        delivery.add_done_callback(partial(report, value))
                    except KafkaError as error:
                        say(f"failed {value} {error!r}")
                case ["subscribe", group, topic]:
                    consumers.create_task(consume(broker, group, topics=[topic]))
                case ["match", group, pattern]:
                    consumers.create_task(consume(broker, group, pattern=pattern))
                case ["list"]:
                    admin = AIOKafkaAdminClient(bootstrap_servers=broker)
                    await admin.start()
                    say("done", *await admin.list_topics())
                    await admin.close()
                case ["begin" | "commit" | "abort" as step]:
                    await getattr(producer, f"{step}_transaction")()
                    say("done")
                case _:
                    sys.exit(f"unknown command: {line}")
        sys.exit()


logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s %(message)s")
asyncio.run(main(*sys.argv[1:]))
