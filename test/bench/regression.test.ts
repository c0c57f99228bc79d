import { expect, test } from 'vitest'
import { judge, type Judgement, needsMoreRounds } from './regression.ts'

const RUNS = 400
const [ROUNDS_MIN, ROUNDS_MAX] = [6, 30]

/** The Lehmer generator, with values between 0 and 1. */
function seeded(seed: number): () => number {
  let state = seed
  return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647
}

/** The share of simulated runs with each verdict. Each turn varies by `noise`, and one in 25 stalls for twice its time. */
function verdictsAt(cost: number, noise: number): Record<Judgement['verdict'], number> {
  const random = seeded(20_270_108)
  const normal = (): number => Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random())
  const turn = (): number => Math.exp(noise * normal()) * (random() < 0.04 ? 2 : 1)
  const counts = { passed: 0, worse: 0, undecided: 0 }
  for (let run = 0; run < RUNS; run++) {
    const ratios: number[] = []
    while (ratios.length < ROUNDS_MAX && needsMoreRounds(ratios, ROUNDS_MIN))
      ratios.push((cost * turn()) / turn(), (cost * turn()) / turn())
    counts[judge(ratios).verdict]++
  }
  return { passed: counts.passed / RUNS, worse: counts.worse / RUNS, undecided: counts.undecided / RUNS }
}

test.each([
  { loss: 'a third more cost', cost: 1.33, noise: 0.05 },
  { loss: 'a third more cost', cost: 1.33, noise: 0.12 },
  { loss: 'a third less rate', cost: 1 / 0.67, noise: 0.2 },
])('$loss is found when turns vary by $noise', ({ cost, noise }) => {
  const { worse, passed } = verdictsAt(cost, noise)
  expect(worse).toBeGreaterThan(0.95)
  expect(passed).toBeLessThan(0.02)
})

test.each([0.05, 0.12, 0.2])('an unchanged cost passes when turns vary by %d', (noise) => {
  const { worse, passed } = verdictsAt(1, noise)
  expect(worse).toBeLessThan(0.005)
  expect(passed).toBeGreaterThan(0.95)
})

test.each([
  ['every round costs a third more', [1.3, 1.33, 1.36], 'worse'],
  ['one round of the old build stalled', [1.3, 1.4, 0.2, 1.35, 1.3, 1.4, 1.33], 'worse'],
  ['one round of the new build stalled', [1, 1.05, 6, 0.95, 1, 1.02, 0.97], 'passed'],
  ['the loss is certain but small', [1.1, 1.1, 1.1], 'passed'],
  ['the cost has fallen', [0.5, 0.6, 0.4], 'passed'],
  ['the noise could hide a loss', [0.5, 2, 0.6, 1.7, 1, 1], 'undecided'],
  ['too few rounds show the noise', [2, 2], 'undecided'],
  ['the rounds measured nothing', [Number.NaN, 0, Infinity], 'undecided'],
])('when %s, the ratios %j are %s', (_, ratios, verdict) => {
  expect(judge(ratios).verdict).toBe(verdict)
})

test('a loss gets twice the rounds of a pass', () => {
  const roundsAt = (ratio: number): number | undefined =>
    [4, 6, 8, 10, 12].find((count) => !needsMoreRounds(Array<number>(count).fill(ratio), ROUNDS_MIN))
  expect([roundsAt(1), roundsAt(2)]).toEqual([6, 12])
})
