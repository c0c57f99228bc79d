"""See ../group-client.ts."""
import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaException


class Logger:
    def log(self, level, template, *values):
        line = template % values
        if "Sent ConsumerGroupHeartbeatRequest" in line:
            print("heartbeat")
        elif level > 10:
            print(line, file=sys.stderr)


bootstrap, group, protocol, subscription, instance_id = sys.argv[1:]
settings = {
    "bootstrap.servers": bootstrap,
    "group.id": group,
    "group.protocol": protocol,
    "auto.offset.reset": "earliest",
    "auto.commit.interval.ms": 500,
    "debug": "protocol",
}
if protocol == "classic":
    settings["heartbeat.interval.ms"] = 500
if instance_id:
    settings["group.instance.id"] = instance_id
stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())

consumer = Consumer(settings, logger=Logger())
consumer.subscribe([subscription])
while not stopping.is_set():
    message = consumer.poll(0.1)
    if message is None:
        continue
    if message.error():
        raise KafkaException(message.error())
    print(message.value().decode())
consumer.close()
