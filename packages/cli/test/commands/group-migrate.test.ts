/** Applications move between two clusters, through a copy like MirrorMaker's: new topic ids, other offsets, no transactions. */
import { Admin } from '@millrace/client'
import { Consumer, json, store, stream, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { callCli } from '../run-cli.ts'

const settings = {
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
}
const log = { debug() {}, info() {}, warn() {}, error() {} }
const [source, target] = [await startCluster(), await startCluster()]
afterAll(() => Promise.all([source.close(), target.close()]))

async function startCluster() {
  const server = await startEmbeddedServer({ settings })
  const { bootstrap } = server
  const [admin, producer, reader] = [
    new Admin({ bootstrap }),
    new Producer({ bootstrap }),
    new Consumer({ bootstrap }),
  ]
  return {
    bootstrap,
    admin,
    producer,
    read: (name) => Array.fromAsync(reader.read(name, { from: 'earliest', until: 'end' })),
    async close() {
      await Promise.all([admin.close(), producer.close(), reader.close()])
      await server.close()
    },
  }
}

const sums = store('sums', json())
function addUp({ key, value }, state, output, to) {
  state.set(sums, (state.get(sums) ?? 0) + value)
  output.send(to, { key, value: state.get(sums) })
}
const counting = { window: { sizeMs: 1e13 }, initial: () => 0, add: (sum) => sum + 1, emit: 'updates' }

const APPLICATIONS = {
  stateless: (consumer, from, to) =>
    consumer.transform(from, ({ key, offset }, output) => output.send(to, { key, value: offset })),
  transform: (consumer, from, to) =>
    consumer.transform(from, (message, output, { state }) => addUp(message, state, output, to), {
      stores: [sums],
    }),
  by: (consumer, from, to) => consumer.aggregate(from, { ...counting, by: () => 'all', to }),
  pipeline: (consumer, from, to) =>
    consumer.pipeline(
      stream(from)
        .keyBy('all', () => 'all')
        .aggregate('count', counting)
        .to(to),
    ),
}

/** The application has processed 7 of 10 equal records, which begin at offset 5 of the old cluster. */
async function prepare(kind, group = kind) {
  const [input, output] = ['in', 'out'].map((end) =>
    topic(`${group}.${end}`, { key: string(), value: json() }),
  )
  const send = (count) =>
    source.producer.sendMany(
      input,
      Array.from({ length: count }, () => ({ key: 'ada', value: 1, timestamp: Date.now() })),
    )
  /** @returns the last total */
  async function runUntil(cluster, count) {
    await using consumer = new Consumer({ bootstrap: cluster.bootstrap, group, log })
    const run = APPLICATIONS[kind](consumer, input, output)
    const reached = async () => expect((await cluster.read(output)).length).toBeGreaterThanOrEqual(count)
    await Promise.race([run.done, vi.waitFor(reached, { timeout: WAIT_MS, interval: 100 })])
    await run.close()
    const results = await cluster.read(output)
    expect(results).toHaveLength(count)
    return results.at(-1).value.value ?? results.at(-1).value
  }
  async function expectStop(text) {
    await using consumer = new Consumer({ bootstrap: target.bootstrap, group, log })
    await expect(APPLICATIONS[kind](consumer, input, output).done).rejects.toMatchObject({
      code: 'STATE_MISMATCH',
      message: expect.stringMatching(text),
    })
  }
  await source.admin.createTopics([input, output].map(({ name }) => ({ name, partitions: 1 })))
  await send(12)
  await source.admin.deleteRecords([{ topic: input.name, partition: 0, before: 5 }])
  await runUntil(source, 7)
  await send(3)
  return { runUntil, expectStop, input: input.name }
}

/** @param limits how many records of a topic the copy has, as for `slice`. Null leaves the topic out. */
async function copyTopics(group, limits = {}) {
  for (const { name, partitions } of await source.admin.listTopics()) {
    if (!`.${name}`.includes(`.${group}.`) || limits[name] === null) continue
    const [{ configs }] = await source.admin.describeConfigs([{ type: 'topic', name }], {
      names: ['cleanup.policy', 'retention.ms', 'retention.bytes'],
    })
    const copy = {
      name,
      partitions,
      configs: Object.fromEntries(configs.map((each) => [each.name, each.value])),
    }
    await target.admin.createTopics([copy], { ifNotExists: true })
    const records = (await source.read(name)).slice((await target.read(name)).length, limits[name])
    await target.producer.sendMany(
      name,
      records.map(({ key, value, headers, timestamp, partition }) => ({
        key,
        value,
        headers,
        timestamp,
        partition,
      })),
    )
  }
}

async function copyOffsets(group, { withMetadata = true } = {}) {
  for (const { metadata, ...commit } of await source.admin.listGroupOffsets(group))
    await target.admin.alterGroupOffsets(group, [{ ...commit, offset: 1 }], withMetadata ? { metadata } : {})
}

const cli = (line) => callCli([...line.split(' '), '--bootstrap', target.bootstrap])
const migrate = (group, more = ' --execute') =>
  cli(`group migrate ${group} --from ${source.bootstrap}${more}`)
const SUCCESS = { code: 0 }

sampledTests(1, ['transform', 'by', 'pipeline'])(
  '%s stops at translated offsets, and is exact after group migrate',
  async (kind) => {
    const { runUntil, expectStop, input } = await prepare(kind)
    await copyTopics(kind)
    await copyOffsets(kind, { withMetadata: kind !== 'by' })
    await expectStop(`millrace group migrate ${kind} --from`)
    expect((await migrate(kind, '')).stdout).toMatch(new RegExp(`${input} +0 +12 +7\n`))
    await expectStop('copied from another cluster')
    expect(await migrate(kind)).toMatchObject(SUCCESS)
    expect(await runUntil(target, 10)).toBe(10)
    expect((await migrate(kind)).stderr).toContain('has already continued')
  },
)

test('a stateless transform writes no result twice after group migrate', async () => {
  const { runUntil } = await prepare('stateless')
  await copyTopics('stateless')
  expect(await migrate('stateless')).toMatchObject(SUCCESS)
  expect(await runUntil(target, 10)).toBe(9)
})

volumeTest('an incomplete copy is rejected until MirrorMaker has caught up', async () => {
  const { runUntil, expectStop, input } = await prepare('transform', 'lag')
  const [changelog, checkpoints] = ['store.lag.sums', 'store.lag._checkpoint']
  await copyTopics('lag', { [input]: -1, [changelog]: null, [checkpoints]: 0 })
  expect((await migrate('lag')).stderr).toContain(`some of their partitions: ${changelog}`)
  await copyTopics('lag', { [input]: -1, [changelog]: 0, [checkpoints]: 0 })
  expect((await migrate('lag')).stderr).toContain('lag.in-0 ends with other records')
  expect(await target.admin.listGroupOffsets('lag')).toEqual([])
  await copyTopics('lag', { [changelog]: 0, [checkpoints]: 0 })
  expect(await migrate('lag')).toMatchObject(SUCCESS)
  await expectStop(/is gone.*let MirrorMaker complete them/)
  await copyTopics('lag', { [changelog]: 0 })
  await expectStop(/has 0 keys.*let MirrorMaker complete it/)
  await copyTopics('lag')
  expect(await runUntil(target, 10)).toBe(10)
})

test('without the old cluster, an operator sets the offsets and accepts them', async () => {
  const { runUntil, expectStop, input } = await prepare('transform', 'lost')
  await copyTopics('lost')
  await expectStop('copied from another cluster')
  expect(await cli(`group reset-offsets lost --topic ${input} --to 7 --execute`)).toMatchObject(SUCCESS)
  await expectStop('copied from another cluster')
  expect((await cli('group migrate lost')).stderr).toContain("the old cluster's address is missing")
  expect(await cli('group migrate lost --accept-offsets --execute')).toMatchObject(SUCCESS)
  expect(await runUntil(target, 10)).toBe(10)
})

test('an offset that was moved away from the state in the old cluster is not migrated', async () => {
  const { input } = await prepare('transform', 'moved')
  await source.admin.alterGroupOffsets('moved', [{ topic: input, partition: 0, offset: 6 }])
  await copyTopics('moved')
  expect((await migrate('moved')).stderr).toContain('moved.in-0 of the old cluster was set by another tool')
})
