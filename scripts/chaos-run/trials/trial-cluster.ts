/** Three combined nodes under load, and the conditions under which they count as repaired. */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { HistoryRecorder } from '@millrace/checker'
import { type Admin, MillraceError, partitionName } from '@millrace/client'
import { Cluster, type ClusterNode } from '../../../test/rig/cluster.ts'
import { PATIENT_WITH_BROKERS } from '../../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { ClusterEye } from '../cluster-eye.ts'
import { Workload } from '../workload.ts'
import { METADATA_LOG } from './data-files.ts'
import { COMPACTED_TOPIC, KeyedWriter } from './keyed-writer.ts'
import { replicaDifference } from './replica-difference.ts'

/** The cluster did not repair itself, or lost something. */
export class TrialFailure extends Error {
  override readonly name = 'TrialFailure'
}

/** With these, every kind of file appears within seconds, and the scrubber comes by soon. */
const SETTINGS = {
  ...PATIENT_WITH_BROKERS,
  'log.scrub.interval.ms': 1000,
  'log.scrub.bytes.per.second': 2 ** 25,
  'log.roll.ms': 4000,
  'log.index.interval.bytes': 512,
  'log.segment.delete.delay.ms': 1000,
  'log.cleaner.backoff.ms': 2000,
  'log.flush.offset.checkpoint.interval.ms': 1000,
  'log.flush.journal.bytes': 2 ** 20,
  'log.flush.journal.min.partitions': 1,
  'metadata.log.max.snapshot.interval.ms': 5000,
  'metadata.log.segment.bytes': 8192,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
}
const PLAIN_TOPIC = 'plain'
const PLAIN_PARTITIONS = 2
const COMPACTED_TOPICS = [COMPACTED_TOPIC, '__consumer_offsets', '__transaction_state']
const PARTITIONS = [
  ...Array.from({ length: PLAIN_PARTITIONS }, (_, partition) => ({ topic: PLAIN_TOPIC, partition })),
  ...COMPACTED_TOPICS.map((topic) => ({ topic, partition: 0 })),
]
/** Leaves half of two cores to the nodes that restart. */
const SLOWDOWN = 4
const POLL_MS = 200
const CALL = { timeoutMs: 5000 }
const NEVER = new AbortController().signal

export class TrialCluster implements AsyncDisposable {
  readonly nodes: readonly ClusterNode[]
  readonly #cluster: Cluster
  readonly #admin: Admin
  readonly #eye: ClusterEye
  readonly #workload: Workload
  readonly #keyed: KeyedWriter
  #writing: Promise<unknown> = Promise.resolve()

  private constructor(cluster: Cluster, recorder: HistoryRecorder, seed: number) {
    const { bootstrap } = cluster
    this.nodes = cluster.nodes
    this.#cluster = cluster
    this.#admin = cluster.admin()
    this.#eye = new ClusterEye({ bootstrap, topics: [PLAIN_TOPIC, ...COMPACTED_TOPICS], nodes: [] })
    this.#keyed = new KeyedWriter(bootstrap, this.#admin, recorder)
    this.#workload = new Workload({
      bootstrap,
      topics: [PLAIN_TOPIC],
      partitions: PLAIN_PARTITIONS,
      replicationFactor: 3,
      idempotent: true,
      kcat: null,
      transactionSeed: seed,
      slowdown: SLOWDOWN,
      recorder,
    })
  }

  static async start(recorder: HistoryRecorder, seed: number): Promise<TrialCluster> {
    const cluster = await Cluster.start({ combined: true, ownProcessGroups: true, settings: SETTINGS })
    return new TrialCluster(cluster, recorder, seed)
  }

  /** Resolves when the logs have several segments. */
  async startLoad(): Promise<void> {
    const configs = { 'cleanup.policy': 'compact' }
    await this.#admin.createTopics([{ name: COMPACTED_TOPIC, partitions: 1, replicationFactor: 3, configs }])
    await this.#workload.createTopics()
    this.#writing = Promise.all([this.#workload.run(), this.#keyed.run()])
    await delay(2 * SETTINGS['log.roll.ms'])
    await this.healthy()
  }

  /** Waits until all nodes are ready, all replicas are in sync, and the plain topic takes writes. @throws TrialFailure */
  async healthy(): Promise<void> {
    for (const node of this.nodes)
      await node.ready(WAIT_MS).catch((cause: unknown) => {
        throw new TrialFailure(`node ${node.id} ${node.alive ? 'did not get ready' : 'exited'}`, { cause })
      })
    const keys = PARTITIONS.slice(0, PLAIN_PARTITIONS).map(partitionName)
    const { progress } = this.#workload
    const before = keys.map((key) => progress.endOffsetOf(key))
    await this.#until(async () => {
      if (!(await this.#eye.allInSync(POLL_MS, NEVER))) return 'not all replicas are in sync'
      const { voters, observers } = await this.#admin.describeQuorum(CALL)
      if (observers.length > 0 || voters.some(({ lag }) => lag !== 0)) return 'not all voters have caught up'
      const stalled = keys.find((key, at) => progress.endOffsetOf(key) === before[at])
      return stalled === undefined ? null : `${stalled} takes no writes`
    })
  }

  /**
   * Waits until the replicas are intact and identical.
   * @param directory the name of one log; any other name stands for all logs. @throws TrialFailure
   */
  async identical(directory = '.'): Promise<void> {
    const names = [...PARTITIONS.map(partitionName), METADATA_LOG]
    for (const name of names.includes(directory) ? [directory] : names)
      await this.#until(() => this.#differenceIn(name))
  }

  /** Stops the load, and completes the history. @throws TrialFailure; MillraceError */
  async readAll(): Promise<void> {
    await this.#stopLoad()
    const unsettled = await this.#workload.transactions!.settle()
    await this.#workload.readAll()
    const problems = [...unsettled, ...(await this.#keyed.readAll())]
    if (problems.length > 0) throw new TrialFailure(problems.join('\n'))
    await this.identical()
  }

  /** Copies each node's output and data directory. */
  saveTo(directory: string): void {
    const running = this.nodes.filter(({ alive }) => alive)
    for (const node of running) node.pause()
    for (const { id, data, output } of this.nodes) {
      writeFileSync(join(directory, `node-${id}.out`), output)
      cpSync(data, join(directory, `node-${id}`), {
        recursive: true,
        filter: (path) => !path.endsWith('.socket'),
      })
    }
    for (const node of running) node.resume()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stopLoad()
    for (const part of [this.#eye, this.#admin, this.#cluster]) await part[Symbol.asyncDispose]()
  }

  async #stopLoad(): Promise<void> {
    this.#workload.stop()
    this.#keyed.stop()
    await this.#writing
  }

  async #differenceIn(name: string): Promise<string | null> {
    const directories = this.nodes.map(({ data }) => join(data, name))
    const partition = PARTITIONS.find((each) => partitionName(each) === name)
    if (partition === undefined) {
      const { highWatermark } = await this.#admin.describeQuorum(CALL)
      return replicaDifference({ directories, kind: 'metadata', endOffset: highWatermark })
    }
    const [end] = await this.#admin.listOffsets([{ ...partition, at: 'latest' }], {
      ...CALL,
      isolationLevel: 'read_uncommitted',
    })
    const kind = partition.topic === PLAIN_TOPIC ? 'plain' : 'compacted'
    return replicaDifference({ directories, kind, endOffset: end!.offset })
  }

  async #until(findProblem: () => Promise<string | null>): Promise<void> {
    for (const deadline = performance.now() + WAIT_MS; ; await delay(POLL_MS)) {
      const problem = await findProblem().catch((error: unknown) => {
        // Requests fail while leaders change.
        if (error instanceof MillraceError) return error.message
        throw error
      })
      const exited = this.nodes.find(({ endedByItself }) => endedByItself !== null)
      if (exited !== undefined) throw new TrialFailure(`node ${exited.id} exited (${exited.endedByItself})`)
      if (problem === null) return
      if (performance.now() > deadline) throw new TrialFailure(`after ${WAIT_MS / 1000} s: ${problem}`)
    }
  }
}
