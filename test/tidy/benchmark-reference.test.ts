/** The manual's main tables and charts of benchmarks come from stored results. `pnpm docs:generate` rewrites them. */
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { chartOf } from '../bench/results/chart.ts'
import { NODE_CLIENTS, REPLICATED, SINGLE_BROKER } from '../bench/results/comparisons.ts'
import { sectionOf } from '../bench/results/section.ts'
import { predictedRate, shardSections } from '../bench/results/shard-sections.ts'
import { readShards, savePart } from '../bench/results/stored-shards.ts'
import { readResults, saveResults } from '../bench/results/stored-results.ts'
import { Samples } from '../bench/samples.ts'
import { root } from './sources.ts'

const COMPARISONS = [REPLICATED, SINGLE_BROKER, NODE_CLIENTS]

const PAGES = Object.entries(shardSections(readShards()))

it.each(PAGES)('the tables of %s show the stored results', async (name, ofShards) => {
  const sections = Object.entries(ofShards)
  if (name === 'docs/reference/benchmarks.md')
    for (const each of COMPARISONS) sections.push([each.program, sectionOf(each, readResults(each))])
  const path = join(root, name)
  let page = readFileSync(path, 'utf8')
  for (const [marker, text] of sections) {
    const section = new RegExp(`(?<=<!-- docs:generate ${marker} -->).*?(?=<!-- end -->)`, 's')
    expect(page).toMatch(section)
    expect(text).not.toMatch(/NaN|undefined/)
    page = page.replace(section, () => `\n\n${text}\n\n`)
  }
  await expect(page).toMatchFileSnapshot(path)
})

it('saving a part of the shards benchmark keeps the other parts, and omits older commits', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-results-'))
  const file = join(directory.path, 'shards.json')
  const samples = new Samples()
  for (const cost of [9, 1.23456, 1]) samples.add('write, java, shards=1', { 's/GB': cost })
  samples.add('write, java, shards=1@abc', { 's/GB': 2 })
  savePart('idle', 'first', new Samples(), file)
  savePart('speed', 'second', samples, file)
  const { idle, speed } = readShards(file)
  expect(idle.command).toBe('first')
  expect(speed.rows).toEqual({ 'write, java, shards=1': { 's/GB': 1.23 } })
})

it.each([
  { limit: 'the busiest shard', other: 0.1, all: 5, rates: [1000, 31_000 / 7] },
  { limit: 'a thread that is no shard', other: 0.5, all: 5, rates: [1000, 2000] },
  { limit: 'all cores', other: 0.1, all: 16, rates: [500, 2000] },
])('the sizing model is limited by $limit', ({ other, all, rates }) => {
  const medians = { 'busiest thread s/GB': 1, 'busiest non-shard s/GB': other, 's/GB': all }
  expect([8, 32].map((cores) => predictedRate(medians, cores))).toEqual(
    rates.map((rate) => expect.closeTo(rate)),
  )
})

it.each(COMPARISONS)('the chart of $program shows the stored results', async (comparison) => {
  const chart = chartOf(comparison, readResults(comparison))
  expect(chart).not.toContain('NaN')
  await expect(chart).toMatchFileSnapshot(join(root, `docs/pictures/${comparison.program}.svg`))
})

it.each(COMPARISONS)('$program saves medians and ratios, and nothing of an incomplete run', (comparison) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-results-'))
  const samples = new Samples()
  for (const key of Object.keys(readResults(comparison).cells)) {
    expect(() => saveResults(comparison, samples, directory.path)).toThrow('the run has no')
    for (const rate of key.includes('millrace') ? [100, 400, 200] : [100])
      samples.add(key, { 'MB/s': rate, 'records/s': rate * 1e4, [comparison.cpuColumn]: 600 / rate })
  }
  expect(readdirSync(directory.path)).toEqual([])
  saveResults(comparison, samples, directory.path)
  const section = sectionOf(comparison, readResults(comparison, directory.path))
  expect(section).toContain('| 100 MB/s, 6 s/GB |')
  expect(section).toContain('| 200 MB/s, 3 s/GB (2.00×, 0.50×) |')
  expect(section.includes('| 2 M/s, 3 s/GB (2.00×, 0.50×) |')).toBe(section.includes('100 B'))
  expect(section).toContain('up to 4.0×')
})
