/** The programs that write: an idempotent producer, transactional ones, and the member of a group. None ever ends. */
import type { Env, Rng } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer, type ProducerRecord, type Transaction } from '@millrace/producer-client'
import { IMPATIENT, pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import { coordinatorOf, TRANSACTIONS_TOPIC } from '../transactions/topics.ts'
import { transactionName } from './batch-list.ts'
import type { CommittedLog } from './committed-log.ts'
import type { Ledger } from './ledger.ts'
import { LASTING_TOPICS, OFFSETS_TOPIC, TIERED } from './topics.ts'

export interface WriterOptions {
  readonly ledger: Ledger
  readonly pauseMsMax: number
  /** Gives a number that is unique in the run. */
  readonly nextNumber: () => number
  readonly onAcknowledged: (log: CommittedLog, offset: number, value: string | null) => void
}

const TRANSACTION_TIMEOUT_MS = 2000
const PADDING_MAX = 400
const KEYS = 5
/** Timestamps lie up to this far in the past, so they don't rise with the offsets. */
const AGE_MS_MAX = 300
const REGRET = new MillraceError('TRANSACTION_ABORTED', 'the application aborts')
const RETRY_MS = 200

export function clientOptions(env: Env, { cluster: { bootstrap } }: Ledger) {
  return { ...IMPATIENT, env, bootstrap, allowAutoTopicCreation: false }
}

/** Has at most one write under way for each partition, and waits for none. */
export async function write(env: Env, options: WriterOptions): Promise<never> {
  const { ledger, pauseMsMax, nextNumber, onAcknowledged } = options
  const rng = env.rng.fork('fate')
  const producer = new Producer({ ...clientOptions(env, ledger), deliveryTimeoutMs: 8000 })
  const busy = new Set<CommittedLog>()
  const send = async (log: CommittedLog): Promise<void> => {
    const record = drawRecord(env, rng, log, `w${nextNumber()}`)
    const isAmbiguous = ledger.hasLivePredecessor(log)
    const sent = await unlessFailed(producer.send(log.identity.topic, record))
    if (sent !== null && !isAmbiguous) onAcknowledged(log, sent.offset, record.value)
  }
  for (;;) {
    for (const log of ledger.logs) {
      if (log.identity.topic === OFFSETS_TOPIC || busy.has(log) || rng.below(2) === 0) continue
      busy.add(log)
      void Promise.all(Array.from({ length: 1 + rng.below(2) }, () => send(log))).then(() => busy.delete(log))
    }
    await pause(env, rng.below(pauseMsMax))
  }
}

/** Each transaction writes to several partitions. Some also commit an offset, and some abort. */
export async function transact(env: Env, transactionalId: string, options: WriterOptions): Promise<never> {
  const { ledger, pauseMsMax, nextNumber } = options
  const rng = env.rng.fork('fate')
  const settings = { transactionalId, transactionTimeoutMs: TRANSACTION_TIMEOUT_MS }
  for (;;) {
    const wire = rng.below(2) === 0 ? 'kafka' : 'auto'
    const producer = new Producer({ ...clientOptions(env, ledger), ...settings, wire })
    for (let code: string | null = null; code !== 'PRODUCER_FENCED';) {
      const name = transactionName(nextNumber())
      ledger.coordinators.set(name, coordinatorOf(TRANSACTIONS_TOPIC, transactionalId).partition)
      code = await producer.transaction((tx) => fill(env, tx, name, options)).then(() => null, codeOf)
      if (code === null) ledger.commitsMs.set(name, ledger.nowMs)
      await pause(env, rng.below(pauseMsMax))
    }
    await unlessFailed(producer.close({ timeoutMs: IMPATIENT.apiTimeoutMs }))
  }
}

/** Commits each offset as soon as it has read the record, so the group is always close to the end. */
export async function consume(env: Env, group: string, ledger: Ledger): Promise<never> {
  const settings = {
    group,
    offsetReset: 'earliest',
    sessionTimeoutMs: 6000,
    heartbeatIntervalMs: 1000,
  } as const
  for (;;) {
    const consumer = new Consumer({
      ...clientOptions(env, ledger),
      ...settings,
      isolationLevel: 'read_uncommitted',
    })
    const read = async (): Promise<void> => {
      const reader = consumer.subscribe([TIERED], { commit: 'manual' })
      for await (const batch of reader.batches()) {
        const last = [...batch].at(-1)
        if (last !== undefined) await reader.commit(last)
      }
    }
    await unlessFailed(read())
    await unlessFailed(consumer.close())
    await pause(env, RETRY_MS)
  }
}

async function fill(env: Env, tx: Transaction, name: string, options: WriterOptions): Promise<void> {
  const { ledger, pauseMsMax } = options
  const rng = env.rng.fork(name)
  const logs = ledger.logs.filter(({ identity }) => LASTING_TOPICS.includes(identity.topic))
  for (let count = 2 + rng.below(3); count > 0; count -= 1) {
    const log = logs[rng.below(logs.length)]!
    const sending = unlessFailed(tx.send(log.identity.topic, drawRecord(env, rng, log, name)))
    if (rng.below(3) === 0) await sending
  }
  if (rng.below(3) === 0) {
    const place = { topic: TIERED, partition: rng.below(2) }
    const offsets = [{ ...place, offset: ledger.log(place)!.endOffset, metadata: name }]
    const group = `transactional-${rng.below(2)}`
    tx.addOffsets({ group, memberId: '', generationId: -1, groupInstanceId: null, offsets })
  }
  await pause(env, rng.below(rng.below(20) === 0 ? 1.5 * TRANSACTION_TIMEOUT_MS : pauseMsMax))
  if (rng.below(4) === 0) throw REGRET
}

function drawRecord(env: Env, rng: Rng, { identity }: CommittedLog, label: string) {
  const isTombstone = identity.isCompacted && rng.below(4) === 0
  // Rare keys stay deleted for long, so their tombstones expire.
  const key = `k${rng.below(rng.below(2) === 0 ? KEYS : 8 * KEYS)}`
  return {
    partition: identity.partition,
    key,
    value: isTombstone ? null : label.padEnd(rng.below(PADDING_MAX), '.'),
    timestamp: env.clock.wallMs() - rng.below(AGE_MS_MAX),
  } satisfies ProducerRecord<string, string | null>
}

function codeOf(error: unknown): string {
  if (!(error instanceof MillraceError)) throw error
  return error.code
}
