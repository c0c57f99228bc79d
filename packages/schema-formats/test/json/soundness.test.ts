// @module-tag volume
import { expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { judgePairs } from './generated-pairs.ts'

const pairs = Number(process.env['JSON_SCHEMA_PAIRS'] ?? runs(200, 25))

test('no generated value contradicts a strict yes, and most refusals have a counterexample', () => {
  const { counts, faults } = judgePairs(Number(process.env['PROPERTY_SEED'] ?? 1), pairs)
  console.log(`JSON Schema, ${pairs} pairs in both directions: ${JSON.stringify(counts)}`)
  expect(faults).toEqual([])
  expect(counts.valuesUnderYes).toBeGreaterThan(50 * pairs)
  expect(counts.noWithCounterexample).toBeGreaterThan(0.6 * counts.no)
})
