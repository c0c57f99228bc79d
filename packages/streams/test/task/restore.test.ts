import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeClientEnv } from '@millrace/base/node'
import { json, store, string, topic } from '@millrace/consumer-client'
import { parseCommitMetadata } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { runs, sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { nodeStateFiles } from '../../src/sqlite/state-files.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { addUp, events, results, sums, withState } from '../state-rig.ts'

const stores = [sums]
const STORE = 'store.billing.sums'

/** The key `a` has the sum 3, and no run is left. */
const withSum = (test) =>
  withState(async (rig) => {
    await rig.put([
      ['a', 1],
      ['a', 2],
    ])
    await (await rig.finished(rig.consumer().transform(events, addUp, { stores }))).close()
    await test(rig)
  })

describe('a run refuses to go on', () => {
  sampledTests(3, [
    [
      'a deleted store',
      ({ admin }) => admin.deleteTopics([STORE]),
      /sums-0 has 0 keys, but 1 were committed/,
    ],
    [
      'all topics deleted',
      ({ admin }) => admin.deleteTopics([STORE, 'store.billing._checkpoint']),
      /state of partition 0 is gone/,
    ],
    [
      'a foreign record',
      ({ producer }) => producer.send(STORE, { key: 'a', value: '4' }),
      /other values than were committed/,
    ],
    [
      'rewound offsets',
      ({ admin }) => admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 1 }]),
      /count twice.*set the group's offset of orders-0 to 2/,
    ],
    ['a deleted group', ({ admin }) => admin.deleteGroups(['billing']), /count twice/],
    [
      'added partitions',
      ({ admin }) => admin.createPartitions([{ name: 'orders', totalPartitions: 2 }]),
      /orders has 2 partitions, but store.billing._checkpoint has 1/,
    ],
    [
      'retention',
      ({ admin }) =>
        admin.alterConfigs([{ type: 'topic', name: STORE, set: { 'cleanup.policy': 'delete' } }]),
      /Set its cleanup.policy to compact/,
    ],
  ])('after %s', (_name, damage, text) =>
    withSum(async (rig) => {
      await damage(rig)
      await rig.put([['a', 5]])
      for (let start = 0; start < 2; start++) {
        const error = await rig
          .consumer()
          .transform(events, addUp, { stores })
          .ready.catch((thrown) => thrown)
        expect(error).toMatchObject({ code: 'STATE_MISMATCH', message: expect.stringMatching(text) })
        expect(error.message).toContain('millrace group reset billing')
      }
      expect(await rig.written()).toHaveLength(2)
    }),
  )

  sampledTests(1, [
    [
      'partitions are added',
      ({ admin }) => admin.createPartitions([{ name: 'orders', totalPartitions: 3 }]),
      /has 3 partitions, but its state has 2/,
    ],
    ['a store is deleted', ({ admin }) => admin.deleteTopics([STORE]), /store.billing.sums was deleted/],
  ])('and commits nothing more, when %s under it', (_name, damage, text) =>
    withState(
      async (rig) => {
        const run = rig.consumer().transform(events, addUp, { stores })
        await run.ready
        await damage(rig)
        await rig.producer.send(events, { key: 'a', value: 1, partition: 0 })
        await expect(run.done).rejects.toThrow(text)
        expect(await rig.written()).toEqual([])
      },
      { partitions: 2 },
    ),
  )

  it('with topics whose partition counts differ', () =>
    withState(async ({ sim, consumer }) => {
      await sim.createTopic('payments', { partitions: 2 })
      const run = consumer().join(events, 'payments', { withinMs: 1, combine: () => 1, to: results })
      await expect(run.ready).rejects.toMatchObject({
        code: 'PARTITIONS_DIFFER',
        message: expect.stringContaining('orders has 1, payments has 2'),
      })
    }))

  it('with the state of other windows or topics', () =>
    withSum(async ({ sim, consumer }) => {
      await sim.createTopic('other', { partitions: 1 })
      const windows = { window: { sizeMs: 1 }, initial: () => 0, add: () => 0, to: results }
      await expect(consumer().aggregate(events, windows).ready).rejects.toThrow(
        /its state is that of a transform/,
      )
      await expect(consumer().transform('other', addUp, { stores }).ready).rejects.toThrow(
        /comes from orders/,
      )
    }))
})

it('keeps a store through a deploy without it, and starts a new one empty', () =>
  withSum(async ({ put, consumer, finished, written }) => {
    const other = store('other', json())
    await put([['a', 10]])
    await (
      await finished(
        consumer().transform(events, (_m, _o, { state }) => state.set(other, 1), { stores: [other] }),
      )
    ).close()
    await put([['a', 4]])
    consumer().transform(events, addUp, { stores })
    expect((await written(3)).at(-1)).toEqual(['a', 7])
  }))

it('warns if the offsets were moved past messages, and puts its figures into the commit', () =>
  withSum(async ({ admin, put, consumer, written, warnings, committed }) => {
    await put([
      ['a', 10],
      ['a', 10],
      ['a', 4],
    ])
    await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 4 }])
    consumer().transform(events, addUp, { stores })
    expect((await written(3)).at(-1)).toEqual(['a', 7])
    expect(warnings).toEqual([expect.stringContaining('lacks the messages from offset 2')])
    const figures = {
      stores: [{ name: 'sums', keys: 1, bytes: 2 }],
      eventTime: null,
      late: 0,
      restorePercent: null,
    }
    expect(parseCommitMetadata((await committed()).metadata).statistics).toEqual(figures)
  }))

it('warns once of each change of ttlMs, because old values keep their expiry', () =>
  withSum(async ({ put, consumer, finished, warnings }) => {
    const deploy = async (ttlMs) => {
      const each = store('sums', json(), { ttlMs })
      warnings.length = 0
      await put([['b', 1]])
      const run = consumer().transform(events, (_m, _o, { state }) => state.set(each, 1), { stores: [each] })
      await (await finished(run)).close()
      return [...warnings]
    }
    expect(await deploy(undefined)).toEqual([])
    expect(await deploy(60_000)).toEqual([expect.stringMatching(/sums .* from none to 60000.* never expire/)])
    expect(await deploy(60_000)).toEqual([])
    expect(await deploy(undefined)).toEqual([expect.stringMatching(/from 60000 to none.* still expire/)])
  }))

describe('a key outside the partition of the default partitioner', () => {
  const counting = { window: { sizeMs: 1000 }, initial: () => 0, add: (n) => n + 1, to: results }
  const warningsOf = async (start) => {
    let found
    await withState(
      async ({ producer, put, consumer, finished, warnings }) => {
        await put(range(50).map((i) => [`kö${i}`, 1]))
        await producer.send('orders', { value: '1' })
        const run = await finished(start(consumer()))
        const before = warnings.filter((text) => text.includes('partitioner'))
        for (const partition of [0, 1, 2]) await producer.send(events, { key: 'ada', value: 1, partition })
        await finished(run)
        found = [before, warnings.filter((text) => text.includes('partitioner'))]
      },
      { partitions: 3 },
    )
    return found
  }

  sampledTests(1, [
    ['transform', (consumer) => consumer.transform(events, addUp, { stores, onFailure: 'skip' })],
    ['aggregate', (consumer) => consumer.aggregate(events, { ...counting, onFailure: 'skip' })],
  ])('causes one warning in %s', async (_name, start) => {
    const warning = expect.stringMatching(/the key "ada" .* orders-\d.*murmur2_random/)
    expect(await warningsOf(start)).toEqual([[], [warning]])
  })

  it('does not matter with by', async () => {
    const start = (consumer) =>
      consumer.aggregate(events, { ...counting, by: () => 'all', onFailure: 'skip' })
    expect(await warningsOf(start)).toEqual([[], []])
  })
})

describe('state on disk', { tags: 'volume' }, () => {
  const KEYS = runs(3000, 1300)
  const MARKER_BYTES = 100
  const rows = range(KEYS).map((i) => [`k${(i * 7919) % KEYS}`, 1])
  const onDisk = (test) =>
    withState(async (rig) => {
      const fetched = []
      const onEvent = (event) => event.name === 'fetch' && event.topic === STORE && fetched.push(event.bytes)
      const options = { stores, stateBytesMax: 50_000, stateDirectory: rig.folder, outputBytesMax: 100_000 }
      let round = 0
      /** Adds 1 to each key in a new run. @returns the bytes of the store that it has fetched */
      const addRound = async () => {
        fetched.length = 0
        await rig.put(rows)
        const run = await rig.finished(rig.withDisk({ onEvent }).transform(events, addUp, options))
        expect(run.status().keyedState).toMatchObject({ stores: [{ keys: KEYS }] })
        expect(run.status().keyedState.memoryBytes).toBeLessThanOrEqual(50_000)
        await run.close()
        round++
        expect((await rig.written()).slice((round - 1) * KEYS)).toEqual(rows.map(([key]) => [key, round]))
        return fetched.reduce((sum, bytes) => sum + bytes, 0)
      }
      await addRound()
      await test({ ...rig, addRound, file: join(rig.folder, readdirSync(rig.folder)[0]) })
    })

  volumeTest('is not read from the topic again, unless the file is gone', () =>
    onDisk(async ({ addRound, file }) => {
      expect(await addRound()).toBeLessThan(MARKER_BYTES)
      writeFileSync(file, '')
      expect(await addRound()).toBeGreaterThan(KEYS)
      expect(await addRound()).toBeLessThan(MARKER_BYTES)
    }),
  )

  sampledTests(0, [
    ['its header', (bytes) => bytes.fill(7, 0, 100)],
    ['a page', (bytes) => bytes.fill(0, 4096 * 6, 4096 * 7)],
    ['a value', (bytes) => Buffer.from(bytes.toString('latin1').replaceAll('k12341', 'k12349'), 'latin1')],
    ['a key', (bytes) => Buffer.from(bytes.toString('latin1').replaceAll('k12341', 'x12341'), 'latin1')],
  ])('is restored from the topic if %s is damaged', (_name, damage) =>
    onDisk(async ({ addRound, file }) => {
      writeFileSync(file, damage(readFileSync(file)))
      expect(await addRound()).toBeGreaterThan(KEYS)
    }),
  )

  volumeTest('takes half of its memory when it is far larger', () =>
    withState(async ({ put, withDisk, folder, finished }) => {
      const options = { stores, stateBytesMax: 50_000, stateDirectory: folder }
      const keep = ({ value }, _output, { state }) => state.set(sums, value)
      const run = withDisk().transform(events, keep, options)
      const memory = []
      for (const step of range(24)) {
        await put(range(10).map((i) => [`k${step}-${i}`, 'x'.repeat(1500)]))
        memory.push((await finished(run)).status().keyedState.memoryBytes)
      }
      expect(Math.max(...memory.slice(0, 12))).toBeGreaterThan(25_000)
      expect(Math.max(...memory.slice(15))).toBeLessThanOrEqual(25_000)
      await run.close()
    }),
  )

  it('stops with the remedy if its folder is unusable', () =>
    onDisk(async ({ withDisk, file }) => {
      const run = withDisk().transform(events, addUp, {
        stores,
        stateBytesMax: 0,
        stateDirectory: join(file, 'x'),
      })
      await expect(run.done).rejects.toMatchObject({
        code: 'STATE_DISK',
        message: expect.stringContaining('stateDirectory'),
      })
    }))

  volumeTest('stops with the remedy if its disk damages every file', () =>
    withState(async ({ put, consumer, folder }) => {
      const garbling = (file) => ({
        metadata: file.metadata,
        save: (metadata, write) => file.save(metadata, write),
        close: (how) => file.close(how),
        table: (name) =>
          Object.assign(file.table(name), {
            getRowOrNeighbours: (key) => [{ key, value: '9', dueMs: Infinity, hash: 0 }],
          }),
      })
      const open = (...where) => garbling(nodeStateFiles.open(...where))
      const env = { ...nodeClientEnv(), stateFiles: { ...nodeStateFiles, open } }
      // Only a key that comes again is read from the file.
      await put([...rows, ...rows, ...rows, ...rows])
      const options = { stores, stateBytesMax: 0, stateDirectory: folder, outputBytesMax: 100_000 }
      await expect(consumer({ env }).transform(events, addUp, options).done).rejects.toMatchObject({
        code: 'STATE_DISK',
        message: expect.stringMatching(/damaged 3 times.*another stateDirectory/),
      })
    }),
  )

  it('closes windows from the file in order of time', () =>
    withState(async ({ put, withDisk, folder, finished, written }) => {
      const timed = topic('orders', { key: string(), value: json() })
      const options = {
        window: { sizeMs: 1, graceMs: 5000 },
        initial: () => 0,
        add: (n) => n + 1,
        time: ({ value }) => value,
        to: results,
      }
      const start = () =>
        withDisk().aggregate(timed, {
          ...options,
          idleMs: Infinity,
          stateBytesMax: 20_000,
          stateDirectory: folder,
        })
      await put(range(KEYS).map((i) => [`k${i % 7}`, (i * 7919) % KEYS]))
      await (await finished(start())).close()
      await put([['end', 100_000]])
      const run = start()
      expect((await written(KEYS)).map(([, { start: startMs }]) => startMs)).toEqual(range(KEYS))
      await run.close()
    }))
})

it('warns if a deploy without state has passed even one message', () =>
  withSum(async ({ put, consumer, finished, warnings }) => {
    await put([['a', 10]])
    await (await finished(consumer().transform(events, () => undefined))).close()
    await consumer().transform(events, addUp, { stores }).ready
    expect(warnings).toEqual([expect.stringContaining('lacks the messages from offset 2')])
  }))

it('does not take the end for the offset of a deleted group', () =>
  withSum(async ({ sim, admin, put, consumer }) => {
    await admin.deleteGroups(['billing'])
    await put([['a', 10]])
    for (let start = 0; start < 2; start++) {
      await expect(consumer().transform(events, addUp, { stores, from: 'latest' }).done).rejects.toThrow(
        /has no offset there/,
      )
      await sim.sleep(500)
    }
  }))

it('answers a query that comes before its group exists', () =>
  withState(async ({ consumer }) => {
    const run = consumer().transform(events, addUp, { stores })
    expect(await run.query(sums, 'a')).toEqual({ isLocal: false, partition: 0, member: null })
  }))
