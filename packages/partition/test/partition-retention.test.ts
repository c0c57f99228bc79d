import { describe, expect, it } from 'vitest'
import { PartitionRetention } from '../src/partition-retention.ts'
import { IMAGE, PartitionRig } from './partition-rig.ts'
import { batchOf } from './support/batches.ts'
import { VirtualTime } from './support/virtual-time.ts'

const DAY_MS = 86_400_000

/** Three segments with one record each, which are eight days old. */
function expiredRig(configs = {}, ageMs = 8 * DAY_MS) {
  const rig = new PartitionRig({ 'segment.ms': '1000', ...configs })
  rig.flushed()
  for (const value of 'abc') {
    rig.append(batchOf([value], { timestamp: rig.time.wallMs() }), 1)
    rig.write()
    rig.flushed()
    rig.partition.log.maybeRoll(Number.MAX_SAFE_INTEGER)
  }
  rig.time.wallNowMs += ageMs
  return rig
}

/** Runs a retention check, in which the coordinators report `job`. @returns the log start offset */
async function check(rig, job) {
  rig.partition.applyRetention()
  rig.jobQueries.shift()(job)
  await new Promise(setImmediate)
  return rig.partition.logStartOffset
}

describe('the default retention', () => {
  it('asks nobody while no segment is due', () => {
    const rig = expiredRig({}, 6 * DAY_MS)
    rig.partition.applyRetention()
    expect([rig.jobQueries, rig.partition.retention.holds()]).toEqual([[], []])
  })

  it('stops at the first unfinished job, names its group, and goes on when the job is finished', async () => {
    const rig = expiredRig()
    const job = { groupId: 'mailer', offset: 1 }
    expect([await check(rig, job), await check(rig, job)]).toEqual([1, 1])
    const bytes = rig.partition.log.sizeBytes
    expect(rig.partition.retention.holds()).toEqual([{ reason: 'share-group', groupId: 'mailer', bytes }])
    expect(await check(rig, { groupId: '', offset: Infinity })).toBe(3)
    expect(rig.partition.retention.holds()).toEqual([])
  })

  it("deletes nothing if the coordinators can't tell", async () => {
    const rig = expiredRig()
    expect([await check(rig, null), await check(rig, null)]).toEqual([0, 0])
    expect(rig.partition.retention.holds()).toMatchObject([{ reason: 'coordinator' }])
  })

  it('ignores a response to an earlier leader epoch', async () => {
    const rig = expiredRig()
    rig.partition.applyRetention()
    rig.partition.update({ ...IMAGE, leaderEpoch: IMAGE.leaderEpoch + 1, partitionEpoch: 1 })
    rig.flushed()
    expect(await check(rig, { groupId: '', offset: Infinity })).toBe(0)
  })

  it('keeps no job that exceeds retention.bytes', async () => {
    const segmentBytes = expiredRig().partition.log.sizeBytes / 3
    const rig = expiredRig({ 'retention.bytes': String(segmentBytes) })
    expect(await check(rig, { groupId: 'mailer', offset: 0 })).toBe(2)
  })
})

it('an explicit retention.ms asks nobody', () => {
  const rig = expiredRig({ 'retention.ms': String(7 * DAY_MS) })
  rig.partition.applyRetention()
  expect([rig.partition.logStartOffset, rig.jobQueries]).toEqual([3, []])
})

it.each([
  ['clock', (rig) => (rig.time.earliestMs = () => rig.time.wallMs() - 2 * DAY_MS)],
  ['log-failure', (rig) => rig.partition.log.markCorrupt({ path: '', position: 0, offset: 2, reason: '' })],
])('records that are held for the reason %s are reported', (reason, cause) => {
  const rig = expiredRig({ 'retention.ms': String(7 * DAY_MS) })
  cause(rig)
  rig.partition.applyRetention()
  rig.partition.applyRetention()
  expect(rig.partition.retention.holds()).toEqual([
    { reason, groupId: '', bytes: rig.partition.log.sizeBytes },
  ])
})

it.each([
  ['upload', 9],
  ['transaction', 4],
])(
  'a tiered log reports the reason %s once its records have waited half an hour',
  (reason, lastStableOffset) => {
    const clock = new VirtualTime()
    const log = { logStartOffset: 0, failure: null, corruption: null, sizeBytes: 90 }
    const partition = {
      log: { ...log, startAfterRetention: () => 6, bytesFrom: () => 30 },
      remote: { isTiered: true, heldBytes: 0, keptOffset: Infinity, applyRetention() {} },
      image: { head: { endOffset: 4 } },
      ...{ settings: {}, logStartOffset: 0, highWatermark: 9, lastStableOffset, deleteExpiredSegments() {} },
    }
    const retention = new PartitionRetention({ partition, clock })
    const holdsAfter = (minutes) => (
      clock.advance(minutes * 60_000),
      retention.apply(false),
      retention.holds()
    )
    expect([holdsAfter(0), holdsAfter(29)]).toEqual([[], []])
    expect(holdsAfter(1)).toEqual([{ reason, groupId: '', bytes: 60 }])
  },
)
