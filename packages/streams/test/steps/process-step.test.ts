import { expect, it } from 'vitest'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

it('fires timers in order with records that have arrived out of order', () =>
  withPipeline(async ({ put, start, advance, values }) => {
    await put(at(11, 9, 10, 0))
    await advance()
    const steps = source().process('p', {
      onRecord({ value }, { timers, emit }) {
        if (value === 0) timers.set('due', { clockTime: Date.now() + 100 })
        if (value === 0) timers.set('due', { eventTime: new Date(10) })
        emit('record')
      },
      onTimer: ({ name }, { emit }) => emit(name),
    })
    start(steps.map((record) => `${record.value} ${record.time}`).to(results))
    expect(await values(5)).toEqual(['record 0', 'record 9', 'due 10', 'record 10', 'record 11'])
  }))

it('rejects invalid timers, and emit after the handler has ended', () =>
  withPipeline(async ({ put, start, finished, failures }) => {
    const calls = [
      [1, { eventTime: 1 }],
      ['t'],
      ['t', { eventTime: NaN }],
      ['t', { clockTime: 'soon' }],
      ['t', { eventTime: 1, clockTime: 1 }],
    ]
    let kept
    const onRecord = async ({ value }, context) => (kept = context).timers.set(...calls[value])
    await put(at(...range(calls.length)))
    await finished(
      start(source().process('p', { order: 'arrival', onRecord, onTimer() {} }), {
        onFailure: 'dead-letter',
      }),
    )
    expect(await failures()).toMatchObject(
      calls.map(() => ({ message: expect.stringContaining('a timer takes a name and one valid time') })),
    )
    expect(() => kept.emit(1)).toThrow(expect.objectContaining({ code: 'STATE_ENDED' }))
  }))

it("a message waits for its key's due timer, and neither is mistaken for the other", () =>
  withPipeline(async ({ sim, put, consumer, finished, failures }) => {
    const calls = []
    await put(at(1, 5))
    const handler = ({ value }, _output, { timers, origin }) => {
      calls.push(origin.offset)
      if (value === 5) throw new Error('no tariff')
      timers.set('t', { eventTime: 3 })
    }
    const onTimer = (_timer, _output, { origin }) => sim.sleep(10).then(() => calls.push(origin.offset))
    await finished(
      consumer().transform(events, handler, {
        time,
        onTimer,
        onFailure: 'dead-letter',
        retry: { attempts: 1 },
      }),
    )
    expect(calls).toEqual([0, -1, 1])
    expect(await failures()).toMatchObject([{ origin: { offset: 1 } }])
  }))

it('emits a value as it is at the call', () =>
  withPipeline(async ({ put, start, values }) => {
    const onRecord = (_record, { emit }) => {
      for (const line = { number: 1 }; line.number < 3; line.number++) emit(line)
    }
    await put(at(1))
    start(source().process('p', { onRecord, order: 'arrival' }).to(results))
    expect(await values(2)).toEqual([{ number: 1 }, { number: 2 }])
  }))
