/** The tests share one cluster of four brokers, and each starts without topics and cordons. */
import { Admin } from '@millrace/client'
import { describeAllTopics, countPartitions } from '@millrace/operations'
import { clearThrottles, runReassignments } from '@millrace/operations/reassignment'
import { Producer } from '@millrace/producer-client'
import { type RunningCluster, startCluster, startEmbeddedServer } from '@millrace/server'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { callCli } from '../run-cli.ts'
import rebalance from '../../src/commands/cluster-rebalance.ts'

let cluster: RunningCluster
let admin: Admin

beforeAll(async () => {
  cluster = await startCluster({ controllers: 1, brokers: 4, settings: PATIENT_WITH_BROKERS })
  admin = new Admin({ bootstrap: cluster.bootstrap })
  vi.stubEnv('MILLRACE_BOOTSTRAP', cluster.bootstrap)
})
afterEach(async () => {
  expect(await clearThrottles(admin, null), 'left behind').toEqual({ topics: [], brokers: [], moving: 0 })
  await admin.deleteTopics((await admin.listTopics()).map(({ name }) => name))
  await expect.poll(() => admin.listTopics()).toEqual([])
  expect(await cli('broker uncordon 1,2,3,4')).toMatchObject({ code: 0 })
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await admin.close()
  await cluster.close()
})

const cli = (args: string) => callCli(args.split(' '))
const untilSaid = (text: string) =>
  vi.waitFor(() => expect(process.stderr.write).toHaveBeenCalledWith(expect.stringContaining(text)), WAIT_MS)

/** @param records of 100 kB, for each partition */
async function fill(name: string, assignments: number[][], records: number): Promise<void> {
  await admin.createTopics([{ name, assignments }])
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  const value = 'x'.repeat(100_000)
  const { length } = assignments
  await Promise.all(
    Array.from({ length: length * records }, (_, at) =>
      producer.send(name, { value, partition: at % length }),
    ),
  )
}

/** `replicas/leaders` by broker. */
async function counts(): Promise<Record<number, string>> {
  const { byBroker } = countPartitions(await describeAllTopics(admin))
  return Object.fromEntries([...byBroker].map(([id, { replicas, leads }]) => [id, `${replicas}/${leads}`]))
}

test('new brokers get their share, and a second run moves nothing', async () => {
  await fill(
    'orders',
    Array.from({ length: 4 }, () => [1, 2]),
    1,
  )
  const { stdout } = await cli('cluster rebalance --dry-run')
  expect(stdout).toMatch(
    /1 +4 → 2 +4 → 1 +400\.\d kB → 200\.\d kB\n.*4 replicas to copy \(400\.\d kB\), 3 leaders/s,
  )
  expect(await counts()).toEqual({ 1: '4/4', 2: '4/0' })
  expect(await cli('cluster rebalance --throttle 1GB')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(`${stdout}rebalanced in`),
  })
  await expect.poll(counts).toEqual({ 1: '2/1', 2: '2/1', 3: '2/1', 4: '2/1' })
  expect(JSON.parse((await cli('cluster rebalance --output json')).stdout)).toMatchObject({
    moves: [],
    leaderChanges: 0,
    warnings: [],
    completed: true,
  })
})

volumeTest('a broker that is down is waited for, or emptied if --brokers leaves it out', async () => {
  await fill(
    'down',
    [
      [1, 4],
      [4, 2],
    ],
    1,
  )
  await cluster.stop(4)
  expect(await cli('cluster rebalance --wait-timeout 0s')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/broker 4 is not up\n.*--brokers 1,2,3 /),
  })
  expect(await cli('cluster rebalance --brokers 1,2 --throttle 1GB')).toMatchObject({ code: 0 })
  await expect.poll(counts).toEqual({ 1: '2/1', 2: '2/1' })
  const waiting = cli('cluster rebalance --brokers 1,4')
  await untilSaid('waiting up to 5 min: broker 4 is not up')
  await cluster.restart(4)
  expect(await waiting).toMatchObject({ code: 0 })
  await expect.poll(counts).toEqual({ 1: '2/1', 4: '2/1' })
})

volumeTest('a stall, Ctrl-C and --cancel each leave no move and no throttle', async () => {
  await fill('slow', [[1]], 30)
  expect(await cli('cluster rebalance --brokers 2 --throttle 1 --wait-timeout 1s')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(
      /removed\n1 move cancelled.*error: copying has made no net progress.*raise --throttle/s,
    ),
  })

  const ctrlC = new AbortController()
  const output = { format: 'text', info: vi.fn<(text: string) => void>(), printResult: () => {} }
  const options = { bootstrap: cluster.bootstrap, timeout: 30_000, brokers: [2], throttle: 1 }
  const running = rebalance.run({ args: [], options, output, signal: ctrlC.signal })
  await expect.poll(() => admin.listPartitionReassignments()).not.toEqual([])
  ctrlC.abort()
  await expect(running).rejects.toBe(ctrlC.signal.reason)
  expect(output.info.mock.calls.join('\n')).toMatch(/removed\n1 move cancelled/)

  await cli('partition reassign --topic slow --replicas 2 --throttle 1')
  expect(await cli('cluster rebalance --cancel')).toMatchObject({ code: 0, stdout: '1 move cancelled\n' })
  await expect.poll(counts).toEqual({ 1: '1/1' })
})

volumeTest('moves that a killed run has left are taken back or finished', async () => {
  await fill('left', [[1]], 30)
  for (const id of [1, 3]) {
    await cli('broker uncordon 3')
    await cli('partition reassign --topic left --replicas 3 --throttle 1')
    expect(await cli(`cluster rebalance --brokers ${id} --throttle 1GB`)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('takes over 1 move'),
    })
    await expect.poll(counts).toEqual({ [id]: '1/1' })
  }
})

volumeTest(
  "an operator's throttle of a whole topic outlasts every command, but not the lists of earlier moves",
  async () => {
    const [list, rate] = ['follower.replication.throttled.replicas', 'follower.replication.throttled.rate']
    await fill('kept', [[1]], 30)
    await fill('earlier', [[1]], 0)
    const byHand = [
      { type: 'topic', name: 'kept', set: { [list]: '*' } },
      { type: 'topic', name: 'earlier', set: { [list]: '0:1' } },
      { type: 'broker', name: '2', set: { [rate]: '777000000' } },
    ] as const
    await admin.alterConfigs(byHand)
    const throttles = async () =>
      (await admin.describeConfigs([...byHand, { type: 'broker', name: '1' }])).flatMap(({ configs }) =>
        configs
          .filter(({ name, source }) => name.includes('throttled') && source.startsWith('dynamic'))
          .map(({ value }) => value),
      )
    await expect.poll(throttles).toEqual(['*', '0:1', '777000000'])
    for (const [args, code, said] of [
      ['cluster rebalance --brokers 1', 0, 'warning: removed the throttles of single replicas from earlier'],
      ['cluster rebalance --brokers 2 --throttle 1 --wait-timeout 1s', 1, `broker 2 has ${rate}=777000000`],
      ['cluster rebalance --brokers 2 --throttle 1GB', 0, 'the throttle of all replicas stays on kept'],
      ['broker uncordon 1', 0, ''],
      ['broker decommission 2 --throttle 1GB', 0, 'stays on kept'],
      ['cluster rebalance --cancel', 0, 'stays on kept'],
    ] as const) {
      const result = await cli(args)
      await expect.poll(throttles, { message: args }).toEqual(['*', '777000000'])
      expect(result).toMatchObject({ code, stderr: expect.stringContaining(said) })
    }
    await cli('partition reassign --verify --all')
    await expect.poll(throttles).toEqual([])
  },
)

test('decommission warns a user who sees only some topics', async () => {
  const settings = { 'authorizer.class.name': 'StandardAuthorizer' }
  await using server = await startEmbeddedServer({ settings })
  const { stderr } = await cli(`broker decommission ${server.nodeId} --bootstrap ${server.bootstrap}`)
  expect(stderr).toContain('warning: this user may not describe all topics')
})

sampledTests(1, ['cluster rebalance --brokers 1,2,3', 'broker decommission 4'])(
  '%s does not believe a broker that has yet to learn the end of a move',
  async (args) => {
    await fill('late', [[1, 2, 4]], 0)
    const describeTopics = admin.describeTopics.bind(admin)
    let answersAfterMove = 0
    using spy = vi.spyOn(Admin.prototype, 'describeTopics')
    spy.mockImplementation(async (names) => {
      const topics = await describeTopics(names)
      const [partition] = topics[0].partitions
      // The first answer ends the wait for the move, and the second goes into the next plan.
      if (partition.replicas.includes(4) || ++answersAfterMove !== 2) return topics
      return [{ ...topics[0], partitions: [{ ...partition, replicas: [1, 2, 3, 4] }] }]
    })
    const { code, stderr } = await cli(args)
    expect(code, stderr).toBe(0)
    expect(answersAfterMove).toBeGreaterThan(2)
  },
)

volumeTest('a run outlasts a restart of the controller, and topics that come and go', async () => {
  await fill('going', [[1]], 30)
  await cli('partition reassign --topic going --replicas 2 --throttle 1')
  const running = cli('cluster rebalance --brokers 2')
  await untilSaid('An earlier throttle holds')
  await cluster.restart(101)
  // As on a cluster that has no cordons.
  await admin.alterConfigs([{ type: 'broker', name: '3', remove: ['cordoned.log.dirs'] }])
  await fill('coming', [[3]], 0)
  await admin.deleteTopics(['going'])
  expect(await running).toMatchObject({ code: 0, stderr: expect.stringContaining('planned again') })
  await expect.poll(counts).toEqual({ 2: '1/1' })
})

test("decommission moves only its broker's replicas, and removes its throttle", async () => {
  await fill('drained', [[1], [1], [1], [4]], 1)
  expect(await cli('broker decommission 4 --throttle 1GB')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('copy at most 1.0 GB'),
  })
  await expect.poll(counts).toEqual({ 1: '3/3', 2: '1/1' })
})

test('what cannot work is refused before anything moves', async () => {
  await fill('wide', [[1, 2, 3]], 0)
  for (const [args, code, message] of [
    ['--brokers 1,2 --throttle 1MB', 1, 'wide has 3 replicas, but only 2 brokers would be left\nKeep more'],
    ['--brokers 1,2,9 --dry-run', 1, 'broker 9 is not up'],
    ['--brokers 1,1', 2, 'each broker once'],
    ['--cancel --dry-run', 2, 'cannot be used with'],
  ] as const)
    expect(await cli(`cluster rebalance ${args}`)).toMatchObject({
      code,
      stderr: expect.stringContaining(message),
    })
  const wider = [{ topic: 'wide', partition: 0, replicas: [1, 2, 3, 4] }]
  await expect(
    runReassignments(admin, wider, {
      concurrency: 1,
      keepsFactor: true,
      signal: new AbortController().signal,
      onProgress: () => {},
    }),
  ).rejects.toMatchObject({ code: 'INVALID_REPLICATION_FACTOR' })
})
