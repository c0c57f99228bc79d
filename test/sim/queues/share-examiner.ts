/** What is asked of the share groups of a healthy cluster. The random runs and the scripted scenarios both end with it. */
import type { Env } from '@millrace/base'
import {
  Admin,
  Cluster,
  type IsolationLevel,
  MillraceError,
  partitionName,
  type TopicPartition,
} from '@millrace/client'
import { Consumer, type MessageHeader } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import type { SimNode } from '@millrace/sim'
import { pause } from '../../rig/transactions/transactor.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { judgeDeadLetters } from './dead-letter-judge.ts'
import { judgeLocks, type Violate } from './lock-judge.ts'
import { ProgressJudge } from './progress-judge.ts'
import { COMPACTED, type GroupPlan, SESSION_MS, type ShareLimits } from './queue-plan.ts'
import type { Session, ShareHistory, SharePartitionHistory } from './share-history.ts'
import { describeOffsets } from './share-offsets.ts'

export type GroupRules = Pick<GroupPlan, 'offsetReset' | 'isolationLevel' | 'handlesDeliveryLimit'>

export interface LoggedRecord {
  readonly offset: number
  readonly key: string | null
  readonly value: string
  readonly headers: readonly MessageHeader[]
}

const CALL_MS = 240_000
/** Time for open transactions, locks and dead members to expire, and for the backlog. */
const CATCH_UP_MS = 120_000
const LOOK_MS = 500

export class ShareExaminer {
  readonly #cluster: SimCluster
  readonly #history: ShareHistory
  readonly #limits: ShareLimits
  readonly #machine: SimNode

  constructor(cluster: SimCluster, history: ShareHistory, limits: ShareLimits) {
    this.#cluster = cluster
    this.#history = history
    this.#limits = limits
    this.#machine = cluster.world.addNode('examiner')
    this.#machine.start(() => {})
  }

  /** Waits until the group's members have completed all records of these partitions. @throws Violation */
  requireDrained(group: string, partitions: readonly TopicPartition[]): void {
    this.require('queue-drains', async (cluster, admin) => {
      const queries = partitions.map((place) => ({ ...place, at: 'latest' as const }))
      const ends = await admin.listOffsets(queries, { isolationLevel: 'read_uncommitted' })
      const offsets = new Map(
        (await describeOffsets(cluster, group)).map((each) => [partitionName(each), each]),
      )
      for (const end of ends) {
        const found = offsets.get(partitionName(end))
        if (found?.lag !== 0 || found.startOffset < end.offset)
          return `${partitionName(end)} ends at ${end.offset}, and ${group} has ${JSON.stringify(found)}`
      }
      return null
    })
  }

  /**
   * Call it after the group's processes have ended on a healthy network.
   * @param sessions those of these processes
   * @param mayNeverHaveJoined lost data has kept the group from working, so it need not exist
   * @throws Violation
   */
  requireRest(group: string, sessions: readonly Session[], mayNeverHaveJoined = false): void {
    this.#cluster.world.runFor(LOOK_MS)
    const probe = async (cluster: Cluster, admin: Admin): Promise<string | null> => {
      for (const { memberId, broker, epoch } of sessions) {
        const request = { groupId: group, memberId, shareSessionEpoch: epoch + 1000, topics: [] }
        const { errorCode } = await cluster.request(
          { host: broker, port: PORTS.broker },
          'ShareAcknowledge',
          request,
        )
        if (errorCode !== ErrorCode.SHARE_SESSION_NOT_FOUND) return `${broker} has a session of ${memberId}`
      }
      const locked = (await describeOffsets(cluster, group)).find(({ acquiredCount }) => acquiredCount > 0)
      if (locked !== undefined) return `${group} has locks in ${partitionName(locked)}`
      const [{ members } = { members: [] }] = await admin.describeGroups([group]).catch((error: unknown) => {
        const isMissing = error instanceof MillraceError && error.code === 'GROUP_ID_NOT_FOUND'
        if (isMissing && mayNeverHaveJoined) return []
        throw error
      })
      return members.length === 0 ? null : `${group} has ${members.length} members`
    }
    this.require('queue-rests', probe, 2 * SESSION_MS + this.#limits.lockMs)
  }

  /** @throws Violation */
  judgeLocks(history: SharePartitionHistory, rules: GroupRules): void {
    judgeLocks(history, this.#rulesOf(history, rules), this.#violateIn(history))
  }

  /** @throws Violation */
  judgeProgress(history: SharePartitionHistory, rules: GroupRules): void {
    const { topic, partition } = history
    const records = this.read([{ topic, partition }], rules.isolationLevel)
    const log = new Map(records.map(({ offset, value }) => [offset, value]))
    const lastOfKeys = new Set(new Map(records.map(({ key, offset }) => [key, offset])).values())
    const mayBeCompacted = (offset: number): boolean => topic === COMPACTED && !lastOfKeys.has(offset)
    const all = { ...this.#rulesOf(history, rules), log, mayBeCompacted }
    new ProgressJudge(history, all, this.#violateIn(history)).judge()
  }

  /** @param topic has one partition @throws Violation */
  judgeDeadLetters(history: SharePartitionHistory, topic: string): void {
    judgeDeadLetters(
      history,
      this.read([{ topic, partition: 0 }], 'read_committed'),
      this.#violateIn(history),
    )
  }

  /** For a share-partition whose records may be lost from this time on. @throws Violation */
  judgeProgressBefore(history: SharePartitionHistory, rules: GroupRules, endMs: number): void {
    const all = { ...this.#rulesOf(history, rules), log: new Map(), mayBeCompacted: () => false }
    new ProgressJudge(history, all, this.#violateIn(history)).judgeOrderBefore(endMs)
  }

  read(partitions: readonly TopicPartition[], isolationLevel: IsolationLevel): LoggedRecord[] {
    return this.#perform(() => this.readAll(partitions, isolationLevel))
  }

  /** As `read`, for the callback of `require`. */
  async readAll(
    partitions: readonly TopicPartition[],
    isolationLevel: IsolationLevel,
  ): Promise<LoggedRecord[]> {
    const [{ env }, { bootstrap }] = [this.#machine, this.#cluster]
    await using consumer = new Consumer({ env, bootstrap, isolationLevel, offsetReset: 'earliest' })
    const records: LoggedRecord[] = []
    for (const place of partitions)
      for await (const { offset, key, value, headers } of consumer.assign([
        { ...place, from: 'earliest', until: 'end' },
      ]))
        records.push({ offset, key: key?.toString() ?? null, value: String(value), headers })
    return records
  }

  /** Asks again and again, until `findProblem` returns null. @throws Violation */
  require(
    invariant: string,
    findProblem: (cluster: Cluster, admin: Admin) => Promise<string | null>,
    limitMs = CATCH_UP_MS,
  ): void {
    const problem = this.#perform(async (env) => {
      const options = { env, bootstrap: this.#cluster.bootstrap }
      await using admin = new Admin(options)
      const cluster = new Cluster({ ...options, allowAutoTopicCreation: false })
      for (const endMs = env.clock.monoMs() + limitMs; ; await pause(env, LOOK_MS)) {
        const found = await findProblem(cluster, admin).catch((error: unknown) => {
          if (!(error instanceof MillraceError)) throw error
          return `a request fails: ${String(error)}`
        })
        if (found !== null && env.clock.monoMs() < endMs) continue
        cluster.close()
        return found
      }
    })
    if (problem !== null) this.violate(invariant, `after ${limitMs} ms, ${problem}`)
  }

  violate(invariant: string, details: string): never {
    throw this.#cluster.world.reportViolation('invariant', `[${invariant}] ${details}`)
  }

  #rulesOf({ topic, partition }: SharePartitionHistory, rules: GroupRules) {
    return { ...rules, ...this.#limits, deletedBefore: this.#history.deletedBefore(topic, partition) }
  }

  #violateIn({ name }: SharePartitionHistory): Violate {
    return (invariant, details) => this.violate(invariant, `${name}: ${details}`)
  }

  /** All faults have ended, so a client's error is a violation. */
  #perform<T>(task: (env: Env) => Promise<T>): T {
    try {
      return this.#cluster.world.perform(this.#machine, task, CALL_MS)
    } catch (error) {
      if (!(error instanceof MillraceError)) throw error
      return this.violate('liveness', `a healthy cluster rejects a request: ${String(error)}`)
    }
  }
}
