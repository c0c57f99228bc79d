import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { type ClusterNode, startCluster, startEmbeddedServer } from '@millrace/server'
import { expect, test, vi } from 'vitest'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { callCli } from '../run-cli.ts'

test('group describe tells members apart that have the same client id', async () => {
  await using server = await startEmbeddedServer()
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: 'words', partitions: 2 }])
  await using first = new Consumer({
    bootstrap,
    group: 'readers',
    clientId: 'reader',
    heartbeatIntervalMs: 50,
  })
  await using second = new Consumer({ bootstrap, group: 'readers', clientId: 'reader' })
  const describe = async (): Promise<string[]> => {
    const { stdout } = await callCli(['group', 'describe', 'readers', '--bootstrap', bootstrap])
    return stdout.match(/reader\S*(?= +127)/g) ?? []
  }
  await first.subscribe('words').connect()
  expect(await describe()).toEqual(['reader', 'reader'])
  const isShared = Promise.withResolvers<void>()
  await second.subscribe('words', { onAssigned: () => isShared.resolve() }).connect()
  await isShared.promise
  const names = await describe()
  expect(names).toEqual([expect.stringMatching(/^reader-.{8}$/), expect.stringMatching(/^reader-.{8}$/)])
  expect(new Set(names).size).toBe(2)
})

test('group describe counts the retries that no member reads, with or without an offset', async () => {
  await using server = await startEmbeddedServer()
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  const filled = [
    'retry.billing.0',
    'retry.billing.3600000',
    'retry.billing.redriven',
    'retry.billing.eu.3600000',
  ]
  const names = ['orders', 'retry.billing.9000', ...filled]
  await admin.createTopics(names.map((name) => ({ name, partitions: 1 })))
  await using producer = new Producer({ bootstrap })
  for (const name of filled) await producer.sendMany(name, [{ value: 'one' }, { value: 'two' }])
  await admin.alterGroupOffsets('billing', [{ topic: 'retry.billing.0', partition: 0, offset: 1 }])
  await using consumer = new Consumer({ bootstrap, group: 'billing' })
  await consumer.subscribe('orders').connect()
  const { stdout } = await callCli(['group', 'describe', 'billing', '--bootstrap', bootstrap])
  expect(stdout).toContain(
    '1 record behind\n2 retries are not due yet\n3 retries wait in retry.billing.0, retry.billing.3600000, which no',
  )
  expect(stdout).toMatch(/^retry.billing.3600000 +0 +- +2 +0 +nobody/m)
  expect(stdout).not.toMatch(/9000|redriven|billing.eu/)
})

test('a group has not read everything while an assigned partition has records but no commit', async () => {
  await using server = await startEmbeddedServer()
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: 'orders', partitions: 3 }])
  await using producer = new Producer({ bootstrap })
  for (const partition of [0, 1]) await producer.send('orders', { partition, value: 'x' })
  await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 1 }])
  await using consumer = new Consumer({ bootstrap, group: 'billing' })
  await consumer.subscribe('orders', { commit: 'manual' }).connect()
  const { stdout } = await callCli(['group', 'describe', 'billing', '--bootstrap', bootstrap])
  expect(stdout).toContain('its lag is not known in 1 partition, 0 records behind in the others')
})

test('a group is up to date while its retries are not due', async () => {
  await using server = await startEmbeddedServer()
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  const topic = 'retry.billing.3600000'
  await producer.send(topic, { partition: 0, value: 'later' })
  await admin.alterGroupOffsets('billing', [{ topic, partition: 0, offset: 0 }])
  const { stdout } = await callCli(['group', 'describe', 'billing', '--bootstrap', bootstrap])
  expect(stdout).toContain('it is up to date\n1 retry is not due yet\n')
})

test('group describe names the brake of a run, but not one that a dead member has left behind', async () => {
  await using server = await startEmbeddedServer()
  const { bootstrap } = server
  await using producer = new Producer({ bootstrap })
  await using admin = new Admin({ bootstrap })
  await producer.send('orders', { value: 'one' })
  const describe = async (group: string) =>
    (await callCli(['group', 'describe', group, '--bootstrap', bootstrap])).stdout
  await admin.alterGroupOffsets('dead', [{ topic: 'orders', partition: 0, offset: 0 }], {
    metadata: ';brake:breaker',
  })
  expect(await describe('dead')).toMatch(/^dead is empty.*\nTOPIC/)
  await using consumer = new Consumer({ bootstrap, group: 'billing', commitIntervalMs: 50 })
  consumer.run('orders', () => Promise.reject(new Error('away')), { breaker: { check: () => false } })
  await expect.poll(() => describe('billing')).toContain('\nits circuit breaker is open')
})

volumeTest(
  'groups and topics are described while partitions have no leader, or one that knows no end',
  async () => {
    await using cluster = await startCluster({ controllers: 1, brokers: 3, settings: PATIENT_WITH_BROKERS })
    const { bootstrap } = cluster
    const call = (command: string) =>
      callCli([...command.split(' '), '--bootstrap', bootstrap, '--timeout', '3000'])
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([
      { name: 'thin', partitions: 3, replicationFactor: 1 },
      { name: 'safe', partitions: 1, replicationFactor: 2, configs: { 'min.insync.replicas': '2' } },
    ])
    await admin.alterGroupOffsets('readers', [
      ...[0, 1, 2].map((partition) => ({ topic: 'thin', partition, offset: 0 })),
      { topic: 'safe', partition: 0, offset: 0 },
    ])
    const [safe] = await admin.describeTopics(['safe'])
    const [leader, follower] = safe!.partitions[0]!.replicas
    await cluster.stop(follower!)
    // This record stays above the high watermark, so the leader of the next epoch can't tell where the log ends.
    await using producer = new Producer({ bootstrap, acks: 1 })
    await producer.send('safe', { value: 'late' })
    await cluster.restart(leader!)
    // The commands may ask the third broker, which learns of the restart in its own time.
    const fencedAt = ({ server }: ClusterNode) =>
      [...(server?.quorum.image.brokers.values() ?? [])].filter(({ fenced }) => fenced).map(({ id }) => id)
    await expect.poll(() => new Set(cluster.nodes.flatMap(fencedAt))).toEqual(new Set([follower]))
    await vi.waitFor(() => admin.describeGroups(['readers']), WAIT_MS)

    const group = await call('group describe readers')
    const topic = await call('topic describe safe')
    expect(group).toMatchObject({
      stderr: '',
      code: 0,
      stdout: expect.stringContaining('its lag is not known in 2 partitions, 0 records behind in the others'),
    })
    expect(topic).toMatchObject({ code: 0, stdout: expect.stringMatching(/ 0 +\d .*\? +\? /) })
  },
)

test('group describe shows the protocol of each member in a mixed group', async () => {
  await using server = await startEmbeddedServer()
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: 'words', partitions: 6 }])
  await using young = new Consumer({
    bootstrap,
    group: 'mixed',
    clientId: 'young',
    groupProtocol: 'consumer',
  })
  await using old = new Consumer({ bootstrap, group: 'mixed', clientId: 'old', heartbeatIntervalMs: 50 })
  for (const consumer of [young, old]) await consumer.subscribe('words').connect()
  await vi.waitFor(async () => {
    const { stdout } = await callCli(['group', 'describe', 'mixed', '--members', '--bootstrap', bootstrap])
    expect(stdout).toMatch(
      /^mixed is stable.*\nit uses the consumer protocol, with 1 classic member;.*\nMEMBER/,
    )
    expect(stdout).toMatch(/^young +\S+ +no +words:0-2 +words:0-2 +consumer /m)
    expect(stdout).toMatch(/^old +\S+ +no +words:3-5 +words:3-5 +classic /m)
  }, WAIT_MS)
})
