import type { DescMessage } from '@bufbuild/protobuf'
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import type { SchemaSource } from '@millrace/registry'
import { loadProto } from '@millrace/schema-formats/protobuf'

export const SHOP: SchemaSource = {
  text: `syntax = "proto3"; package shop;
    import "money.proto"; import "google/protobuf/any.proto"; import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto"; import "confluent/meta.proto";
    message Order {
      int64 id = 1;
      string note = 2 [(confluent.field_meta).doc = "*/ ' \${exit()} \\n"];
      map<string, Money> prices = 3;
      message Line { string sku = 1; }
      message Gift { int32 count = 1; }
      Order parent = 4;
      google.protobuf.Struct extra = 5;
      google.protobuf.Any detail = 6;
      google.protobuf.Timestamp at = 7;
      google.protobuf.BoolValue urgent = 8;
      oneof payment { bytes token = 9; State state = 10; }
      repeated string tags = 11;
      optional uint64 constructor = 12 [jstype = JS_STRING];
    }
    message Refund { string reason = 1; bool full = 2; }
    message Line { string text = 1; }
    enum State { STATE_NEW = 0; STATE_PAID = 1; }`,
  imports: [
    {
      name: 'money.proto',
      text: 'syntax = "proto3"; package shop; import "confluent/meta.proto"; message Money { sint64 cents = 1 [(confluent.field_meta).doc = "net"]; }',
    },
  ],
}

export function proto3(body: string): SchemaSource {
  return { text: `syntax = "proto3"; ${body}`, imports: [] }
}

export function messageOf(source: SchemaSource, name: string): DescMessage {
  return loadProto(source, 'all files').registry.getMessage(name)!
}

export function hex(text: string): Buffer {
  return Buffer.from(text.replaceAll(' ', ''), 'hex')
}

/** The payload of an order with so many parents. */
export function deepOrder(depth: number): Buffer {
  let body: Uint8Array = new Uint8Array()
  for (let level = 0; level < depth; level++)
    body = new BinaryWriter().tag(4, WireType.LengthDelimited).bytes(body).finish()
  return Buffer.concat([hex('00'), body])
}
