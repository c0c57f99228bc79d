/** The tests share one cluster of three brokers, and each starts without topics and cordons. */
import { Admin, BrokerError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { type RunningCluster, startCluster } from '@millrace/server'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { PATIENT_WITH_BROKERS } from '../../../../test/rig/patient-settings.ts'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { callCli } from '../run-cli.ts'

let cluster: RunningCluster
let admin: Admin

beforeAll(async () => {
  cluster = await startCluster({ controllers: 1, brokers: 3, settings: PATIENT_WITH_BROKERS })
  admin = new Admin({ bootstrap: cluster.bootstrap })
})
afterEach(async () => {
  await admin.deleteTopics((await admin.listTopics()).map(({ name }) => name))
  await expect.poll(() => admin.listTopics()).toEqual([])
  for (const id of await cordoned()) await cli(`broker uncordon ${id}`)
})
afterAll(async () => {
  await admin.close()
  await cluster.close()
})

async function cli(line: string, code = 0): Promise<string> {
  const result = await callCli([...line.split(' '), '--bootstrap', cluster.bootstrap])
  expect(result.code, result.stderr).toBe(code)
  return result.stdout + result.stderr
}

async function cordoned(): Promise<number[]> {
  const { brokers } = JSON.parse(await cli('broker list --output json'))
  return brokers.filter(({ isCordoned }) => isCordoned).map(({ nodeId }) => nodeId)
}

const create = (name: string, replicationFactor = 1) =>
  admin.createTopics([{ name, partitions: 6, replicationFactor }])

async function expectHolders(name: string, ids: number[]): Promise<void> {
  const holders = async () =>
    new Set((await admin.describeTopics([name]))[0].partitions.flatMap(({ replicas }) => replicas))
  await expect.poll(holders).toEqual(new Set(ids))
}

sampledTests(1, [
  ['resize prepare', 'resize forget', true],
  ['resize prepare', 'resize finish', false],
  ['rebalance', 'rebalance', true],
] as const)('after %s a broker stays empty, until %s lists it', async (shrink, keep, hasReplicas) => {
  if (hasReplicas) await create('early')
  await cli(`cluster ${shrink} --brokers 1,2`)
  await create('late')
  await expectHolders('late', [1, 2])
  expect(await cli(`cluster ${keep} --brokers 1,2,3`)).toContain('lifted the cordon of broker 3')
  await create('wide', 3)
})

test('a cordoned broker is shown, and no plan gives it a replica', async () => {
  await cli('broker cordon 3')
  expect(await cli('broker list')).toMatch(/3 +cordoned/)
  expect(await cli('cluster describe')).toContain('2 up, 1 cordoned')
  expect(await cli('topic create wide --replication-factor 3', 1)).toContain('millrace broker uncordon 3')
  await create('orders')
  expect(await cli('cluster rebalance')).toContain('warning: a cordon keeps new replicas off broker 3')
  await cli('broker decommission 2')
  await expectHolders('orders', [1])
})

test('a dry run, a refused shrink and a failed one leave the cordons as they were', async () => {
  await create('orders')
  await cli('broker cordon 2')
  await cli('cluster rebalance --brokers 1,2 --dry-run')
  await cli('cluster rebalance --brokers 7 --wait-timeout 0s', 1)
  using spy = vi.spyOn(Admin.prototype, 'alterPartitionReassignments')
  spy.mockRejectedValueOnce(new BrokerError(ErrorCode.POLICY_VIOLATION, 'reassign'))
  expect(await cli('cluster resize prepare --brokers 1', 1)).toContain('lifted the cordon of broker 3')
  await create('wide', 2)
  expect(await cli('cluster resize prepare --brokers 1', 1)).toContain('only 1 broker would be left')
  expect(await cordoned()).toEqual([2])
})

test('decommission lifts only its own cordon, so a script can move replicas back', async () => {
  await create('orders')
  expect(await cli('broker decommission 3')).toMatch(/cordoned broker 3.*moving.*millrace broker cordon 3/s)
  await admin.alterPartitionReassignments([{ topic: 'orders', partition: 0, replicas: [3] }])
  await expectHolders('orders', [1, 2, 3])
  await cli('broker cordon 3')
  await cli('broker decommission 3')
  expect(await cordoned()).toEqual([3])
})

test.for(['INVALID_CONFIG', 'CLUSTER_AUTHORIZATION_FAILED'] as const)(
  'a drain goes on with a warning if the cordon gets %s',
  async (code) => {
    await create('orders')
    using spy = vi.spyOn(Admin.prototype, 'alterConfigs')
    spy.mockRejectedValue(new BrokerError(ErrorCode[code], 'alter configs'))
    expect(await cli('cluster resize prepare --brokers 1,2')).toContain("warning: broker 3 can't be cordoned")
    await expectHolders('orders', [1, 2])
  },
)
