"""Writes a record with each login, and prints its offset or the name of its error."""
import json
import sys

from kafka import KafkaProducer
from kafka.oauth.abstract import AbstractTokenProvider


class Token(AbstractTokenProvider):
    def __init__(self, text):
        self.text = text

    def token(self):
        return self.text


def write(options):
    options["sasl_oauth_token_provider"] = Token(options.pop("token", None))
    try:
        producer = KafkaProducer(api_version_auto_timeout_ms=30000, **options)
    except Exception as error:
        return type(error).__name__
    offset = producer.send("python", b"logged in").get(60).offset
    producer.close()
    return offset


print(json.dumps([write(options) for options in json.load(sys.stdin.buffer)]))
