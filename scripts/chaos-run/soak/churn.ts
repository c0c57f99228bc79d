/**
 * Clients, groups and topics that come and go, each under a new name. Topics and share groups are deleted, and so is every
 * other consumer group. All else is left for the brokers to expire.
 *
 * Invariant: rounds begin at a fixed rate, so the brokers hold the same amount of state on a fast and on a slow machine.
 */
import { seededRng } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { type Admin, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { PATIENT_CLIENT } from '../../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { runProducerTransactor } from '../../../test/rig/transactions/producer-transactor.ts'
import { TransactionBook } from '../../../test/rig/transactions/transaction-book.ts'
import { NativeWriter } from '../native-writer.ts'
import type { Place } from '../place.ts'
import type { Progress } from '../progress.ts'
import { rest } from '../rest.ts'
import { openIdleConnection } from './idle-connection.ts'
import type { Ledger } from './ledger.ts'

export interface ChurnOptions {
  readonly bootstrap: string
  readonly ports: readonly number[]
  readonly admin: Admin
  /** The partitions that the ledger covers. */
  readonly places: readonly Place[]
  readonly ledger: Ledger
  readonly progress: Progress
}

export const COMPACTED_TOPIC = 'compacted'
const GROUP_TYPES = ['classic', 'consumer', 'share'] as const
type GroupType = (typeof GROUP_TYPES)[number]

const ROUND_MS = 5000
const ROUNDS_AT_ONCE_MAX = 6
const WRITING_MS = 1500
const PAUSE_MS = 700
const TRANSACTION_TIMEOUT_MS = 5000
/** Each round has a range of values, above those of the steady writers. */
const FIRST_VALUE = 1e12
const VALUES_PER_WRITER = 1e6

export class Churn {
  /** What has come and gone without an error. */
  readonly counts = {
    topics: 0,
    'idempotent producers': 0,
    'transactional ids': 0,
    'classic groups': 0,
    'consumer groups': 0,
    'share groups': 0,
    'idle connections': 0,
  }
  /** The clients' errors, by code. */
  readonly errors = new Map<string, number>()
  readonly #options: ChurnOptions
  /** Deletions that have not succeeded yet. What they leave behind would look like a leak. */
  readonly #deletions = new Set<() => Promise<void>>()

  constructor(options: ChurnOptions) {
    this.#options = options
  }

  /** Resolves when the signal has aborted, and the last round has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const rounds = new Set<Promise<unknown>>()
    const failure = Promise.withResolvers<never>()
    for (let round = 0; !signal.aborted; await Promise.race([failure.promise, rest(ROUND_MS, signal)])) {
      if (rounds.size === ROUNDS_AT_ONCE_MAX) continue
      const running: Promise<unknown> = this.#runRound(round++).then(
        () => rounds.delete(running),
        failure.reject,
      )
      rounds.add(running)
    }
    await Promise.race([failure.promise, Promise.all(rounds)])
  }

  async #runRound(round: number): Promise<void> {
    const { ports } = this.#options
    openIdleConnection(ports[round % ports.length]!, `idle-${round}`).once('end', () => {
      this.counts['idle connections'] += 1
    })
    await Promise.all([
      this.#attempt(() => this.#writeIdempotently(round)),
      this.#attempt(() => this.#writeTransactions(round)),
      this.#attempt(() => this.#useTopic(round)),
    ])
    const deletions = [...this.#deletions]
    this.#deletions.clear()
    for (const deletion of deletions) if (!(await this.#attempt(deletion))) this.#deletions.add(deletion)
  }

  async #writeIdempotently(round: number): Promise<void> {
    const { bootstrap, places, ledger, progress } = this.#options
    const writer = new NativeWriter({
      bootstrap,
      progress,
      recorder: ledger,
      place: places[round % places.length]!,
      idempotent: true,
      pauseMs: PAUSE_MS,
      firstValue: FIRST_VALUE + 2 * round * VALUES_PER_WRITER,
      producer: clientOf('producer', round),
    })
    setTimeout(() => writer.stop(), WRITING_MS)
    await writer.run()
    this.counts['idempotent producers'] += 1
  }

  async #writeTransactions(round: number): Promise<void> {
    const { bootstrap, places, ledger } = this.#options
    const proc = `transactor-${round}`
    const book = new TransactionBook({
      partitions: places.map(({ topic, partition }) => ({ topic, partition })),
      firstValue: FIRST_VALUE + (2 * round + 1) * VALUES_PER_WRITER,
      record: (line) => ledger.record(line),
    })
    await runProducerTransactor({
      env: nodeClientEnv(),
      rng: seededRng(round),
      bootstrap,
      proc,
      transactionalId: proc,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
      pauseMsMax: PAUSE_MS,
      book,
      signal: AbortSignal.timeout(WRITING_MS),
    })
    if (book.outcomes.ok > 0) this.counts['transactional ids'] += 1
  }

  /** Creates a topic, writes to it, and reads it with a new group. */
  async #useTopic(round: number): Promise<void> {
    const { bootstrap, admin } = this.#options
    const type = GROUP_TYPES[round % GROUP_TYPES.length]!
    const [topic, group] = [`topic-${round}`, `${type}-${round}`]
    try {
      await admin.createTopics([{ name: topic, partitions: 2 }], { timeoutMs: WAIT_MS })
      await using producer = new Producer({ bootstrap, ...clientOf('filler', round) })
      await Promise.all([
        ...[0, 1].map((partition) => producer.send(topic, { partition, value: 'x' })),
        ...['x', null].map((value) => producer.send(COMPACTED_TOPIC, { key: topic, value })),
      ])
      await this.#consume(type, group, topic, round)
      this.counts[`${type} groups`] += 1
    } finally {
      // Share groups never expire.
      if (type === 'share' || round % 2 === 0)
        this.#deletions.add(() => unlessGone(admin.deleteGroups([group]), 'GROUP_ID_NOT_FOUND'))
      this.#deletions.add(async () => {
        await unlessGone(admin.deleteTopics([topic]), 'UNKNOWN_TOPIC_OR_PARTITION')
        this.counts.topics += 1
      })
    }
  }

  /** Resolves when the group has handled a record of the topic, and its member has left. */
  async #consume(type: GroupType, group: string, topic: string, round: number): Promise<void> {
    const { bootstrap } = this.#options
    const protocol = type === 'share' ? {} : { groupProtocol: type }
    await using consumer = new Consumer({ bootstrap, group, ...protocol, ...clientOf('member', round) })
    const handled = new AbortController()
    const handle = (message: { readonly topic: string }): void => {
      if (message.topic === topic) handled.abort()
    }
    // The offsets in the compacted topic outlive the other topic, so they have to expire.
    const topics = [topic, COMPACTED_TOPIC]
    // With the default `onFailure`, each worker would leave a dead-letter topic behind.
    await using run =
      type === 'share' ? consumer.work(topics, handle, { onFailure: 'skip' }) : consumer.run(topics, handle)
    await Promise.race([run.done, rest(WAIT_MS, handled.signal)])
    if (!handled.signal.aborted) throw new Error(`the group ${group} got no record for ${WAIT_MS / 1000} s`)
  }

  /** @returns whether the work has succeeded */
  async #attempt(work: () => Promise<void>): Promise<boolean> {
    try {
      await work()
      return true
    } catch (error) {
      // Calls time out on an overloaded machine. The report lists them.
      if (!(error instanceof MillraceError)) throw error
      this.errors.set(error.code, (this.errors.get(error.code) ?? 0) + 1)
      return false
    }
  }
}

/** The wire changes at another rate than the type of group, the partition, and whether the group is deleted. */
function clientOf(role: string, round: number) {
  return { ...PATIENT_CLIENT, clientId: `${role}-${round}`, wire: round % 5 < 3 ? 'kafka' : 'auto' } as const
}

async function unlessGone(deletion: Promise<void>, code: string): Promise<void> {
  try {
    await deletion
  } catch (error) {
    // It was never created, or an earlier attempt has deleted it.
    if ((error as Partial<MillraceError>).code !== code) throw error
  }
}
