import { checkOptions } from '@millrace/client'
import { parseTimeHeader } from '@millrace/handlers'
import { topicHash } from '@millrace/protocol'
import { STATE_OPTIONS } from '../../src/state-options.ts'
import { expect, it } from 'vitest'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { OutputTime, StageOutput } from '../../src/time/stage-output.ts'
import { resolveTimeSettings } from '../../src/time/time-settings.ts'

const stageOf = (options = {}) =>
  new StageOutput('cleaner', resolveTimeSettings(options), ['orders'], ['declared'])
const stamp = (stage, record, timeMs = 50) =>
  new OutputTime(stage, 30, timeMs, 60).stamp({ topic: 'clean', record, bytes: 1 }).record

it.each([
  [20, undefined, { groupWatermarkMs: 20, timeMs: 50 }],
  [40, 7, { groupWatermarkMs: 30, timeMs: 7 }],
])(
  'appends the header, with a committed watermark of %i and the timestamp %s',
  (groupWatermarkMs, timestamp, expected) => {
    const stage = Object.assign(stageOf(), { groupWatermarkMs })
    const record = stamp(stage, {
      key: 'k',
      value: 'v',
      partition: 2,
      timestamp,
      headers: [{ key: 'mine', value: 'x' }],
    })
    expect(record).toMatchObject({
      key: 'k',
      value: 'v',
      partition: 2,
      timestamp,
      headers: [{ key: 'mine' }, { key: 'millrace.time' }],
    })
    expect(parseTimeHeader(record.headers[1].value)).toEqual({
      ...expected,
      writerTimeMs: 50,
      watermarkMs: 60,
      topicHash: topicHash('clean'),
      group: 'cleaner',
    })
    expect(stage.outputs).toEqual(['declared', 'clean'].map(topicHash))
  },
)

it('can put event time into the timestamp, unless it is negative or the handler has set one', () => {
  const stage = stageOf({ timestamps: 'event-time' })
  const stamped = [stamp(stage, {}, 0), stamp(stage, {}, -5), stamp(stage, { timestamp: 7 })]
  expect(stamped.map(({ timestamp }) => timestamp)).toEqual([0, undefined, 7])
})

it('adds nothing without timeHeader, or without an event time', () => {
  const stage = stageOf({ timeHeader: false })
  expect([stamp(stage, {}).headers, stage.outputs, stamp(stageOf(), {}, -Infinity)]).toEqual([
    undefined,
    [],
    {},
  ])
})

it('lists 32 outputs, and then stands for any topic', () => {
  const stage = stageOf()
  for (const index of range(31)) stage.hashOf(`t${index}`)
  expect([stage.outputs.length, stage.outputs.at(-1)]).toEqual([32, topicHash('t30')])
  for (const index of range(9, 31)) stage.hashOf(`t${index}`)
  expect(stage.outputs.slice(31)).toEqual([topicHash('t30'), '*'])
})

it.each([
  { idleMs: -1 },
  { futureMaxMs: 0.5 },
  { timestamps: 'now' },
  { timeHeader: 'no' },
  { time: 'at' },
  { outputs: [1] },
])('rejects %j', (options) => {
  expect(() => checkOptions('transform', STATE_OPTIONS, options)).toThrow(Object.keys(options)[0])
})
