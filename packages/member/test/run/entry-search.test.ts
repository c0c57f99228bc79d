import { formatCommitMetadata, parseCommitMetadata } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { CrashGuard } from '../../src/run/crash-guard.ts'

const id = CrashGuard.entryIdOf(-1)
const guardOf = (fields) => new CrashGuard(parseCommitMetadata(`;${fields}`), 0)
const fieldsOf = (guard) => formatCommitMetadata(guard.metadataAt(0)).slice(1)

function start(guard, store, hasSurvived = false) {
  guard.onFirstEntry(store, hasSurvived)
  guard.entries.onCommitted(store, 0)
  return guard
}

it('searches a store from the third start on, although another store advances', () => {
  let fields = ''
  const searches = [1, 2, 3, 4].map(() => {
    const guard = start(start(guardOf(fields), 1), 2)
    guard.entries.onFinished(1)
    guard.entries.onSurvived(60_000, 50, 30_000)
    fields = fieldsOf(guard)
    return [1, 2].filter((store) => guard.entries.isSearchingIn(store))
  })
  expect([searches, fields]).toEqual([[[], [], [2], [2]], 'entry-tries:2x3'])
})

it('ends a search only after progress and a long time', () => {
  const { entries } = start(guardOf('entry-tries:1x3'), 1)
  entries.onFinished(1)
  entries.onSurvived(29_999, 50, 30_000)
  expect(entries.isSearching).toBe(true)
  entries.onSurvived(30_000, 50, 30_000)
  expect([entries.isSearching, entries.counts]).toEqual([false, undefined])
})

it('counts neither a handover nor a lost partition as a crash', () => {
  const fields = `suspects:5x1,${id}x1;entry-tries:1x3,2x2`
  const released = start(guardOf(fields), 1)
  released.onCleanHandover()
  expect(fieldsOf(released)).toBe('suspects:5x1;entry-tries:2x2')
  expect(fieldsOf(start(guardOf(fields), 1, true))).toBe('entry-tries:1x1')
})

it('counts a crash against a timer that fires before a message, instead of the message', () => {
  const guard = guardOf('suspects:5x1')
  guard.onIsolatedAttemptStart(5)
  guard.moveBlame(id)
  expect(fieldsOf(guard)).toBe(`suspects:5x1,${id}x1`)
  guard.moveBlame(5)
  expect(fieldsOf(guard)).toBe('suspects:5x2')
  guard.moveBlame(id)
  guard.onIsolatedAttemptEnd()
  guard.moveBlame(id)
  expect(fieldsOf(guard)).toBe('')
})
