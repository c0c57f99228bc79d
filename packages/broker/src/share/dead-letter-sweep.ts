/**
 * Reminds the leaders of the share-partitions whose stored state has archiving records, for the groups that this shard coordinates.
 * Otherwise their dead letters would wait for the next fetch, which may never come. That happens after a leader change or a restart, and
 * after a share-partition without members has given up on a broken dead-letter topic.
 *
 * Describing a group's offsets is the reminder (`share-lag.ts`).
 * Invariant: at most one request is in flight, and none without archiving records.
 */
import type { Logger, NodeId } from '@millrace/base'
import type { Deadline, Deadlines } from '@millrace/partition'
import { withDefaults } from '@millrace/protocol'
import type { BrokerRequests } from '../context/broker-requests.ts'

export interface DeadLetterSweepOptions {
  readonly nodeId: NodeId
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly brokers: Pick<BrokerRequests, 'send'>
  /** The ids of this shard's groups that have archiving records. */
  readonly archivingGroups: () => readonly string[]
}

const INTERVAL_MS = 5000
const GROUPS_PER_REQUEST = 50

export class DeadLetterSweep {
  readonly #options: DeadLetterSweepOptions
  #deadline: Deadline | null = null
  #isClosed = false

  constructor(options: DeadLetterSweepOptions) {
    this.#options = options
  }

  start(): void {
    if (!this.#isClosed) this.#deadline = this.#options.deadlines.after(INTERVAL_MS, () => void this.#run())
  }

  close(): void {
    this.#isClosed = true
    if (this.#deadline !== null) this.#options.deadlines.cancel(this.#deadline)
    this.#deadline = null
  }

  async #run(): Promise<void> {
    const { nodeId, brokers, logger, archivingGroups } = this.#options
    const waiting = archivingGroups().map((groupId) => ({ groupId, topics: null }))
    this.#deadline = null
    while (waiting.length > 0 && !this.#isClosed) {
      const request = withDefaults('DescribeShareGroupOffsets', {
        groups: waiting.splice(0, GROUPS_PER_REQUEST),
      })
      await brokers
        .send(nodeId, 'DescribeShareGroupOffsets', request, 0)
        // The next sweep repeats the request.
        .catch((error: unknown) => logger.warn({ error }, 'waiting dead letters could not be resumed yet'))
    }
    this.start()
  }
}
