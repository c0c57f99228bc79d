import { seededRng } from '@millrace/base'
import { formatCommitMetadata, parseCommitMetadata } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { CrashGuard } from '../../src/run/crash-guard.ts'

const END = 40
const AHEAD_MAX = 10

const guardOf = (fields, offset) => new CrashGuard(parseCommitMetadata(`;${fields}`), offset)
const fieldsAt = (guard, offset) => formatCommitMetadata(guard.metadataAt(offset)).slice(1)

/** The owners of one partition, one after another. Only the commit outlives an owner. */
class Partition {
  offset = 0
  note = ''
  crashes = 0
  blamed = []
  handled = new Set()

  /** @param fateOf what happens during a message's attempt: `returns`, `dies`, or `outlasts` the handover's drainMs */
  own(fateOf, commitsAfter) {
    const guard = guardOf(this.note, this.offset)
    const commit = (offset) => Object.assign(this, { offset, note: fieldsAt(guard, offset) })
    const handOver = (offset) => {
      guard.onCleanHandover()
      commit(offset)
    }
    const suspectEndOffset = Math.min(END, this.offset + AHEAD_MAX)
    guard.onStart({ offset: this.offset, suspectEndOffset, hasSurvived: false })
    commit(this.offset)
    for (let offset = this.offset; offset < END; offset++) {
      if (guard.isFatal(offset)) {
        guard.onFatal(offset)
        this.blamed.push(offset)
        commit(offset + 1)
        continue
      }
      const isAlone = guard.mustRunAlone(offset)
      if (isAlone) guard.onIsolatedAttemptStart(offset)
      if (isAlone) commit(offset)
      const fate = fateOf(offset)
      if (fate === 'dies') return void this.crashes++
      if (fate === 'outlasts') return handOver(offset)
      this.handled.add(offset)
      if (isAlone) guard.onIsolatedAttemptEnd()
      if (isAlone) commit(offset)
      if (!commitsAfter()) continue
      guard.onSurvived(offset + 1)
      commit(offset + 1)
    }
    handOver(END)
  }
}

describe('the crash guard', () => {
  it('finds each message that kills the process and blames no other, whenever commits and handovers come', () => {
    for (let seed = 1; seed <= 500; seed++) {
      const rng = seededRng(seed)
      const killers = new Set(Array.from({ length: rng.below(4) }, () => rng.below(END)))
      const commitOneIn = 1 + rng.below(20)
      const partition = new Partition()
      const fateOf = (offset) => (rng.below(8) === 0 ? 'outlasts' : killers.has(offset) ? 'dies' : 'returns')
      for (let owners = 0; owners < 300 && partition.offset < END; owners++)
        partition.own(fateOf, () => rng.below(commitOneIn) === 0)
      const { offset, note, blamed, handled } = partition
      expect({ seed, offset, note, blamed: new Set(blamed), handled: handled.size }).toEqual({
        seed,
        offset: END,
        note: '',
        blamed: killers,
        handled: END - killers.size,
      })
    }
  })

  it('needs four crashes for a message at the committed offset', () => {
    const partition = new Partition()
    while (partition.offset < END)
      partition.own(
        (offset) => (offset === 0 ? 'dies' : 'returns'),
        () => false,
      )
    expect(partition).toMatchObject({ crashes: 4, blamed: [0] })
  })

  it('does not count a handover in the middle of an attempt as a crash', () => {
    const guard = guardOf('alone:20 crashes:1', 7)
    guard.onStart({ offset: 7, suspectEndOffset: 17, hasSurvived: false })
    guard.onIsolatedAttemptStart(7)
    expect(fieldsAt(guard, 7)).toBe('alone:20 crashes:2')
    guard.onCleanHandover()
    expect(fieldsAt(guard, 7)).toBe('alone:20 crashes:1')
  })

  it('keeps the count of a fatal message through a crash, and forgets it when the run stops there', () => {
    const guard = guardOf('alone:20 crashes:2', 7)
    guard.onStart({ offset: 7, suspectEndOffset: 17, hasSurvived: false })
    guard.onFatal(7)
    expect(fieldsAt(guard, 7)).toBe('alone:20 crashes:2')
    guard.onCleanHandover()
    expect(fieldsAt(guard, 7)).toBe('alone:20 crashes:0')
  })

  it('counts the crashes of a later message, while the one at the committed offset keeps failing', () => {
    let note = 'alone:20 crashes:0'
    const own = () => {
      const guard = guardOf(note, 7)
      guard.onStart({ offset: 7, suspectEndOffset: 17, hasSurvived: false })
      guard.onIsolatedAttemptStart(7)
      guard.onIsolatedAttemptEnd()
      return guard
    }
    for (const expected of ['alone:20 crashes:0;suspects:9x1', 'alone:20 crashes:0;suspects:9x2']) {
      const guard = own()
      guard.onIsolatedAttemptStart(9)
      note = fieldsAt(guard, 7)
      expect(note).toBe(expected)
    }
    const guard = own()
    expect([7, 8, 9].map((offset) => guard.isFatal(offset))).toEqual([false, false, true])
    expect(fieldsAt(guard, 9)).toBe('alone:20 crashes:2')
    guard.endSearch()
    expect([8, 9].map((offset) => guard.mustRunAlone(offset))).toEqual([false, true])
    expect([fieldsAt(guard, 9), fieldsAt(guard, 10)]).toEqual(['suspects:9x2', ''])
  })

  it('counts crashes behind the end of a search, while a message before that end is unfinished', () => {
    const guard = guardOf('alone:20 crashes:0', 7)
    guard.onStart({ offset: 7, suspectEndOffset: 17, hasSurvived: false })
    guard.onStart({ offset: 20, suspectEndOffset: 30, hasSurvived: false })
    expect(fieldsAt(guard, 7)).toBe('tries:1')
  })

  it('keeps the note short, and the running message in it', () => {
    const guard = guardOf('alone:200 crashes:0', 7)
    for (let offset = 100; offset >= 8; offset--) guard.onIsolatedAttemptStart(offset)
    expect(fieldsAt(guard, 7)).toMatch(/;suspects:(\d+x1,){15}8x1$/)
  })

  it.each(['', 'checkpoint', 'tries:', 'tries:-1', 'tries:2 ', 'alone:9', '{"tries":2}'])(
    'takes the foreign metadata %j for no note',
    (note) => {
      const guard = guardOf(note, 3)
      guard.onStart({ offset: 3, suspectEndOffset: 13, hasSurvived: false })
      expect(fieldsAt(guard, 3)).toBe('tries:1')
    },
  )
})
