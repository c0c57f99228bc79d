/** The applications in share groups: a worker of ours, and a member that only speaks the protocol, as other libraries' members do. */
import type { Env, Offset } from '@millrace/base'
import { Cluster, findCoordinator } from '@millrace/client'
import { AcknowledgeType, ErrorCode, ShareSessionEpoch } from '@millrace/protocol'
import { pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import { decodeBatches } from '../tiering/batch-list.ts'
import type { Program } from './application.ts'
import type { DefaultCluster } from './default-cluster.ts'
import { type Ledger, TOPICS } from './ledger.ts'

export const WORKER_GROUP = 'mailer'
export const BARE_GROUP = 'other-client'

const RETRY_MS = 500
/** The defaults of Java's share consumer. */
const FETCH_LIMITS = { maxWaitMs: 500, minBytes: 1, maxBytes: 52_428_800, maxRecords: 500, batchSize: 500 }

export function worker(cluster: DefaultCluster, ledger: Ledger): Program {
  const done = new Set<string>()
  return {
    name: WORKER_GROUP,
    invariant: 'job-done-or-dead',
    main: (consumer) =>
      consumer.work(TOPICS.emails, (job, attempt) => {
        const value = String(job.value)
        if (value.startsWith('poison') || (value.startsWith('flaky') && attempt.number === 1))
          throw new Error(`${value} fails`)
        done.add(value)
      }).done,
    findBacklog() {
      const due = ledger.jobs.filter(({ dueAt }) => dueAt <= cluster.nowAt)
      return findUnfinished(ledger, WORKER_GROUP, due, done)
    },
  }
}

/** Accepts good records, and releases poison records every time. It writes no dead letters. */
export class BareMember implements Program {
  readonly name = BARE_GROUP
  readonly invariant = 'record-accepted-or-dead'
  /** Whether the group has a start offset. It starts at the topic's end, as in Kafka, so it gets only later records. */
  hasStarted = false
  readonly #bootstrap: string
  readonly #ledger: Ledger
  readonly #accepted = new Set<string>()

  constructor({ bootstrap }: DefaultCluster, ledger: Ledger) {
    this.#bootstrap = bootstrap
    this.#ledger = ledger
  }

  async main(_consumer: unknown, env: Env): Promise<void> {
    const client = new Cluster({ env, bootstrap: this.#bootstrap, wire: 'kafka' })
    const memberId = `member-${env.rng.u32()}`
    const repeat = async (task: () => Promise<void>): Promise<never> => {
      for (;;) {
        await unlessFailed(task())
        await pause(env, RETRY_MS)
      }
    }
    await Promise.all([
      repeat(() => this.#stayInGroup(client, memberId)),
      repeat(() => this.#runSession(client, memberId)),
    ])
  }

  findBacklog(): string | null {
    const records = this.#ledger.recordsOf(TOPICS.tasks).filter(({ offset }) => offset > 0)
    return findUnfinished(this.#ledger, BARE_GROUP, records, this.#accepted)
  }

  /** Returns at the first error. */
  async #stayInGroup(client: Cluster, memberId: string): Promise<void> {
    const coordinator = await findCoordinator(client, BARE_GROUP, undefined)
    for (let memberEpoch = 0; ;) {
      const subscribedTopicNames = memberEpoch === 0 ? [TOPICS.tasks] : null
      const request = { groupId: BARE_GROUP, memberId, memberEpoch, subscribedTopicNames }
      const response = await client.request(coordinator, 'ShareGroupHeartbeat', request, { lane: 'group' })
      if (response.errorCode !== ErrorCode.NONE) return
      memberEpoch = response.memberEpoch
      await pause(client.env, response.heartbeatIntervalMs)
    }
  }

  /** Fetches from the topic's only partition, and acknowledges with the next fetch. Returns at the first error. */
  async #runSession(client: Cluster, memberId: string): Promise<void> {
    await client.refreshSoon([TOPICS.tasks])
    const topic = client.metadata.topic(TOPICS.tasks)
    const leader = topic?.partitions[0] && client.metadata.broker(topic.partitions[0].leader)
    if (topic === undefined || leader === undefined) return
    const link = await client.link(leader, { lane: 'fetch' })
    let acknowledgementBatches: { firstOffset: Offset; lastOffset: Offset; acknowledgeTypes: number[] }[] = []
    for (let shareSessionEpoch: number = ShareSessionEpoch.OPEN; ; shareSessionEpoch++) {
      const topics = [{ topicId: topic.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
      const request = { ...FETCH_LIMITS, groupId: BARE_GROUP, memberId, shareSessionEpoch, topics }
      const response = await link.request('ShareFetch', request, {
        timeoutMs: client.options.requestTimeoutMs,
      })
      const fetched = response.responses[0]?.partitions[0]
      if (response.errorCode !== ErrorCode.NONE || (fetched?.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE)
        return
      this.hasStarted = true
      const batches = decodeBatches(Buffer.from(fetched?.records ?? []))
      if (typeof batches === 'string') throw new Error(batches)
      const isAcquired = (offset: number): boolean =>
        fetched!.acquiredRecords.some(
          ({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset,
        )
      acknowledgementBatches = batches
        .flatMap(({ records }) => records.filter(({ offset }) => isAcquired(offset)))
        .map(({ offset, value }) => ({
          firstOffset: offset as Offset,
          lastOffset: offset as Offset,
          acknowledgeTypes: [this.#handle(value!)],
        }))
    }
  }

  #handle(value: string): number {
    if (value.startsWith('poison')) return AcknowledgeType.RELEASE
    this.#accepted.add(value)
    return AcknowledgeType.ACCEPT
  }
}

/** @returns a value that was neither handled nor seen in the group's dead-letter topic */
function findUnfinished(
  ledger: Ledger,
  group: string,
  due: readonly { readonly value: string }[],
  handled: ReadonlySet<string>,
): string | null {
  const dead = new Set(ledger.recordsOf(`dlq.${group}`).map(({ value }) => value))
  const values = due.map(({ value }) => value).filter((value) => !handled.has(value) && !dead.has(value))
  return values.length === 0 ? null : values.join(', ')
}
