import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ONE_THREAD_SETTINGS } from '@millrace/base'
import { Admin } from '@millrace/client'
import { startServer } from '@millrace/server'
import { expect, test } from 'vitest'
import { freePort } from '../../../../test/rig/free-port.ts'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { callCli } from '../run-cli.ts'

test('a cluster grows, shrinks and grows again with the old folder, and forgets no broker with replicas', async () => {
  await using running = new AsyncDisposableStack()
  const folder = running.adopt(mkdtempSync(join(tmpdir(), 'millrace-resize-')), (path) =>
    rmSync(path, { recursive: true }),
  )
  const controller = `127.0.0.1:${await freePort()}`
  const start = async (id: number) => {
    const settings = {
      ...ONE_THREAD_SETTINGS,
      ...PATIENT,
      'node.id': id,
      'log.dirs': join(folder, `node-${id}`),
      'controller.quorum.voters': `0@${controller}`,
      'process.roles': id === 0 ? 'broker,controller' : 'broker',
      listeners: `PLAINTEXT://127.0.0.1:${await freePort()}${id === 0 ? `,CONTROLLER://${controller}` : ''}`,
    }
    return running.adopt(await startServer({ settings }), (node) => node.close())
  }
  const { bootstrap } = await start(0)
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: 'orders', partitions: 2, replicationFactor: 1 }])
  const holders = async () =>
    (await admin.describeTopics(['orders']))[0].partitions
      .flatMap(({ replicas }) => replicas)
      .sort((a, b) => a - b)
  const resize = async (line: string, code: number, text: string): Promise<void> => {
    const result = await callCli(['cluster', 'resize', ...line.split(' '), '--bootstrap', bootstrap])
    expect(result.stdout + result.stderr).toContain(text)
    expect(result.code).toBe(code)
  }

  await resize('finish --brokers 0,1 --wait-timeout 0s', 1, 'broker 1 must start')
  let second = await start(1)
  // An empty broker may leave although broker 7 is down.
  await resize('prepare --brokers 0,7 --wait-timeout 0s', 0, 'no replica is left on broker 1')
  await resize('forget --brokers 0,1', 0, 'no broker has to leave')
  await expect.poll(holders).toEqual([0, 0])
  await resize('finish --brokers 0,1', 0, 'rebalanced')
  await expect.poll(holders).toEqual([0, 1])

  await admin.createTopics([{ name: 'movable', assignments: [[0, 1]] }])
  await resize('prepare --brokers 1', 2, 'broker 0 is also a controller')
  await resize('forget --brokers 0 --wait-timeout 0s', 1, 'broker 1 must stop')
  await second.close()
  await expect.poll(async () => (await admin.listBrokers()).some(({ isFenced }) => isFenced)).toBe(true)
  await resize('forget --brokers 0 --wait-timeout 0s', 1, 'replicas are left on the stopped broker 1')

  // An offline partition holds up no other move.
  const third = await start(2)
  await resize('finish --brokers 0,2', 1, 'Start broker 1 again, and repeat the resize')
  const movable = async () => new Set((await admin.describeTopics(['movable']))[0].partitions[0].replicas)
  await expect.poll(movable).toEqual(new Set([0, 2]))
  await admin.deleteTopics(['movable'])
  await expect.poll(() => admin.listTopics()).toHaveLength(1)
  await resize('prepare --brokers 0 --wait-timeout 0s', 1, "can't be copied without a leader")

  second = await start(1)
  await resize('prepare --brokers 0', 0, 'no replica is left on brokers 1')
  await expect.poll(holders).toEqual([0, 0])
  await second.close()
  await third.close()
  await resize('finish --brokers 0', 0, 'the cluster has unregistered brokers 1')
  await expect.poll(() => admin.listBrokers()).toHaveLength(1)

  await start(1)
  const { stdout } = await callCli(
    `cluster resize finish --brokers 0,1 --output json --bootstrap ${bootstrap}`.split(' '),
  )
  expect(JSON.parse(stdout)).toEqual({ step: 'finish', leaving: [] })
  await expect.poll(holders).toEqual([0, 1])
})
