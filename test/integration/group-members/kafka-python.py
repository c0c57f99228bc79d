"""A member of a group: prints the values that it gets, and leaves when it is asked to end."""
import signal
import sys

from kafka import KafkaConsumer

bootstrap, group, topic = sys.argv[1:]
consumer = KafkaConsumer(
    topic,
    bootstrap_servers=bootstrap.split(','),
    api_version_auto_timeout_ms=60000,
    group_id=group,
    auto_offset_reset='earliest',
    session_timeout_ms=10000,
    heartbeat_interval_ms=500,
    auto_commit_interval_ms=200,
)
ending = []
signal.signal(signal.SIGTERM, lambda *_: ending.append(True))
while not ending:
    for records in consumer.poll(timeout_ms=200).values():
        for record in records:
            print('null' if record.value is None else record.value.decode(), flush=True)
consumer.close()
