import { seededRng } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import { SAMPLES_MIN, trendOf } from './trend.ts'

const TOLERANCE = 10
/** About an hour's. */
const SAMPLES = 120

type Shape = (at: number) => number

function grows(shape: Shape, seed: number): boolean {
  const rng = seededRng(seed)
  const values = Array.from({ length: SAMPLES }, (_, at) => 1000 + shape(at) + rng.below(TOLERANCE))
  return trendOf(values, TOLERANCE)!.grows
}

const sawtooth =
  (period: number, shift: number): Shape =>
  (at) =>
    20 * ((at + shift) % period)

describe.each([1, 2, 3])('with the noise of seed %i', (seed) => {
  it.each<[string, Shape]>([
    ['a constant', () => 0],
    ['a decline', (at) => -5 * at],
    ['a rise to a plateau', (at) => 50 * Math.min(at, 50)],
    ['a cache that fills ever more slowly', (at) => 500 * (1 - Math.exp(-at / 10))],
    ['spikes that get higher', (at) => (at % 3 === 0 ? 10 * at : 0)],
    ['dips that get shallower', (at) => (at % 5 === 0 ? 5 * at - 900 : 0)],
  ])('%s is no growth', (_, shape) => expect(grows(shape, seed)).toBe(false))

  it('one step is no growth, wherever it is', () => {
    for (let step = 0; step < SAMPLES; step++) expect(grows((at) => (at < step ? 0 : 500), seed)).toBe(false)
  })

  it('a sawtooth is no growth, whatever its phase', () => {
    for (let period = 2; period <= SAMPLES / 3; period++)
      for (let shift = 0; shift < period; shift++) expect(grows(sawtooth(period, shift), seed)).toBe(false)
  })

  it.each<[string, Shape]>([
    ['a slow leak', (at) => at / 2],
    ['a slow leak under a sawtooth', (at) => at / 2 + sawtooth(5, 0)(at)],
    ['a slow leak with spikes', (at) => at / 2 + (at % 17 === 0 ? 900 : 0)],
    ['a leak in steps', (at) => 30 * Math.floor(at / 25)],
    ['a leak that begins halfway', (at) => Math.max(0, at - SAMPLES / 2)],
  ])('%s is growth', (_, shape) => expect(grows(shape, seed)).toBe(true))
})

it('has no verdict on too few values', () => {
  const values = Array.from({ length: SAMPLES_MIN }, (_, at) => 100 * at)
  expect(trendOf(values, TOLERANCE)).toEqual({ early: 100, late: 500, grows: true })
  expect(trendOf(values.slice(1), TOLERANCE)).toBeNull()
})
