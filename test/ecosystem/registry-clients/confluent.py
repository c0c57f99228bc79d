"""Does the tasks of registry-client.ts with Confluent's serializers. Arguments: the registry's URL, and the tasks."""
import json
import sys
import traceback
from datetime import datetime, timezone
from decimal import Decimal
from pathlib import Path

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

HEADER = "__value_schema_id"
AVRO_ORDER = {
    "id": 2**53 + 1,
    "at": datetime(2026, 3, 4, 5, 6, 7, 89000, timezone.utc),
    "price": {"currency": "EUR", "amount": Decimal("-12.34")},
    "counts": {"tea": 2},
    "note": "crème brûlée",
}

pool = descriptor_pool.DescriptorPool()
for file in descriptor_pb2.FileDescriptorSet.FromString(Path("shop.binpb").read_bytes()).file:
    pool.Add(file)


def value_of(task):
    if task["format"] == "PROTOBUF":
        message = message_factory.GetMessageClass(pool.FindMessageTypeByName(task["name"]))
        return json_format.ParseDict(task["json"], message())
    return AVRO_ORDER if task["format"] == "AVRO" else task["json"]


def order_schema(client, kind, ending, name):
    money = Schema(Path(f"shop/money.{ending}").read_text(), kind)
    client.register_schema(name, money)
    reference = SchemaReference(name, name, client.lookup_schema(name, money).version)
    return Schema(Path(f"shop/order.{ending}").read_text(), kind, [reference])


def write(client, task, value):
    conf = {"schema.id.serializer": header_schema_id_serializer} if task["idIn"] == "header" else {}
    serializer = {
        "AVRO": lambda: AvroSerializer(client, order_schema(client, "AVRO", "avsc", "shop.Money"), conf=conf),
        "JSON": lambda: JSONSerializer(order_schema(client, "JSON", "json", "money.json"), client, conf=conf),
        "PROTOBUF": lambda: ProtobufSerializer(type(value), client, conf),
    }[task["format"]]()
    headers = {}
    data = serializer(value, SerializationContext(task["topic"], MessageField.VALUE, headers))
    return {"value": data.hex(), "header": headers[HEADER].hex() if headers else None}


def check(client, task, value, record):
    deserializer = {
        "AVRO": lambda: AvroDeserializer(client),
        "JSON": lambda: JSONDeserializer(None, schema_registry_client=client),
        "PROTOBUF": lambda: ProtobufDeserializer(type(value), schema_registry_client=client),
    }[task["format"]]()
    headers = {HEADER: bytes.fromhex(record["header"])} if record["header"] else {}
    read = deserializer(bytes.fromhex(record["value"]), SerializationContext(task["topic"], MessageField.VALUE, headers))
    if read != value:
        raise ValueError(f"read {read!r}, expected {value!r}")


def outcome(task):
    # The reader is a new client, so it has cached nothing.
    writer, reader = (SchemaRegistryClient({"url": sys.argv[1]}) for _ in range(2))
    try:
        value = value_of(task)
        record = task.get("record") or write(writer, task, value)
        check(reader, task, value, record)
        return {"record": record}
    except Exception:
        return {"error": traceback.format_exc()}


print(json.dumps([outcome(task) for task in json.loads(sys.argv[2])]))
