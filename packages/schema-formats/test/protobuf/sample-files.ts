/** Files that use most of the language. Each is valid for protoc, and imports only the ones before it. */
import type { SchemaSource } from '@millrace/registry'

export const SAMPLE_FILES: Record<string, string> = {
  'marks.proto': `syntax = "proto2"; package marks;
    import "google/protobuf/descriptor.proto";
    message Mark { optional uint64 big = 1; repeated string tags = 2; optional Mark inner = 3;
      map<string, int32> counts = 4; optional bytes raw = 5; optional Level level = 6; optional float share = 7; }
    enum Level { HIGH = 5; LOW = -1; reserved 7 to 9, 100 to max; reserved "GONE"; }
    extend google.protobuf.FieldOptions { optional Mark mark = 50001; repeated sint32 steps = 50000; }
    extend google.protobuf.OneofOptions { optional bool needed = 50000; }`,
  'all.proto': 'syntax = "proto3"; import public "marks.proto";',
  'order.proto': String.raw`syntax = 'proto3'; package shop.v1;
    import "google/protobuf/timestamp.proto"; import "all.proto";
    option java_multiple_files = true; option java_package = "com." 'example';
    enum State { option allow_alias = true; NEW = 0; PAID = 0x10; DONE = 020 [deprecated = true]; LOST = -1; }
    message Order {
      message Line { optional int32 count = 1; message Line {} Line part = 2; }
      map<string, Line> lines_by_sku = 9;
      message Note {}
      oneof payment { option (marks.needed) = true; string card = 8; bytes token = 7; }
      map<int64, State> history = 2;
      message Last {}
      string id = 1/* touches */[json_name = "ID", (marks.steps) = -1, (marks.mark).big = 18446744073709551615,
        (marks.mark).tags = "é \u00e9 \303\251 // \"\\\n", (marks.steps) = 2];
      google . protobuf.Timestamp at = 3 [(.marks.mark) = { inner < level: LOW > raw: "\xff\0"; share: 0.1
        counts { key: "b" value: 1 } counts { key: "a" value: 2 } tags: ["x", "y"] }];
      reserved 20, 11 to 13; reserved "old";
    }
    service Shop { rpc Watch(Order) returns (stream .shop.v1.Order.Line) { option deprecated = true; } rpc Put(stream Order) returns (Order) {} }`,
  'old.proto': String.raw`syntax = "proto2";
    message Old {
      oneof choice { group Second = 12 { required int32 a = 1; } group First = 11 {} }
      message Between {}
      repeated group Item = 10 { optional string name = 1 [default = "it's \x41"]; }
      map<bool, bytes> flags = 9;
      optional bytes raw = 1 [default = "\xff\né"];
      optional float share = 2 [default = 0.10];
      optional double far = 3 [default = -inf];
      optional sint64 low = 4 [default = -0x8000000000000000];
      repeated int32 numbers = 5 [packed = true];
      extensions 100 to 199, 1000 to max;
      extend Old { optional int32 inner = 101; }
    }
    extend Old { optional group Extra = 100 {} }
    message After {}`,
  'edition.proto': `edition = "2023"; option features.field_presence = IMPLICIT;
    message Fresh {
      int32 id = 1 [features.field_presence = LEGACY_REQUIRED];
      Fresh next = 2 [features = { message_encoding: DELIMITED }];
      map<string, string> names = 3 [features.utf8_validation = NONE];
      reserved gone;
    }`,
  'visibility.proto': 'edition = "2024"; local message Hidden { export enum Kind { KIND_NONE = 0; } }',
}

export function sampleSource(name: string): SchemaSource {
  const files = Object.entries(SAMPLE_FILES).map(([path, text]) => ({ name: path, text }))
  return { text: SAMPLE_FILES[name]!, imports: files.slice(0, Object.keys(SAMPLE_FILES).indexOf(name)) }
}

export function proto3(body: string, imports: Record<string, string> = {}): SchemaSource {
  return {
    text: `syntax = "proto3"; ${body}`,
    imports: Object.entries(imports).map(([name, text]) => ({ name, text: proto3(text).text })),
  }
}

export function repeated(count: number, text: (index: number) => string): string {
  return Array.from({ length: count }, (_, index) => text(index)).join(' ')
}
