import { Admin } from '@millrace/client'
import { startCluster, startEmbeddedServer } from '@millrace/server'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../../../test/rig/free-port.ts'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { callCli } from '../run-cli.ts'

const canStop = ({ bootstrap }, ...args) => callCli(['broker', 'can-stop', ...args, '--bootstrap', bootstrap])
const failure = (text, code = 1) => ({ code, stderr: expect.stringContaining(text) })

volumeTest(
  'a broker waits for the one before it, and a controller counts no voter that has just stopped',
  async () => {
    await using cluster = await startCluster({ settings: PATIENT_WITH_BROKERS })
    await using admin = new Admin({ bootstrap: cluster.bootstrap })
    await admin.createTopics([
      { name: 't', partitions: 1, replicationFactor: 3, configs: { 'min.insync.replicas': '2' } },
    ])
    await cluster.stop(3)
    const waiting = canStop(cluster, '1', '--wait')
    const stderr = vi.spyOn(process.stderr, 'write')
    await expect.poll(() => stderr.mock.calls.join()).toContain('broker 3 is unreachable or behind')
    await cluster.restart(3)
    expect(await waiting).toMatchObject({ code: 0, stdout: 'node 1 can stop\n' })
    await expect.poll(async () => (await admin.describeTopics(['t']))[0].partitions[0].isr).toHaveLength(3)

    const { leaderId } = await admin.describeQuorum()
    const [stopped, next] = [101, 102, 103].filter((id) => id !== leaderId)
    await cluster.stop(stopped)
    expect(await canStop(cluster, String(next), '--wait-timeout', '1s')).toMatchObject(
      failure(`controller ${stopped} is unreachable or behind`),
    )
  },
)

test('a single node does not wait for what never comes, and bad input is refused', async () => {
  await using server = await startEmbeddedServer()
  const id = String(server.nodeId)
  expect(await canStop(server, id, '--wait')).toMatchObject(failure('--ignore-unavoidable'))
  const accepted = await canStop(server, id, '--ignore-unavoidable', '--output', 'json')
  expect(JSON.parse(accepted.stdout)).toMatchObject({
    canStop: true,
    warnings: [expect.stringContaining('1 voter')],
  })
  expect(await canStop(server, '77', '--wait')).toMatchObject(failure('no broker or controller 77'))
  expect(await canStop(server, id, '--wait-timeout', '90')).toMatchObject(failure('with its unit', 2))
})

test('the wait outlasts a time in which no broker answers', async () => {
  const bootstrap = `127.0.0.1:${await freePort()}`
  const short = ['1', '--timeout', '500', '--ignore-unavoidable']
  expect(await canStop({ bootstrap }, ...short, '--wait-timeout', '0s')).toMatchObject(failure('--bootstrap'))
  const waiting = canStop({ bootstrap }, ...short, '--wait')
  const stderr = vi.spyOn(process.stderr, 'write')
  await expect.poll(() => stderr.mock.calls.join()).toContain('connect to the cluster')
  const server = await startEmbeddedServer({ settings: { listeners: bootstrap } })
  onTestFinished(() => server.close())
  expect(await waiting).toMatchObject({ code: 0, stdout: 'node 1 can stop\n' })
})

test('a user who sees only some topics gets no verdict', async () => {
  await using server = await startEmbeddedServer({
    settings: { 'authorizer.class.name': 'StandardAuthorizer' },
  })
  expect(await canStop(server, '1', '--wait')).toMatchObject(failure('may not describe all topics'))
})
