/** The limits of calls about dead letters, their checks of arguments, and what they make of odd records and notes. */
import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { failureHeaders } from '../../src/failures/failure-headers.ts'
import { watched } from '../../../reader/test/watched-rig.ts'
import { FAILURE } from './letter-rig.ts'

const DLQ = { topic: 'dlq.billing' }
const NOTES = { topic: 'retry.billing.redriven' }
const letter = (failure, more) => ({
  value: 'x',
  headers: failureHeaders({ ...FAILURE, ...failure }),
  ...more,
})

function withLetters(test) {
  return watched((rig) => {
    const { topicId } = rig.cluster.createTopic(DLQ.topic)
    rig.put(
      [1, 2, 3].map((timestamp) => letter({ timestamp })),
      DLQ,
    )
    const note = (more) =>
      JSON.stringify({
        ...DLQ,
        topicId,
        partition: 0,
        ranges: [[0, 1]],
        last: { offset: 0, timestamp: 0 },
        ...more,
      })
    const putNotes = (...notes) => {
      rig.cluster.createTopic(NOTES.topic)
      rig.put(notes, NOTES)
    }
    const letters = rig.consumer().deadLetters()
    const list = async (options) =>
      (await rig.until(Array.fromAsync(letters.list(options)))).map(({ offset }) => offset)
    return test({ ...rig, letters, list, note, putNotes })
  })
}

it('a selection that cannot work is refused before anything is read', () =>
  withLetters(async ({ letters, list, cluster, until }) => {
    const selections = [
      [{ filter: 'TypeError' }, 'filter must be a function'],
      [{ until: 5 }, 'until must be a list'],
      [{ until: [{ partition: 0 }] }, 'each of until must be'],
      [{ at: { partition: -1, offset: 0 } }, 'at must be'],
      [{ at: { partition: 0, offset: 0.5 } }, 'at must be'],
    ]
    for (const [options, message] of selections) {
      await expect(list(options)).rejects.toThrow(message)
      await expect(until(letters.plan(options))).rejects.toThrow(message)
    }
    await expect(list({ after: null })).rejects.toThrow('after must be')
    await expect(until(letters.get())).rejects.toThrow('the place of a dead letter must be')
    for (const allowSources of ['orders', [5]])
      await expect(until(letters.plan({ allowSources }))).rejects.toThrow('allowSources must be a')
    await expect(until(letters.plan({ allowSources: ['or*'] }))).rejects.toThrow('Name each topic in full')
    expect(cluster.seen).toEqual([])
    await expect(list({ limit: 1 })).rejects.toThrow('list has no option limit')
    expect(await list({ after: { partition: 0, offset: 0 } })).toEqual([1, 2])
  }))

it('a call ends at its time limit or with its signal, and leaves no listener', () =>
  withLetters(async ({ letters, list, cluster, until, advance }) => {
    const stopping = new AbortController()
    const { signal } = stopping
    await list({ signal, timeoutMs: 60_000 })
    await until(letters.redrive({ signal, timeoutMs: Infinity, at: { partition: 0, offset: 0 } }))
    expect(getEventListeners(signal, 'abort')).toEqual([])
    cluster.intercept('Fetch', () => 'ignore')
    await expect(list({ timeoutMs: 200 })).rejects.toThrow('took more than 200 ms')
    const counting = letters.count({ signal })
    await advance(100)
    stopping.abort(new Error('enough'))
    await expect(until(counting)).rejects.toThrow('enough')
    await expect(until(letters.count({ signal }))).rejects.toThrow('enough')
  }))

it('a list that the close cuts short fails, and does not pass for complete', () =>
  withLetters(async ({ letters, consumers, cluster, until, advance }) => {
    cluster.intercept('Fetch', () => 'ignore')
    const listing = Array.fromAsync(letters.list()).catch(({ code }) => code)
    await advance(100)
    await until(consumers[0].close())
    expect(await until(listing)).toBe('CLOSED')
  }))

it('a marker is no letter, in a count, at its place and after a redrive', () =>
  withLetters(async ({ letters, put, until }) => {
    put(['marker'], { ...DLQ, isControl: true })
    await until(letters.redrive({ at: { partition: 0, offset: 1 } }))
    expect(await until(letters.count())).toEqual({ total: 3, waiting: 2 })
    await expect(until(letters.get({ partition: 0, offset: 3 }))).rejects.toThrow('no record has this offset')
    expect(await until(letters.plan({ includeRedriven: true }))).toMatchObject({ letters: 3, redriven: 1 })
    expect(await until(letters.redrive())).toEqual({ sent: 2 })
    expect(await until(letters.plan())).toMatchObject({ letters: 0, until: [] })
  }))

it('a letter without key and value is sent if it is ours, but not if it only points to its record', () =>
  withLetters(async ({ list, put }) => {
    const foreign = { exception: '' }
    const records = [{ value: null }, { value: null, key: 'k' }, {}].map((more) => letter(foreign, more))
    put([...records, letter({}, { value: null }), letter({ group: '' })], DLQ)
    expect(await list()).toEqual([0, 1, 2, 4, 5, 6])
  }))

it('notes about another topic, or an earlier one of the same name, do not count', () =>
  withLetters(async ({ list, note, putNotes }) => {
    const second = { ranges: [[1, 2]], last: { offset: 9, timestamp: 9 } }
    putNotes(note(), note({ ...second, topic: 'other' }), note({ ...second, topicId: 'old' }))
    expect(await list()).toEqual([1, 2])
  }))

it('a note that is malformed, or about records that the topic does not have, makes the progress unknown', () =>
  withLetters(async ({ list, note, putNotes }) => {
    const changes = [
      { topic: 5 },
      { topicId: null },
      { partition: -1 },
      { last: {} },
      { ranges: 5 },
      ...[5, [-1, 1], [0, '1'], [1, 2 ** 24 + 2]].map((range) => ({ ranges: [range] })),
      { last: { offset: 3, timestamp: 0 } },
      { last: { offset: 2, timestamp: 1 } },
    ]
    for (const bad of ['null', ...changes.map(note)]) {
      putNotes(note(), bad, note())
      await expect(list(), bad).rejects.toMatchObject({ code: 'REDRIVE_PROGRESS_LOST', retriable: false })
    }
  }))

it('an aborted redrive looks at no further letter', () =>
  withLetters(async ({ letters, until }) => {
    const [stopping, seen] = [new AbortController(), []]
    const filter = ({ offset }) => {
      if (seen.push(offset) === 2) stopping.abort(new Error('enough'))
      return true
    }
    await expect(until(letters.redrive({ filter, signal: stopping.signal }))).rejects.toThrow('enough')
    expect(seen).toEqual([0, 1])
  }))
