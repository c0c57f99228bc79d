"""See ../share-client-cases.ts."""
import signal
import sys
import threading

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer


def type_of(kind, delivery_count):
    if kind == "poison" or (kind == "release" and delivery_count == 1):
        return AcknowledgeType.RELEASE
    return AcknowledgeType.REJECT if kind == "reject" else AcknowledgeType.ACCEPT


def report(_offsets, error):
    if error is not None:
        print("error", error)


bootstrap, name, mode = sys.argv[1:]
stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())

with ShareConsumer({"bootstrap.servers": bootstrap, "group.id": name, "share.acknowledgement.mode": mode}) as consumer:
    consumer.set_acknowledgement_commit_callback(report)
    consumer.subscribe([name])
    while not stopping.is_set():
        for message in consumer.poll(0.1):
            if message.error():
                raise KafkaException(message.error())
            value = message.value().decode()
            print(value, message.delivery_count())
            if mode == "explicit":
                consumer.acknowledge(message, type_of(value.split("-")[0], message.delivery_count()))
        if mode == "explicit":
            consumer.commit_sync()
