/** A cluster that starts on the last release, and whose nodes change their release while producers and a group run. */
import type { Admin } from '@millrace/client'
import { VerdictCode } from '@millrace/checker'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect } from 'vitest'
import { Cluster, type ClusterNode } from '../rig/cluster.ts'
import { installedMain } from '../rig/installed-main.ts'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { runMillrace } from '../rig/millrace-run.ts'
import { PATIENT_CLIENT, PATIENT_WITH_BROKERS } from '../rig/patient-settings.ts'
import { RecordStream } from '../rig/record-stream.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

export const [RELEASED, CURRENT] = [installedMain(LAST_RELEASE.commit), installedMain()]
export const PATIENCE = { timeout: WAIT_MS, interval: 100 }

const SETTINGS = {
  ...PATIENT_WITH_BROKERS,
  'http.listeners': '',
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  // Each release has to read the other's snapshots, too.
  'metadata.log.max.record.bytes.between.snapshots': 2048,
}
const RESET = 'share.auto.offset.reset'

export class UpgradedCluster implements AsyncDisposable {
  readonly cluster: Cluster
  readonly admin: Admin
  readonly #resources: AsyncDisposableStack
  readonly #stream: RecordStream
  readonly #producer: Producer
  /** The values that the group has received, in order. */
  readonly #consumed: number[] = []
  /** Each step names a topic, a group with a config, and the record of a transaction. */
  readonly #steps: string[] = []

  private constructor(cluster: Cluster, stream: RecordStream, resources: AsyncDisposableStack) {
    this.cluster = cluster
    this.#stream = stream
    this.#resources = resources
    const options = { bootstrap: cluster.bootstrap, ...PATIENT_CLIENT }
    this.admin = resources.use(cluster.admin())
    this.#producer = resources.use(new Producer({ ...options, transactionalId: 'steps' }))
    const consumer = resources.use(new Consumer({ ...options, group: 'readers' }))
    consumer.run('load', ({ value }) => void this.#consumed.push(Number(String(value))), { from: 'earliest' })
  }

  /** @param settings for every node, in both releases */
  static async start(settings: Readonly<Record<string, number>> = {}): Promise<UpgradedCluster> {
    await using resources = new AsyncDisposableStack()
    const cluster = resources.use(
      await Cluster.start({ main: RELEASED, settings: { ...SETTINGS, ...settings } }),
    )
    const stream = resources.use(await RecordStream.open(cluster.bootstrap, 'load'))
    await using admin = cluster.admin()
    await admin.createTopics([{ name: 'steps', partitions: 1, replicationFactor: 3 }])
    return new UpgradedCluster(cluster, stream, resources.move())
  }

  /** Writes state that both releases have to read. */
  async writeStep(): Promise<void> {
    const name = `step-${this.#steps.length}`
    await this.#stream.nextAcknowledged(100)
    await this.admin.createTopics([{ name, partitions: 1, replicationFactor: 3 }])
    await this.#producer.transaction((transaction) => transaction.send('steps', { value: name }))
    await this.admin.alterConfigs([{ type: 'group', name, set: { [RESET]: 'earliest' } }])
    this.#steps.push(name)
    // The group keeps up, so it reads in every mix of releases.
    const acknowledged = this.#stream.acknowledged
    await expect.poll(() => this.#consumed.length, PATIENCE).toBeGreaterThanOrEqual(acknowledged)
  }

  async featureLevel(): Promise<number> {
    return (await this.admin.describeFeatures()).find(({ name }) => name === 'millrace.version')!.level
  }

  /** Starts a stopped node with this release, waits for its replicas, and writes a step. */
  async resume(node: ClusterNode, main: string): Promise<void> {
    node.main = main
    await node.spawn()
    await this.#stream.slowDuring(node.ready())
    await expect.poll(() => this.#underReplicated(), PATIENCE).toEqual([])
    await this.writeStep()
  }

  async restart(node: ClusterNode, main: string): Promise<void> {
    expect(await node.stop(), node.output).toBe(0)
    await this.resume(node, main)
  }

  /** Ends the traffic, and prints the counts. */
  async expectNothingLostOrDuplicated(): Promise<void> {
    const { admin, cluster } = this
    const [consumed, steps] = [this.#consumed, this.#steps]
    const { code, text, failed } = await this.#stream.verdict()
    expect({ code, failed }, text).toEqual({ code: VerdictCode.ok, failed: [] })
    const acknowledged = this.#stream.acknowledged
    await expect
      .poll(() => admin.listGroupOffsets('readers'), PATIENCE)
      .toMatchObject([{ offset: acknowledged }])
    const distinct = new Set(consumed).size
    console.log(
      `${steps.length - 1} restarts: ${acknowledged} records acknowledged, ${consumed.length} consumed, ` +
        `${acknowledged - distinct} lost, ${consumed.length - distinct} duplicated; ${steps.length} transactions`,
    )
    expect(consumed).toEqual(Array.from({ length: acknowledged }, (_, value) => value))
    expect(await this.#readSteps()).toEqual(steps)
    const groups = await admin.describeConfigs(steps.map((name) => ({ type: 'group', name })))
    const resets = groups.map(({ configs }) => configs.find(({ name }) => name === RESET)?.value)
    expect(resets).toEqual(steps.map(() => 'earliest'))
    expect(cluster.nodes.filter(({ alive }) => !alive)).toEqual([])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync()
  }

  async #underReplicated(): Promise<string[]> {
    const names = ['load', 'steps', '__consumer_offsets', '__transaction_state', ...this.#steps]
    return (await this.admin.describeTopics(names))
      .filter(({ partitions }) => partitions.some(({ isr }) => isr.length < 3))
      .map(({ name }) => name)
  }

  async #readSteps(): Promise<string[]> {
    const args = [
      'consume',
      'steps',
      '--from',
      'earliest',
      '--exit-at-end',
      '--bootstrap',
      this.cluster.bootstrap,
    ]
    return (await runMillrace(args)).output.match(/step-\d+/g) ?? []
  }
}
