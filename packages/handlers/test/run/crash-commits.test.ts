/** The notes that a run commits to find a message that kills the process, as the next owner would read them. */
import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { range, values, watched } from '../../../reader/test/watched-rig.ts'

const PARALLEL = { concurrency: 2, order: 'none' }

/** The group's offsets are 0, with the notes that dead owners have left. */
function inherit({ group, cluster }, notes) {
  group.intercept('OffsetFetch', ({ groups: [{ topics }] }) => {
    const partitions = notes.map((note, partitionIndex) => ({
      partitionIndex,
      committedOffset: 0,
      committedLeaderEpoch: -1,
      metadata: `topic:fake:${cluster.topics.get('flights').topicId};${note}`,
      errorCode: 0,
    }))
    return { groups: [{ groupId: 'billing', errorCode: 0, topics: [{ ...topics[0], partitions }] }] }
  })
}

/** What was committed for a partition, without repeats. */
const commits = ({ cluster }, partition = 0) =>
  cluster
    .requests('OffsetCommit')
    .flatMap(({ topics }) =>
      topics[0].partitions.filter(({ partitionIndex }) => partitionIndex === partition),
    )
    .map(({ committedOffset, committedMetadata }) =>
      `${committedOffset} ${committedMetadata.split(';')[1] ?? ''}`.trim(),
    )
    .filter((text, index, all) => text !== all[index - 1])

function refuseCommits({ group }, code) {
  const partitions = [{ partitionIndex: 0, errorCode: ErrorCode[code] }]
  group.intercept('OffsetCommit', ({ topics }) =>
    code === null ? undefined : { topics: topics.map((topic) => ({ ...topic, partitions })) },
  )
}

it('a first owner notes its try before any attempt, and withdraws the note with its first periodic commit', () =>
  watched(async (rig) => {
    rig.put(values(3))
    const known = []
    rig.consumer({ commitIntervalMs: 1000 }).run('flights', () => rig.sleep(300, known.push(commits(rig))))
    await rig.advance(1100)
    expect([known[0], commits(rig)]).toEqual([['0 tries:1'], ['0 tries:1', '3']])
  }))

it('a partition without a crash is committed only at the interval, and a stuck suspect keeps its note', () =>
  watched(
    async (rig) => {
      for (const partition of [0, 1]) rig.put(values(9), { partition })
      inherit(rig, ['', 'tries:1'])
      const handler = ({ partition }) => rig.sleep(partition === 0 ? 100 : 3000)
      rig.consumer({ commitIntervalMs: 1000 }).run('flights', handler, { concurrency: 2 })
      await rig.advance(950)
      expect(commits(rig)).toEqual(['0 tries:1'])
      await rig.advance(200)
      expect([commits(rig).at(-1), commits(rig, 1).at(-1)]).toEqual(['9', '0 tries:2'])
    },
    { partitions: 2 },
  ))

it.each([
  [1000, ['0 tries:2', '1 tries:2', '2 tries:2', '2']],
  [350, ['0 tries:2', '1 tries:2', '2']],
])('after a crash, the next owner commits eagerly for a while: closed after %i ms', (durationMs, expected) =>
  watched(async (rig) => {
    rig.put(values(20))
    inherit(rig, ['tries:1'])
    const run = rig.consumer({ commitIntervalMs: 1000 }).run('flights', () => rig.sleep(180))
    await rig.advance(durationMs)
    await rig.until(run.close())
    expect(commits(rig).slice(0, 4)).toEqual(expected)
  }),
)

it('the third owner runs the suspects alone, each between two notes, and then starts a new count', () =>
  watched(async (rig) => {
    rig.put(values(6))
    inherit(rig, ['tries:2'])
    const seen = []
    const handler = () => rig.sleep(100, seen.push([commits(rig).at(-1), run.status().isSearching]))
    const run = rig.consumer().run('flights', handler, { ...PARALLEL, aheadMax: 2 })
    await rig.advance(1000)
    expect(seen.slice(0, 3)).toEqual([
      ['0 alone:2 crashes:1', true],
      ['1 alone:2 crashes:1', true],
      ['2 tries:1', false],
    ])
    expect(commits(rig)).toContain('0 alone:2 crashes:0')
    expect(run.status().handled).toBe(6)
    rig.expectWarnings('keep dying after offset 0 of flights-0')
  }))

it('a fatal message ends the search in all partitions once it is put aside', () =>
  watched(
    async (rig) => {
      for (const partition of [0, 1]) rig.put(values(10), { partition })
      inherit(rig, ['alone:10 crashes:2', 'alone:10 crashes:0'])
      const run = rig.consumer().run('flights', () => rig.sleep(100), { ...PARALLEL, onFailure: 'skip' })
      await rig.advance(550)
      expect(run.status()).toMatchObject({ skipped: 1, isSearching: false, running: 2 })
      rig.expectWarnings('keep dying', 'keep dying', 'offset 0 of flights-0 is skipped')
    },
    { partitions: 2 },
  ))

it.each([
  ['30 seconds', 2000, 29_000, 33_000],
  ['twice as many messages as may run at once', 12_000, 47_000, 50_000],
])('a search without a result lasts at least %s', (_, eachMs, duringMs, afterMs) =>
  watched(async (rig) => {
    rig.put(values(30))
    inherit(rig, ['tries:2'])
    const quiet = { maxWaitMs: 20_000, heartbeatIntervalMs: 10_000, commitIntervalMs: 60_000 }
    const run = rig.consumer(quiet).run('flights', () => rig.sleep(eachMs), PARALLEL)
    await rig.advance(duringMs)
    expect(run.status()).toMatchObject({ isSearching: true, running: 1 })
    await rig.advance(afterMs - duringMs)
    expect(run.status()).toMatchObject({ isSearching: false, running: 2 })
    rig.expectWarnings('keep dying')
  }),
)

it('no handler runs while the note cannot be stored', () =>
  watched(async (rig) => {
    rig.put(values(2))
    refuseCommits(rig, 'COORDINATOR_LOAD_IN_PROGRESS')
    const handled = []
    rig.consumer({ apiTimeoutMs: 500 }).run('flights', ({ offset }) => handled.push(offset))
    await rig.advance(600)
    expect(handled).toEqual([])
    refuseCommits(rig, null)
    await rig.advance(1500)
    expect(handled).toEqual(range(2))
    rig.warnings.length = 0
  }))

it('a run stops before its first attempt if the group refuses the note for good', () =>
  watched(async (rig) => {
    rig.put(values(2))
    refuseCommits(rig, 'OFFSET_METADATA_TOO_LARGE')
    const run = rig.consumer().run('flights', () => {})
    await expect(rig.until(run.done)).rejects.toMatchObject({ code: 'OFFSET_METADATA_TOO_LARGE' })
    expect(run.status().handled).toBe(0)
    rig.warnings.length = 0
  }))

it('a member that loses its partition and gets it back does not count that as a crash', () =>
  watched(async (rig) => {
    rig.put(values(1))
    const handler = (_, { signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve))
    const run = rig.consumer({ sessionTimeoutMs: 3000 }).run('flights', handler, { drainMs: 0 })
    await rig.advance(100)
    const answers = [{ errorCode: ErrorCode.ILLEGAL_GENERATION }]
    rig.group.intercept('Heartbeat', () => answers.pop())
    await rig.advance(5000)
    expect([answers, run.status().running, commits(rig)]).toEqual([[], 1, ['0 tries:1']])
    await rig.until(run.close())
    rig.warnings.length = 0
  }))
