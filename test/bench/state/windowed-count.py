"""The windowed count in Quix Streams. counters.ts describes its arguments."""
import sys

from quixstreams import Application
from quixstreams.dataframe.windows import Count

bootstrap, group, source, target, state_dir, commit_interval_ms, size_ms = sys.argv[1:]
app = Application(
    broker_address=bootstrap,
    consumer_group=group,
    auto_offset_reset="earliest",
    processing_guarantee="exactly-once",
    commit_interval=int(commit_interval_ms) / 1000,
    state_dir=state_dir,
)
events = app.dataframe(app.topic(source, key_deserializer="str", value_deserializer="bytes"))
counts = events.tumbling_window(int(size_ms)).agg(value=Count()).final(closing_strategy="partition")
counts.to_topic(app.topic(target, key_serializer="str", value_serializer="json"))
app.run()
