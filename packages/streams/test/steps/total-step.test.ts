import { json, store, string } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { at, describeRecord, failingAt, listing, source, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const summing = { initial: () => 0, add: (sum, { value }) => sum + value }
const pushing = { initial: () => [], add: (list, { value }) => (list.push(value), list) }

it("emits a key's total for each record, with a time that never falls, also after a restart", () =>
  withPipeline(async ({ put, drain, values }) => {
    const totals = source().aggregate('sum', summing).map(describeRecord).to(results)
    await put([...at(5000), ['b', 7], ...at(1)])
    await drain(totals)
    await put(at(2, 6000))
    await drain(totals)
    expect((await values(5)).map(([total, time]) => [total, time])).toEqual([
      [5000, 5000],
      [7, 7],
      [5001, 5000],
      [5003, 5000],
      [11_003, 6000],
    ])
  }))

it('adds records by time with the order event-time', () =>
  withPipeline(async ({ put, start, advance, values }) => {
    await put(at(30, 10, 20))
    await advance()
    start(
      source()
        .aggregate('list', { ...pushing, order: 'event-time', graceMs: 50 })
        .to(results),
    )
    expect(await values(3)).toEqual([[10], [10, 20], [10, 20, 30]])
  }))

it('leaves the total unchanged if a later step fails', () =>
  withPipeline(async ({ put, start, values }) => {
    await put(at(1, 2, 3))
    start(source().aggregate('list', pushing).map(failingAt(2)).to(results), { onFailure: 'skip' })
    expect(await values(2)).toEqual([[1], [1, 3]])
  }))

it('finds a total by the name of its step', () =>
  withPipeline(async ({ put, start, values }) => {
    await put(at(1, 2))
    const joining = { initial: () => '', add: (text, { value }) => `${text}${value},`, serde: string() }
    const run = start(source().aggregate('text', joining).to(results))
    await values(2)
    expect(await run.query('text', 'a')).toEqual({ isLocal: true, value: '1,2,' })
    expect(await run.query('text', 'b')).toEqual({ isLocal: true, value: undefined })
    await expect(run.query('other', 'a')).rejects.toThrow('other is neither')
    await expect(run.queryWindows('a')).rejects.toThrow('query(name, key)')
  }))

it('aggregates the differences that a process makes of totals', () =>
  withPipeline(async ({ put, start, advance, values }) => {
    const last = store('last', json())
    const onRecord = ({ value }, { state, emit }) => {
      emit(value - (state.get(last) ?? 0))
      state.set(last, value)
    }
    await put(at(1, 3, 2))
    await advance()
    const differences = source()
      .aggregate('sum', summing)
      .process('difference', { stores: [last], onRecord })
    start(differences.aggregate('all', listing()).to(results))
    expect(await values(1)).toEqual([{ start: 0, end: 10, value: [1, 3, 2] }])
  }))
