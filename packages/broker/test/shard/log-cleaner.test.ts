import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { JobRunner } from '@millrace/base'
import { describe, expect, it, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { valuesOf } from '../../../partition/test/support/batches.ts'
import { batchOf, ShardFixture } from '../support/shard-fixture.ts'

const SEGMENT_BYTES = 2 ** 20
/** A record takes a fourth of a segment. */
const VALUE = 'x'.repeat(SEGMENT_BYTES / 4)
const PAUSE_MS = 60_000
const jobs: JobRunner = { run: async (job, input) => job.run(input) }

function compacting(): Promise<ShardFixture> {
  const staticEntries = new Map([
    ['log.cleanup.policy', 'compact'],
    ['log.segment.bytes', String(SEGMENT_BYTES)],
    ['log.flush.policy', 'commit'],
  ])
  const config = { staticEntries, jobThreads: { codec: 0, maintenance: 1 } }
  return ShardFixture.open({ topics: { little: 1, much: 1 }, config, jobs })
}

/** The same key again and again. */
async function write(fixture: ShardFixture, topic: string, records: number): Promise<void> {
  for (let index = 0; index < records; index++)
    await fixture.produce(topic, 0, batchOf([`${index}${VALUE}`]), { acks: -1 })
}

async function read(fixture: ShardFixture, topic: string): Promise<string[]> {
  const { records } = await fixture.fetch(topic, 0, 0, { partitionMaxBytes: 2 ** 26 })
  return valuesOf(records!).map(([, value]) => value.slice(0, 1))
}

async function compactionOf(fixture: ShardFixture, topic: string) {
  const request = { topics: [{ topic, partitions: [0] }] }
  const { results } = await fixture.send('DescribeLogDirs', request, { wire: 'native' })
  return results[0]!.topics[0]!.partitions[0]!.compaction
}

describe('the compaction of a shard', () => {
  it('begins with the log that has most new records, and ends when none is due', async () => {
    await using fixture = await compacting()
    const { shard } = fixture
    expect(await shard.dirtiestLog()).toBeNull()
    await write(fixture, 'much', 8)
    const due = await vi.waitUntil(() => shard.dirtiestLog(), WAIT_MS)
    expect(due).toEqual({ topic: 'much', partition: 0, dirtyRatio: 1 })
    await shard.cleanLog(due!)
    expect(await shard.dirtiestLog()).toBeNull()
    // An answer ends with its segment; 6 and 7 are in the last one.
    expect(await read(fixture, 'much')).toEqual(['5'])
    await shard.cleanLog({ topic: 'gone', partition: 0 })
  })

  it('says how much is to be compacted, when that was done last, and why it can not be', async () => {
    await using fixture = await compacting()
    const { shard, broker } = fixture
    const { faults } = broker.faulty
    await write(fixture, 'much', 8)
    const before = await compactionOf(fixture, 'much')
    expect(before).toMatchObject({ cleanedAt: -1, fault: null })
    expect(before!.dirtyBytes).toBeGreaterThan(8 * VALUE.length)

    faults.failSyncs = 'ENOSPC'
    await shard.cleanLog({ topic: 'much', partition: 0 })
    const fault = expect.stringMatching(/^the disk is full \(ENOSPC: sync .*much-0/)
    expect(await compactionOf(fixture, 'much')).toEqual({ ...before, fault })

    faults.failSyncs = null
    broker.time.advance(PAUSE_MS)
    await shard.cleanLog({ topic: 'much', partition: 0 })
    const after = await compactionOf(fixture, 'much')
    expect(after).toMatchObject({ cleanedAt: broker.time.wallMs(), fault: null })
    // The last segment is not compacted.
    expect(after!.dirtyBytes).toBeLessThan(3 * VALUE.length)
  })

  it('leaves a damaged log alone for a while, and goes on with the others', async () => {
    await using fixture = await compacting()
    const { shard, broker } = fixture
    await write(fixture, 'much', 8)
    await write(fixture, 'little', 5)
    const folder = join(broker.directory, 'much-0')
    const [first] = readdirSync(folder).filter((name) => name.endsWith('.log'))
    const bytes = readFileSync(join(folder, first!))
    bytes[100]! ^= 1
    writeFileSync(join(folder, first!), bytes)
    await shard.cleanLog({ topic: 'much', partition: 0 })
    expect(await compactionOf(fixture, 'much')).toMatchObject({
      fault: expect.stringMatching(/^a segment is damaged: .*much-0/),
    })
    expect(await shard.dirtiestLog()).toMatchObject({ topic: 'little' })
    await shard.cleanLog({ topic: 'little', partition: 0 })
    expect(await shard.dirtiestLog()).toBeNull()
    broker.time.advance(PAUSE_MS)
    expect(await shard.dirtiestLog()).toMatchObject({ topic: 'much' })
  })
})
