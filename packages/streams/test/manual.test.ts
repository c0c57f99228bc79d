/** Runs the examples of the manual's pages on pipelines and event time. */
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { json, stream, string, topic } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { events, results, withState } from './state-rig.ts'

const read = (path) => readFileSync(join(import.meta.dirname, '../../..', path), 'utf8')

describe('the worked example of event time', () => {
  const page = read('docs/build/event-time.md')
  const window = compileFunction(`return ${/`(\{ sizeMs.*?\})`/.exec(page)[1]}`)()
  const rows = [...page.matchAll(/^\| ([\d:]+) \| ([\d:]+) \|(.*)\|$/gm)].map(
    ([, time, watermark, output]) => ({
      timeMs: Date.parse(`2020-01-01T${time}Z`),
      watermarkMs: Date.parse(`2020-01-01T${watermark}Z`),
      output: output.trim(),
    }),
  )
  const outputOf = (some) => some.filter(({ output }) => output !== '').map(({ output }) => ['ada', output])
  const counting = stream(events)
    .aggregate('counts', { window, initial: () => 0, add: (count) => count + 1 })
    .map(({ value: { start, value, replaces } }) => {
      const minute = new Date(start).toISOString().slice(11, 16)
      return `window ${minute} has ${value}${replaces ? `, replaces ${replaces[0].value}` : ''}`
    })
    .to(results)
  const onLate = ({ key, reason }, output) => output.send(results, { key, value: reason })

  it("has each row's watermark and output after that row's record", () =>
    withState(
      async ({ put, consumer, written, finished }) => {
        expect(rows).toHaveLength(7)
        const run = consumer().pipeline(counting, { onLate })
        for (const [at, { timeMs, watermarkMs }] of rows.entries()) {
          await put([['ada', 1, timeMs]])
          await finished(run)
          expect(await written()).toEqual(outputOf(rows.slice(0, at + 1)))
          expect(run.status().watermark.time).toBe(watermarkMs)
        }
      },
      { partitions: 1 },
    ))

  it('has the same output in a replay', () =>
    withState(
      async ({ put, consumer, written }) => {
        await put(rows.map(({ timeMs }) => ['ada', 1, timeMs]))
        consumer().pipeline(counting, { onLate })
        expect(await written(outputOf(rows).length)).toEqual(outputOf(rows))
      },
      { partitions: 1 },
    ))
})

it('the example pipeline bills each event once, at the price of its time, in its local month', () =>
  withState(async ({ sim, put, consumer }) => {
    const [code] = /^const usage.*?(?=^await)/ms.exec(read('docs/build/pipelines.md'))
    const imports = { json, stream, string, topic }
    const { usage, prices, billing } = compileFunction(
      `${stripTypeScriptTypes(code)}return { usage, prices, billing }`,
      Object.keys(imports),
    )(...Object.values(imports))
    for (const name of ['usage', 'prices', 'invoices']) await sim.createTopic(name, { partitions: 1 })
    const at = (time) => Date.parse(`2020-01-31T${time}Z`)
    await put(
      [
        ['acme', 1, at('00:00')],
        ['acme', 10, at('12:00')],
      ],
      prices,
    )
    const times = ['11:00', '11:00', '13:00', '23:30']
    await put(
      times.map((time) => ['meter', { id: time, customer: 'acme', units: 2 }, at(time)]),
      usage,
    )
    consumer().pipeline(billing)
    await sim.waitForRecords('invoices', 2, { timeoutMs: 120_000 })
    const invoices = await sim.records(topic('invoices', { value: json() }))
    expect(invoices.map(({ value }) => value)).toMatchObject([
      { end: at('23:00'), value: 22 },
      { start: at('23:00'), value: 20 },
    ])
  }))
