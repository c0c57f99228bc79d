"""See ../rack-client.ts."""
import asyncio
import sys

library, bootstrap, topic, rack = sys.argv[1:]


def confluent_kafka():
    from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition

    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "client.rack": rack})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    while True:
        message = consumer.poll(1)
        if message is not None:
            print(message.error() or message.value().decode())


def kafka_python():
    from kafka import KafkaConsumer

    for message in KafkaConsumer(topic, bootstrap_servers=bootstrap, client_rack=rack, auto_offset_reset="earliest"):
        print(message.value.decode())


async def aiokafka():
    from aiokafka import AIOKafkaConsumer

    settings = {"client_id": "reader", "client_rack": rack, "auto_offset_reset": "earliest"}
    async with AIOKafkaConsumer(topic, bootstrap_servers=bootstrap, **settings) as consumer:
        async for message in consumer:
            print(message.value.decode())


{"confluent-kafka": confluent_kafka, "kafka-python": kafka_python, "aiokafka": lambda: asyncio.run(aiokafka())}[library]()
