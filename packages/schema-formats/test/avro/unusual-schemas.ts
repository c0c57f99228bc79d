/** Schemas at the edge of the language. test/ecosystem checks that Java has the same opinion of each. */
const withField = (field: string): string => `{"type":"record","name":"n.R","fields":[{"name":"a",${field}}]}`

export const ACCEPTED = [
  '[]',
  '/* c */ {"type":"string","name":"ignored","doc":"ignored"}',
  '{"type":"error","name":"Größe","namespace":null,"doc":1,"fields":[]}',
  '{"type":"enum","name":"E","symbols":[],"default":null}',
  '{"type":"fixed","name":"a.F","namespace":"b","size":0,"aliases":["G","a.G","c.H"]}',
  '{"type":"record","name":"a.int","fields":[{"name":"a","type":["int","a.int"]}]}',
  '{"type":"bytes","logicalType":"decimal","precision":-1,"__proto__":[1.0,1e2,1e7,0.00010,-0.0,-0]}',
  withField('"type":"string","default":null'),
  withField('"type":["string","null"],"default":null'),
  withField('"type":"long","default":9223372036854775807'),
  withField('"type":"double","default":"NaN"'),
  withField('"type":"float","default":"1"'),
  withField('"type":"int","aliases":["not a name"]'),
  withField('"type":{"type":"fixed","name":"F","namespace":"","size":1}},{"name":"b","type":"F"'),
  withField('"type":"F"},{"name":"b","type":{"type":"fixed","name":"F","size":1}'),
]

/** Each has a part of our message. */
export const REFUSED = [
  ['string', 'invalid JSON'],
  ['"int" 1', 'expected the end'],
  ['null', 'a type must be'],
  ['{}', '"type" is missing'],
  ['{"type":{"type":"int"}}', '"type" must be a string'],
  ['{"type":"array"}', 'no "items"'],
  ['["int",["null"]]', 'cannot contain a union'],
  ['["int",{"type":"int","logicalType":"date"}]', 'int occurs twice'],
  ['{"type":"record","name":"R"}', '"fields" must be'],
  ['{"type":"record","name":"a-b","fields":[]}', 'not a valid name'],
  ['{"type":"fixed","name":"int","size":1}', 'cannot be named int'],
  ['{"type":"fixed","name":"F","size":1.0}', '"size"'],
  ['{"type":"fixed","name":"F","size":-1}', '"size"'],
  ['{"type":"enum","name":"E","symbols":["A","A"]}', 'A occurs twice'],
  ['{"type":"enum","name":"E","symbols":["1"]}', 'not a valid name'],
  ['{"type":"enum","name":"E","symbols":["A"],"default":"B"}', 'not one of its symbols'],
  [withField('"type":"Other"'), 'in R.a: the type "n.Other" is not defined'],
  [withField('"type":"array","items":"int"'), 'not defined'],
  [withField('"type":"int","order":"up"'), '"order"'],
  [withField('"type":"int","aliases":"b"'), '"aliases"'],
  [withField('"type":"double","default":"x"'), 'not a number'],
  [withField('"type":"int"},{"name":"a","type":"int"'), 'a occurs twice'],
  [withField('"type":{"type":"fixed","name":"R","size":1}'), 'defined twice'],
] as const
