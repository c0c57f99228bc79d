/** ajv judges our validator of JSON Schema. */
import { expect, it } from 'vitest'
import { validatedPairs } from '../../packages/schema-formats/test/json/generated-pairs.ts'
import { standardSchemaOf } from '../../packages/schemas/src/json/standard-schema-of.ts'

it('ajv agrees on generated schemas and values', () => {
  const pairs = Number(process.env['JSON_SCHEMA_PAIRS'] ?? 300)
  for (const { sides, values } of validatedPairs(Number(process.env['PROPERTY_SEED'] ?? 1), pairs))
    for (const { text, valid } of sides) {
      const schema = standardSchemaOf(text)['~standard']
      expect(
        values.filter((value, index) => 'value' in schema.validate(value) !== valid[index]),
        text,
      ).toEqual([])
    }
})
