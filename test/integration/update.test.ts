/** A cluster of an earlier release is updated node by node, as docs/operate/operations.md says, while records and topics are written. */
import { expect, it } from 'vitest'
import { VerdictCode } from '@millrace/checker'
import { Producer } from '@millrace/producer-client'
import { Cluster, type ClusterNode } from '../rig/cluster.ts'
import { kafkaTool, prepareKafkaTools } from '../rig/group-member.ts'
import { installedMain } from '../rig/installed-main.ts'
import { runMillrace } from '../rig/millrace-run.ts'
import { PATIENT_WITH_BROKERS } from '../rig/patient-settings.ts'
import { RecordStream } from '../rig/record-stream.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { runTool } from '../rig/tool.ts'

/** It knows no feature levels. */
const RELEASE = installedMain('729e1df')
/** It knows feature level 4. */
const LAST_RELEASE = installedMain('3463568')
const PATIENCE = { timeout: WAIT_MS, interval: 100 }

const HOLD = ['--set', 'feature.level.hold=0']

prepareKafkaTools()

async function restart(node: ClusterNode, main: string, args: readonly string[] = []): Promise<void> {
  expect(await node.stop(), node.output).toBe(0)
  node.main = main
  node.moreArgs = args
  await node.spawn()
}

it('nothing is lost, the feature level rises with the last node, and old nodes are refused then', async () => {
  const released = RELEASE
  await using cluster = await Cluster.start({
    main: released,
    settings: { ...PATIENT_WITH_BROKERS, 'http.listeners': '' },
  })
  await using admin = cluster.admin()
  await using stream = await RecordStream.open(cluster.bootstrap, 'load')
  const level = async (): Promise<number> => (await admin.describeFeatures())[0]?.level ?? 0
  const inSync = async (): Promise<number> =>
    (await admin.describeTopics(['load']))[0]!.partitions[0]!.isr.length

  for (const node of [...cluster.controllers, ...cluster.brokers]) {
    await stream.nextAcknowledged(100)
    // A change of metadata, which nodes of both versions have to read.
    await admin.createTopics([{ name: `before-${node.id}`, partitions: 1, replicationFactor: 3 }])
    expect(await level()).toBe(0)
    await restart(node, installedMain())
    await stream.slowDuring(node.ready())
    await expect.poll(inSync, PATIENCE).toBe(3)
  }
  await expect.poll(level, PATIENCE).toBe(5)
  await stream.nextAcknowledged(100)
  const { code, text, failed } = await stream.verdict()
  expect({ code, failed }, text).toEqual({ code: VerdictCode.ok, failed: [] })
  expect(cluster.nodes.filter(({ alive }) => !alive)).toEqual([])

  const described = await runMillrace(['cluster', 'describe', '--bootstrap', cluster.bootstrap])
  expect(described.output).toMatch(
    /^level +millrace\.version 5, transaction\.version 2, group\.version 1, share\.version 2$/m,
  )
  const tool = kafkaTool('org.apache.kafka.tools.FeatureCommand', [
    '--bootstrap-server',
    cluster.bootstrap,
    'describe',
  ])
  if (tool !== null) {
    const { stdout, stderr } = await runTool(tool[0]!, tool.slice(1))
    expect(stdout.toString(), stderr).toMatch(/millrace\.version.*FinalizedVersionLevel: 5\b/)
  }

  const active = await cluster.activeController(admin)
  const broker = cluster.brokers[0]!
  const controller = cluster.controllers.find((node) => node !== active)!
  for (const node of [broker, controller]) {
    await restart(node, released)
    await expect.poll(() => node.output, PATIENCE).toContain('UNSUPPORTED_VERSION')
    await expect
      .poll(() => cluster.controllers.map(({ output }) => output).join(''), PATIENCE)
      .toMatch(new RegExp(`"refusedNode":${node.id}\\b.*too old for this cluster`))
  }
  await expect.poll(() => broker.endedByItself, PATIENCE).toBe(1)
})

it('with a held level an update can be undone, and only an upgrade closes the way back', async () => {
  const released = RELEASE
  const settings = {
    ...PATIENT_WITH_BROKERS,
    'http.listeners': '',
    'offsets.topic.num.partitions': 1,
  }
  await using cluster = await Cluster.start({ controllers: 1, brokers: 2, main: released, settings })
  await using admin = cluster.admin()
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  await admin.createTopics([{ name: 'load', partitions: 1, replicationFactor: 2 }])
  const [firstBroker] = cluster.brokers
  const bootstrap = `127.0.0.1:${firstBroker!.port}`
  const feature = (...args: string[]) => runMillrace(['feature', ...args, '--bootstrap', bootstrap])
  const level = async (): Promise<number> => (await admin.describeFeatures())[0]?.level ?? 0
  const inSync = async (): Promise<number> =>
    (await admin.describeTopics(['load']))[0]!.partitions[0]!.isr.length
  let steps = 0
  const move = async (node: ClusterNode, main: string, args: readonly string[] = []): Promise<void> => {
    await restart(node, main, args)
    await node.ready()
    await expect.poll(inSync, PATIENCE).toBe(2)
    // Records, metadata and a commit, which the next version on each node has to read.
    expect(await producer.send('load', { value: `${steps}` })).toMatchObject({ offset: steps })
    steps += 1
    await admin.createTopics([{ name: `step-${steps}`, partitions: 1, replicationFactor: 2 }])
    await admin.alterGroupOffsets('readers', [{ topic: 'load', partition: 0, offset: steps }])
    expect(await level()).toBe(0)
  }
  const order = [...cluster.controllers, ...cluster.brokers]

  for (const node of order) {
    if (node === order.at(-1)) expect((await feature('upgrade')).output).toContain(`version 5: ${node.id}.`)
    await move(node, installedMain(), HOLD)
  }
  expect((await feature('upgrade', '--dry-run')).output).toContain('can rise from 0 to 5')

  for (const node of order.toReversed()) await move(node, released)
  expect((await feature('upgrade')).output).toContain('Upgrade every node first')
  expect(await admin.listGroupOffsets('readers')).toMatchObject([{ offset: steps }])

  // One node with the key is enough, even a broker.
  for (const node of order) await move(node, installedMain(), node === firstBroker ? HOLD : [])
  const upgrade = ['--bootstrap-server', bootstrap, 'upgrade', '--feature', 'millrace.version=1']
  const tool = kafkaTool('org.apache.kafka.tools.FeatureCommand', upgrade)
  if (tool !== null) {
    const { stdout, stderr } = await runTool(tool[0]!, tool.slice(1))
    expect(stdout.toString(), stderr).toContain('millrace.version was upgraded to 1.')
  }
  expect((await feature('upgrade')).output).toMatch(/has risen from [01] to 5/)
  const read = await runMillrace([
    'consume',
    'load',
    '--from',
    'earliest',
    '--exit-at-end',
    '--bootstrap',
    bootstrap,
  ])
  expect(read.output).toContain(Array.from({ length: steps }, (_, step) => step).join('\n'))

  await restart(firstBroker!, released)
  await expect.poll(() => firstBroker!.endedByItself, PATIENCE).toBe(1)
  expect(firstBroker!.output).toContain('UNSUPPORTED_VERSION')
})

it('a rolling upgrade from the last release, its rollback and a second upgrade lose nothing', async () => {
  const [released, current] = [LAST_RELEASE, installedMain()]
  const settings = {
    ...PATIENT_WITH_BROKERS,
    'http.listeners': '',
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    // Each version has to read the other's snapshots, too.
    'metadata.log.max.record.bytes.between.snapshots': 2048,
    'feature.level.hold': 4,
  }
  await using cluster = await Cluster.start({ main: released, settings })
  await using admin = cluster.admin()
  await using stream = await RecordStream.open(cluster.bootstrap, 'load')
  await using producer = new Producer({ bootstrap: cluster.bootstrap, transactionalId: 'steps' })
  await admin.createTopics([{ name: 'steps', partitions: 1, replicationFactor: 3 }])
  const names = ['load', 'steps']
  const notInSync = async (): Promise<string[]> =>
    (await admin.describeTopics(names))
      .filter(({ partitions }) => partitions.some(({ isr }) => isr.length < 3))
      .map(({ name }) => name)
  const values: string[] = []
  const write = async (): Promise<void> => {
    const value = `step-${values.length}`
    await stream.nextAcknowledged(100)
    await admin.createTopics([{ name: value, partitions: 1, replicationFactor: 3 }])
    await producer.transaction((transaction) => transaction.send('steps', { value }))
    await admin.alterGroupOffsets('readers', [{ topic: 'load', partition: 0, offset: values.push(value) }])
    await admin.alterConfigs([{ type: 'group', name: value, set: { 'share.auto.offset.reset': 'earliest' } }])
    names.push(value)
  }
  await write()
  names.push('__consumer_offsets', '__transaction_state')
  const order = [...cluster.controllers, ...cluster.brokers]

  for (const main of [current, released, current]) {
    for (const node of main === current ? order : order.toReversed()) {
      // One node of each role is killed, so that the other version recovers its logs and its flush journal.
      if (node === order[0] || node === order.at(-1)) {
        await node.kill()
        node.main = main
        await node.spawn()
      } else await restart(node, main)
      await stream.slowDuring(node.ready())
      await expect.poll(notInSync, PATIENCE).toEqual([])
      expect(await admin.listGroupOffsets('readers')).toMatchObject([{ offset: values.length }])
      await write()
    }
  }

  const { code, text, failed } = await stream.verdict()
  expect({ code, failed }, text).toEqual({ code: VerdictCode.ok, failed: [] })
  const read = await runMillrace([
    'consume',
    'steps',
    '--from',
    'earliest',
    '--exit-at-end',
    '--bootstrap',
    cluster.bootstrap,
  ])
  expect(read.output.match(/step-\d+/g)).toEqual(values)
  const described = await admin.describeConfigs(values.map((name) => ({ type: 'group', name })))
  const resets = described.map(
    ({ configs }) => configs.find(({ name }) => name === 'share.auto.offset.reset')?.value,
  )
  expect(resets).toEqual(values.map(() => 'earliest'))
  expect(cluster.nodes.filter(({ alive }) => !alive)).toEqual([])
})
