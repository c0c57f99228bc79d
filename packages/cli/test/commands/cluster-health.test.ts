import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster, startEmbeddedServer } from '@millrace/server'
import { afterEach, expect, test, vi } from 'vitest'
import { freePort } from '../../../../test/rig/free-port.ts'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { callCli } from '../run-cli.ts'
import { openTransaction } from '../transaction-rig.ts'

const health = ({ bootstrap }, ...args) => callCli(['cluster', 'health', ...args, '--bootstrap', bootstrap])

afterEach(() => void vi.restoreAllMocks())

function moveClockAhead(ms: number): void {
  vi.spyOn(Date, 'now').mockImplementation(() => new Date().getTime() + ms)
}

test('a healthy cluster exits with 0, and one without a broker with 1 unless warnings are ignored', async () => {
  await using cluster = await startCluster({ settings: PATIENT_WITH_BROKERS })
  await using admin = new Admin({ bootstrap: cluster.bootstrap })
  await admin.createTopics([{ name: 't', partitions: 3, replicationFactor: 3 }])
  await expect
    .poll(() => health(cluster))
    .toMatchObject({ code: 0, stdout: 'All is well: 3 brokers, 1 topic.\n' })

  await cluster.stop(3)
  await expect
    .poll(() => health(cluster))
    .toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^warning: Broker 3 is gone; [^]*millrace broker decommission 3/),
    })
  const ignored = await health(cluster, '--ignore-warnings', '--json')
  expect(JSON.parse(ignored.stdout)).toMatchObject({ level: 'warning', problems: [{ level: 'warning' }] })
  expect(ignored.code).toBe(0)
})

test('topics that one disk can lose are named with commands that fix them, and leave the exit code 0', async () => {
  await using cluster = await startCluster({ controllers: 1, settings: PATIENT_WITH_BROKERS })
  await using admin = new Admin({ bootstrap: cluster.bootstrap })
  const minimum = (count: number) => ({ 'min.insync.replicas': String(count) })
  await admin.createTopics([
    { name: 'usual' },
    { name: 'single', partitions: 3, replicationFactor: 1, configs: minimum(1) },
    { name: 'pair', replicationFactor: 2 },
    { name: 'strict-pair', replicationFactor: 2, configs: minimum(2) },
  ])
  const { code, stdout } = await health(cluster, '--json')
  const { level, problems } = JSON.parse(stdout)
  const commands = problems.map(({ command }) => command)
  expect([code, level]).toEqual([0, 'warning'])
  expect(commands.toSorted()).toEqual([
    'millrace partition reassign --topic pair --replication-factor 3 --wait',
    'millrace partition reassign --topic single --replication-factor 3 --wait',
    'millrace topic alter single --set min.insync.replicas=2',
  ])
  for (const command of commands) {
    const result = await callCli([...command.split(' ').slice(1), '--bootstrap', cluster.bootstrap])
    expect(result).toMatchObject({ code: 0 })
  }
  await expect.poll(() => health(cluster)).toMatchObject({ stdout: 'All is well: 3 brokers, 4 topics.\n' })
})

test('a group with lag is watched until its stall shows, or else the verdict says that it is partial', async () => {
  await using server = await startEmbeddedServer()
  await using admin = new Admin({ bootstrap: server.bootstrap })
  await using producer = new Producer({ bootstrap: server.bootstrap })
  await admin.createTopics([{ name: 'orders', partitions: 1 }])
  await producer.send('orders', { value: 'a' })
  await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 0 }])
  expect(await health(server, '--observe', '0s')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(
      /^No problem was found so far.\n\nThis verdict is partial:\n.*group billing/,
    ),
  })

  const watching = health(server)
  const stderr = vi.spyOn(process.stderr, 'write')
  await expect.poll(() => stderr.mock.calls.join()).toContain('watching for up to 45 s')
  moveClockAhead(30_000)
  expect(await watching).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('warning: Nobody reads orders for group billing, and 1 record waits.'),
  })
})

test('a long transaction is found without watching', async () => {
  await using server = await startEmbeddedServer()
  await using admin = new Admin({ bootstrap: server.bootstrap })
  await admin.createTopics([{ name: 'paid', partitions: 1 }])
  await using stack = new AsyncDisposableStack()
  stack.defer(await openTransaction(server.bootstrap, 'worker', 'paid'))
  moveClockAhead(31_000)
  const { code, stdout } = await health(server, '--observe', '0s')
  expect([code, stdout]).toEqual([1, expect.stringContaining('Transaction worker holds up the readers')])
})

test('a check that fails makes the health unknown, even if warnings are ignored', async () => {
  await using server = await startEmbeddedServer()
  vi.spyOn(Admin.prototype, 'describeReplicas').mockRejectedValue(new Error('no response'))
  const { code, stdout } = await health(server, '--observe', '0s', '--ignore-warnings', '--output', 'json')
  expect(JSON.parse(stdout)).toMatchObject({
    level: 'unknown',
    notChecked: ['The check of sizes and compaction has failed: no response'],
  })
  expect(code).toBe(1)
})

test('a user without permissions is told what the verdict leaves out', async () => {
  await using server = await startEmbeddedServer({
    settings: { 'authorizer.class.name': 'StandardAuthorizer' },
  })
  expect(await health(server)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/partial:\n.*only the topics and groups.*\n.*Describe on the cluster.\n$/),
  })
})

test('an unreachable cluster exits with 1', async () => {
  const result = await health({ bootstrap: `127.0.0.1:${await freePort()}` }, '--timeout', '500')
  expect(result).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('--bootstrap') })
})
