/** The controllers lose their disks, and `millrace quorum recover` brings the cluster back (docs/operate/backup.md). */
import { cpSync, existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { Cluster, type ClusterNode } from '../rig/cluster.ts'
import { runMillrace } from '../rig/millrace-run.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const PATIENCE = { timeout: WAIT_MS, interval: 100 }
const settings = { ...PATIENT, 'http.listeners': '' }

async function write({ bootstrap }: Cluster, value: string) {
  await using producer = new Producer({ bootstrap })
  await producer.send('orders', { value })
}

async function fill(cluster: Cluster) {
  await using admin = cluster.admin()
  await admin.createTopics([{ name: 'orders', partitions: 1, replicationFactor: 2 }])
  await write(cluster, 'before')
}

async function expectWhole(cluster: Cluster) {
  await write(cluster, 'after')
  const read = await runMillrace(['consume', 'orders', '--exit-at-end', '--bootstrap', cluster.bootstrap])
  expect(read.output).toMatch(/before\n.*after\n/)
  for (const { data } of cluster.brokers) expect(readdirSync(data).join()).not.toContain('-stray')
}

async function recover(target: ClusterNode, from: readonly ClusterNode[], ...flags: string[]) {
  const args = ['quorum', 'recover', target.data, '--from', ...from.map(({ data }) => data), ...flags]
  return (await runMillrace(args)).output
}

it('a controller without its metadata stops, and is rebuilt from the brokers', async () => {
  await using cluster = await Cluster.start({ controllers: 1, brokers: 2, settings })
  const { brokers } = cluster
  const controller = cluster.node(101)
  await fill(cluster)
  await controller.kill()
  rmSync(join(controller.data, '__cluster_metadata-0'), { recursive: true })
  await controller.spawn()
  await expect.poll(() => controller.alive, PATIENCE).toBe(false)
  expect(controller.output).toContain('millrace quorum recover')

  expect(await recover(controller, brokers)).toContain('is in use')
  for (const broker of brokers) await broker.stop()
  expect(await recover(controller, cluster.nodes)).toContain('belong to different clusters')
  expect(await recover(controller, brokers, '--execute')).toContain('is not empty')
  controller.wipe()
  expect(await recover(controller, brokers)).toContain('with 1 topic')
  expect(existsSync(controller.data)).toBe(false)
  expect(await recover(controller, brokers, '--execute')).toContain('Start node 101')
  await cluster.startAll()
  await expectWhole(cluster)
})

it('a controller from an old backup stops, and is rebuilt from the brokers that did not follow it', async () => {
  await using cluster = await Cluster.start({ controllers: 1, brokers: 3, settings })
  const [controller, stale] = [cluster.node(101), cluster.node(3)]
  const current = [cluster.node(1), cluster.node(2)]
  const backup = `${controller.data}-backup`
  for (const node of [stale, controller]) await node.stop()
  cpSync(controller.data, backup, { recursive: true })
  await controller.spawn()
  await fill(cluster)
  for (const node of [...current, controller]) await node.kill()
  controller.wipe()
  cpSync(backup, controller.data, { recursive: true })
  for (const node of [controller, stale]) await node.spawn()
  await stale.ready()
  await current[0]!.spawn()
  await expect.poll(() => controller.alive, PATIENCE).toBe(false)
  expect(controller.output).toMatch(/old backup.*millrace quorum recover/)

  for (const node of [stale, current[0]!]) await node.kill()
  controller.wipe()
  expect(await recover(controller, cluster.brokers, '--execute')).toContain('conflicting metadata')
  expect(await recover(controller, current, '--allow-missing', '--execute')).toContain('Start node 101')
  stale.wipe()
  await cluster.startAll()
  await expectWhole(cluster)
})

it('the last of three controllers and the last replica are enough', async () => {
  await using cluster = await Cluster.start({ controllers: 3, brokers: 2, settings })
  await fill(cluster)
  for (const node of cluster.nodes) await node.kill()
  for (const id of [101, 102, 2]) cluster.node(id).wipe()
  const [controller, left] = [cluster.node(101), [cluster.node(103), cluster.node(1)]]
  expect(await recover(controller, left)).toContain('--node-id: 101, 102, 103')
  const flags = ['--node-id', '101', '--execute']
  expect(await recover(controller, left, ...flags)).toContain('brokers are missing: 2')
  expect(await recover(controller, left, ...flags, '--allow-missing')).toContain('not compared: 2')
  // The intact replica registers first, and must not leave the ISR to the empty one.
  for (const node of [controller, ...left]) await node.spawn()
  await cluster.node(1).ready()
  await cluster.startAll()
  await expectWhole(cluster)
  await using admin = cluster.admin()
  await expect.poll(async () => (await admin.describeQuorum()).voters, PATIENCE).toHaveLength(3)
})

it('an emptied controller that lists only itself is stopped by the leader of the others', async () => {
  await using cluster = await Cluster.start({ controllers: 3, brokers: 1, settings })
  await using admin = cluster.admin()
  const { clusterId } = await admin.describeCluster()
  const leader = await cluster.activeController(admin)
  const emptied = cluster.controllers.find((node) => node !== leader)!
  await emptied.kill()
  emptied.wipe()
  emptied.moreArgs = ['--controllers', `${emptied.id}@127.0.0.1:${emptied.port}`, `--cluster-id=${clusterId}`]
  await emptied.spawn()
  await expect.poll(() => emptied.alive, PATIENCE).toBe(false)
  expect(emptied.output).toContain('If a majority of the old controllers runs')
})

it('a broker with a newer snapshot than the recovered copy says why it does not start', async () => {
  const often = {
    ...settings,
    'metadata.log.max.record.bytes.between.snapshots': 1024,
    'metadata.log.segment.bytes': 1024,
  }
  await using cluster = await Cluster.start({ controllers: 1, brokers: 2, settings: often })
  const [controller, ahead, behind] = [cluster.node(101), cluster.node(1), cluster.node(2)]
  await behind.stop()
  await using admin = cluster.admin()
  for (let topic = 0; topic < 10; topic++)
    await admin.createTopics([{ name: `later-${topic}`, partitions: 10, replicationFactor: 1 }])
  for (const node of [ahead, controller]) await node.stop()
  controller.wipe()
  await recover(controller, [behind], '--allow-missing', '--execute')
  for (const node of [controller, ahead]) await node.spawn()
  await expect.poll(() => ahead.output, PATIENCE).toContain('has lost committed metadata')
})
