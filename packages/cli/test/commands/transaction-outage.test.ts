import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '@millrace/server'
import { expect, onTestFinished, test } from 'vitest'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { callCli } from '../run-cli.ts'

test('a transaction that cannot end names the partitions that take no marker', async () => {
  const cluster = await startCluster({
    controllers: 1,
    brokers: 2,
    settings: { ...PATIENT_WITH_BROKERS, 'transaction.state.log.min.isr': 1 },
  })
  onTestFinished(() => cluster.close())
  const { bootstrap } = cluster
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([
    { name: 'fine', assignments: [[1, 2]], configs: { 'min.insync.replicas': '1' } },
    { name: 'lost', assignments: [[2]], configs: { 'min.insync.replicas': '1' } },
    { name: 'thin', assignments: [[1, 2]], configs: { 'min.insync.replicas': '2' } },
  ])
  await using producer = new Producer({ bootstrap, transactionalId: 'payer' })
  await producer.transaction(async (tx) => {
    for (const topic of ['fine', 'lost', 'thin']) await tx.send(topic, { value: 'x' })
    await cluster.stop(2)
  })
  const describe = async (...flags: string[]) =>
    (await callCli(['transaction', 'describe', 'payer', '--bootstrap', bootstrap, ...flags])).stdout
  await expect
    .poll(async () => JSON.parse(await describe('--output', 'json')).partitions)
    .toMatchObject([
      { topic: 'fine', problem: null },
      { topic: 'lost', problem: 'no leader' },
      { topic: 'thin', problem: 'too few in-sync replicas (1 of 2)' },
    ])
  const text = await describe()
  expect(text).toContain("it can't end until lost-0 and 1 more accept writes")
  expect(text).toMatch(/lost +0 +\? +\? +coordinator +no leader/)
})
