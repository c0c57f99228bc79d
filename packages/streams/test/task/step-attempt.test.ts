import { stream, topic, json } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import {
  at,
  failingAt,
  LATE_TOPIC,
  listing,
  prices,
  source,
  time,
  withPipeline,
  withoutHash,
} from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const FUTURE_MS = 4e12
const priced = source().joinTable('priced', prices, { time, graceMs: 0, combine: (value) => -Number(value) })
const billing = priced.aggregate('w', listing()).to(results)

/** The input has a record for each of the reasons `no-row` and `future`, and two late ones. */
const withUncountable = (test) =>
  withPipeline(async (rig) => {
    await rig.put(at(0, 1000), prices)
    await rig.put([['b', 1], ...at(20, 2, 3, FUTURE_MS)])
    await test(rig)
  })
const byTime = (records) => records.toSorted((one, other) => one.time - other.time)

it('keeps each record that it cannot count, and warns once for each step and reason', () =>
  withUncountable(async ({ admin, start, values, late, warnings }) => {
    const run = start(billing)
    expect(byTime(await late(4))).toEqual([
      { key: 'b', value: '1', time: 1, id: 'orders/0/0', step: 'priced', reason: 'no-row' },
      { key: 'a', value: '-2', time: 2, id: 'orders/0/2', step: 'w', reason: 'late' },
      { key: 'a', value: '-3', time: 3, id: 'orders/0/3', step: 'w', reason: 'late' },
      { key: 'a', value: String(FUTURE_MS), time: FUTURE_MS, id: 'orders/0/4', step: '', reason: 'future' },
    ])
    expect(await values()).toEqual([])
    expect(run.status().keyedState.late).toBe(4)
    expect(warnings.toSorted()).toEqual([
      expect.stringContaining('offset 0 of orders-0 has no row in the step priced'),
      expect.stringMatching(/offset 2 of orders-0 is late in the step w.*1970.*_late keeps all/),
      expect.stringContaining('offset 4 of orders-0 is too far ahead of the clock, with'),
    ])
    const [{ configs }] = await admin.describeConfigs([{ type: 'topic', name: LATE_TOPIC }])
    expect(Object.fromEntries(configs.map(({ name, value }) => [name, value]))).toMatchObject({
      'cleanup.policy': 'delete',
      'retention.ms': '-1',
    })
  }))

it('calls onLate instead, and writes its output once', () =>
  withUncountable(async ({ sim, admin, start, values, warnings }) => {
    const onLate = async (record, output, { id, number }) => {
      await sim.sleep(1)
      output.send(results, { key: record.key, value: { ...record, id: withoutHash(id), header: undefined } })
      if (number === 1) throw new Error('try again')
    }
    const run = start(billing, { onLate, retry: { backoffMs: 1 } })
    expect(byTime(await values(4))).toMatchObject([
      { value: 1, step: 'priced', reason: 'no-row', id: 'priced@orders/0/0' },
      { value: -2, step: 'w', reason: 'late', id: 'w@orders/0/2' },
      { value: -3 },
      { step: '', reason: 'future', id: 'orders/0/4' },
    ])
    expect(run.status().keyedState.late).toBe(4)
    expect(warnings.filter((text) => !text.includes('try again'))).toEqual([])
    expect((await admin.listTopics()).map(({ name }) => name)).not.toContain(LATE_TOPIC)
  }))

it('with onFailure, a record from the future fails, and onLate gets a failed buffered record', () =>
  withUncountable(async ({ start, values, failures }) => {
    const onLate = ({ key, value, reason }, output) =>
      output.send(results, { key, value: `${value} ${reason}` })
    start(priced.map(failingAt(2)).to(results), { onLate, onFailure: 'dead-letter' })
    expect(await values(3)).toEqual(['1 no-row', '2 failed', -3])
    expect(await failures()).toMatchObject([{ origin: { offset: 4 } }])
  }))

it('another pipeline reads late records with their headers and event time', () =>
  withPipeline(async ({ producer, consumer, put, start, late, values }) => {
    await put(at(20))
    await producer.send(events, { key: 'a', value: 2, headers: { trace: 'x' } })
    consumer().aggregate(events, { ...listing(), time, to: prices })
    await late(1)
    const audit = stream(topic(LATE_TOPIC, { value: json() })).map((record) => [
      record.time,
      record.header('trace'),
    ])
    start(audit.to('results'), {}, consumer({ group: 'audit' }))
    expect(await values(1)).toEqual([[2, 'x']])
  }))

sampledTests(1, ['skip', 'dead-letter'])(
  'a rejected record moves no watermark, also after a restart: %s',
  (onFailure) =>
    withPipeline(async ({ put, drain, values, late }) => {
      const pipeline = source()
        .map(failingAt(5000))
        .keyBy('k', () => 'b')
        .aggregate('w', listing())
        .to(results)
      await put(at(1, 5000, 2, 5000))
      await drain(pipeline, { onFailure, retry: { attempts: 2, backoffMs: 1000 } })
      await put(at(3, 10))
      await drain(pipeline)
      expect(await late()).toEqual([])
      expect(await values()).toMatchObject([{ value: [1, 2, 3] }])
    }),
)
