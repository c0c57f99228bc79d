import { readFileSync } from 'node:fs'
import { create, fromBinary, type MessageInitShape } from '@bufbuild/protobuf'
import {
  type DescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
} from '@bufbuild/protobuf/wkt'
import protobuf from 'protobufjs'
import { describe, expect, test } from 'vitest'
import { BUILT_IN_FILES } from '../../src/protobuf/built-in-files.ts'
import { formatProto, protobufFormat as format, serializeProto } from '../../src/protobuf/protobuf-format.ts'
import { InvalidSchemaError } from '../../src/schema-format.ts'
import { proto3, repeated, SAMPLE_FILES, sampleSource } from './sample-files.ts'

/** What `protoc --descriptor_set_out` 35.1 makes of each sample file. */
const PROTOC: Record<string, string> = JSON.parse(
  readFileSync(new URL('protoc-descriptors.json', import.meta.url), 'utf8'),
)

const canonical = (text: string, normalize = false): string =>
  format.canonical({ text, imports: [] }, normalize)
const text3 = (body: string): string => proto3(body).text
const descriptorOf = (base64: string): FileDescriptorProto =>
  fromBinary(FileDescriptorProtoSchema, Buffer.from(base64, 'base64'))
const base64Of = (init: MessageInitShape<typeof FileDescriptorProtoSchema>): string =>
  serializeProto(create(FileDescriptorProtoSchema, init))
const outline = (messages: DescriptorProto[]): unknown[] =>
  messages.map(({ name, options, nestedType }) => (options?.mapEntry ? 'entry' : [name, outline(nestedType)]))

describe.each(Object.keys(SAMPLE_FILES))('%s', (name) => {
  const source = sampleSource(name)

  test.each([false, true])(
    "its text, protoc's descriptor and ours are one schema, with the same indexes (normalize: %s)",
    (normalize) => {
      const text = format.canonical(source, normalize)
      const serialized = format.serialized({ ...source, text })
      for (const form of [text, PROTOC[name]!, serialized])
        expect(format.canonical({ ...source, text: form }, normalize)).toBe(text)
      expect(outline(descriptorOf(serialized).messageType)).toEqual(
        outline(descriptorOf(PROTOC[name]!).messageType),
      )
    },
  )

  test('formatting it without its imports changes nothing', () => {
    const text = format.canonical(source, false)
    expect(formatProto(text)).toBe(text)
  })
})

// protobufjs has no groups in a oneof, which old.proto uses.
test.each(['marks.proto', 'order.proto', 'edition.proto'])(
  'protobufjs reads the canonical text of %s',
  (name) => {
    expect(() => protobuf.parse(format.canonical(sampleSource(name), false))).not.toThrow()
  },
)

test.each(['marks.proto', 'all.proto', 'old.proto', 'edition.proto', 'visibility.proto'])(
  "the descriptor of %s equals protoc's",
  (name) => {
    expect(format.serialized(sampleSource(name))).toBe(
      serializeProto(Object.assign(descriptorOf(PROTOC[name]!), { name: 'default' })),
    )
  },
)

test("the layout is that of Confluent's registry, and options keep their values", () => {
  expect(format.canonical(sampleSource('order.proto'), false)).toMatchInlineSnapshot(`
    "syntax = "proto3";
    package shop.v1;

    import "google/protobuf/timestamp.proto";
    import "all.proto";

    option java_package = "com.example";
    option java_multiple_files = true;

    message Order {
      reserved 20;
      reserved 11 to 13;
      reserved "old";

      message Line {
        optional int32 count = 1;
        .shop.v1.Order.Line.Line part = 2;

        message Line {}
      }
      map<string, .shop.v1.Order.Line> lines_by_sku = 9;
      message Note {}
      map<int64, State> history = 2;
      string id = 1 [
        (marks.mark) = {
          big: 18446744073709551615,
          tags: [
            "é é é // \\"\\\\\\n"
          ]
        },
        (marks.steps) = -1,
        (marks.steps) = 2,
        json_name = "ID"
      ];
      google.protobuf.Timestamp at = 3 [(marks.mark) = {
        tags: [
          "x",
          "y"
        ],
        inner: {
          level: LOW
        },
        counts: [
          {
            key: "a",
            value: 2
          },
          {
            key: "b",
            value: 1
          }
        ],
        raw: "\\xff\\x00",
        share: 0.1
      }];

      oneof payment {
        option (marks.needed) = true;

        string card = 8;
        bytes token = 7;
      }

      message Last {}
    }
    enum State {
      option allow_alias = true;
      NEW = 0;
      PAID = 16;
      DONE = 16 [deprecated = true];
      LOST = -1;
    }

    service Shop {
      rpc Watch (Order) returns (stream Order.Line) {
        option deprecated = true;
      };
      rpc Put (stream Order) returns (Order);
    }
    "
  `)
})

test('a byte order mark, CRLF and comments change nothing', () => {
  expect(canonical('\uFEFF// it\'s\r\nsyntax = "proto3";\r\nmessage A// "\r\n{ /* a\r\n */ }')).toBe(
    'syntax = "proto3";\n\nmessage A {}\n',
  )
})

test('only normalizing ignores the order of fields, and it keeps the default of an enum', () => {
  const [one, other] = [
    text3('message A { A a = 1; bool b = 2; }'),
    text3('message A { bool b = 2; A a = 1; }'),
  ]
  expect(canonical(one)).not.toBe(canonical(other))
  expect(canonical(one, true)).toBe(canonical(other, true))
  expect(canonical('enum E { C = 3; B = 2; A = 1; }', true)).toMatch(/C = 3;\s+A = 1;\s+B = 2;/)
})

test("Java's spelled-out map entry becomes a map, unless Java counts it in an index", () => {
  const java =
    'repeated .A.MEntry m = 1; message MEntry { option map_entry = true; string key = 1; bool value = 2; }'
  expect(canonical(text3(`message A { ${java} }`))).toBe(
    canonical(text3('message A { map<string, bool> m = 1; }')),
  )
  const kept = canonical(text3(`message A { ${java} message B {} }`))
  expect(kept).toMatch(/message MEntry[^]*message B/)
  expect(canonical(kept)).toBe(kept)
  expect(canonical(kept, true)).toBe(
    canonical(text3('message A { map<string, bool> m = 1; message B {} }'), true),
  )
})

test.each(['', 'import "confluent/meta.proto";'])("Confluent's options reach the descriptor (%s)", (head) => {
  const source = proto3(`${head} message A { string a = 1 [(confluent.field_meta).tags = "PII"]; }`)
  expect(canonical(format.serialized(source))).toContain(
    '[(confluent.field_meta) = {\n    tags: [\n      "PII"\n    ]\n  }];',
  )
})

test('an option that nothing declares stays in the text', () => {
  expect(canonical(text3('option (my.own).x = FAST;'))).toContain('option (my.own).x = FAST;')
})

test('built-in files need no reference', () => {
  for (const name of BUILT_IN_FILES.keys())
    expect(canonical(text3(`import "${name}"; import "${name}";`)).split(name)).toHaveLength(2)
  for (const text of [SAMPLE_FILES['order.proto']!, PROTOC['order.proto']!])
    expect(format.importsOf(text)).toEqual(['all.proto'])
})

test.each([
  ['is empty', ' '],
  ['neither .proto text', 'nonsense'],
  ['line 1: expected a declaration', '{"type":"string"}'],
  ['line 3: expected ";"', text3('/*\n*/ message A {\n bool a = 1 }')],
  ['line 2: the string has no end', '\nimport "a;'],
  ['the comment has no end', '/* '.repeat(100_000)],
  ['a proto2 field needs', 'message A { bool a = 1; }'],
  ['A.b: the type "B" is neither', text3('message A { B b = 1; }')],
  ['no reference with this name', text3('import "b.proto";')],
  ['a and b both have the number 1', text3('message A { bool a = 1; bool b = 1; }')],
  ['a reserved range and a', text3('message A { reserved 1 to 5; bool a = 5; }')],
  ['"a" is reserved', text3('message A { reserved "a"; bool a = 5; }')],
  ['outside the numbers', text3('message A { bool a = 0; }')],
  ['19000', text3('message A { bool a = 19000; }')],
  ['A: the name is declared twice', text3('message A {} message A {}')],
  ['"X" is declared twice', text3('enum A { X = 0; } enum B { X = 0; }')],
  ['JSON name', text3('message A { bool a_b = 1; bool aB = 2; }')],
  ['must be 0', text3('enum A { X = 1; }')],
  ['only proto2', text3('message A { required bool a = 1; }')],
  ['the key of a map', text3('message A { map<float, A> a = 1; }')],
  ['has no fields', text3('message A { oneof o {} }')],
  ['option deprecated of A', text3('message A { option deprecated = "yes"; }')],
  ['the default of a', 'message A { optional int32 a = 1 [default = 1.5]; }'],
  ['no extension range', 'message A {} extend A { optional bool a = 1; }'],
  ['not a valid name', base64Of({ messageType: [{ name: 'A {} message B' }] })],
  ['deeper than 100', 'message A {'.repeat(50_000)],
  ['deeper than 100', `option (a) = ${'{a:['.repeat(50_000)}`],
  [
    'too complex',
    `import "google/protobuf/descriptor.proto"; extend google.protobuf.FileOptions { optional A a = 5000; }
    message A { ${repeated(2000, (n) => `repeated A a${n} = ${n + 1};`)} } option (a) = { ${'a0 {}'.repeat(2000)} };`,
  ],
  ['larger than 1000000 bytes', `//${'é'.repeat(500_000)}`],
  ['full name is longer', `package ${'a.'.repeat(100_000)}a;`],
  [
    'formatted schema is larger',
    `${'message A {'.repeat(99)} ${repeated(6000, (n) => `reserved ${n + 1};`)} ${'}'.repeat(99)}`,
  ],
])('a bad schema is refused: %s', (problem, text) => {
  expect(() => canonical(text)).toThrow(
    expect.objectContaining({ name: InvalidSchemaError.name, message: expect.stringContaining(problem) }),
  )
})

test('imports may not form a circle, and only public ones are passed on', () => {
  expect(() =>
    format.canonical(proto3('import "a";', { a: 'import "b";', b: 'import "a";' }), false),
  ).toThrow('circle')
  const through = (a: string): string =>
    format.canonical(proto3('import "a"; message A { B b = 1; }', { b: 'message B {}', a }), false)
  expect(() => through('import "b";')).toThrow('neither declared nor imported')
  expect(through('import public "b";')).toContain('B b = 1;')
})

test('the deepest schema works in both forms', () => {
  const source = proto3(`${'message A {'.repeat(100)} map<bool, A> a = 1; ${'}'.repeat(100)}`)
  expect(canonical(format.serialized(source))).toBe(canonical(source.text))
})
