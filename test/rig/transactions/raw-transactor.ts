/**
 * Runs transactions with raw requests, and sends them again later, on other connections and in any order. An aborted
 * transaction may hold a batch or its offsets back, so that they race with the EndTxn or arrive long after it.
 *
 * Such echoes must never touch another transaction. In the new protocol each end raises the epoch, so any echo may
 * come at any time. The old protocol protects only other epochs (KAFKA-17754). So the old client ends an epoch once
 * one of its requests may still arrive. Some of its epochs are *careless* and skip that. A late EndTxn may then end
 * any part of a later transaction, so the history only says that each record is stored at most once.
 */
import { partitionName } from '@millrace/client'
import { ErrorCode, errorInfo } from '@millrace/protocol'
import {
  type Generation,
  type Identity,
  type RawAnswer,
  type RawRequest,
  RawRequests,
} from './raw-requests.ts'
import type { PlannedTransaction } from './transaction-book.ts'
import { pause, type TransactorOptions } from './transactor.ts'

interface Epoch {
  readonly identity: Identity
  readonly isCareless: boolean
  /** The next sequence number of each partition. */
  readonly sequences: Map<string, number>
  /** Whether a request of this epoch may still arrive. */
  hasStrays: boolean
}

/** One request of a transaction. */
interface Step {
  readonly request: RawRequest
  /** Whether it writes to a partition. Only such a request is held back. */
  readonly isWrite: boolean
  readonly onDone?: (answer: RawAnswer) => void
}

const TRIES = 6
const RETRY_MS = 50
const ECHO_LANES = 2
/** How many requests of earlier transactions are kept for echoes. */
const PAST_MAX = 16

/** Resolves when the signal has aborted and all requests have ended. */
export async function runRawTransactor(options: TransactorOptions, generation: Generation): Promise<void> {
  using requests = new RawRequests(options, generation)
  await new RawTransactor(options, generation, requests).run()
}

class RawTransactor {
  readonly #options: TransactorOptions
  readonly #generation: Generation
  readonly #requests: RawRequests
  /** Requests that may be sent again at any time. */
  #past: RawRequest[] = []
  /** The old protocol's requests of this epoch. They join `#past` when the next epoch has begun. */
  #recent: RawRequest[] = []
  readonly #echoes = new Set<Promise<unknown>>()

  constructor(options: TransactorOptions, generation: Generation, requests: RawRequests) {
    this.#options = options
    this.#generation = generation
    this.#requests = requests
  }

  async run(): Promise<void> {
    const { env, rng, pauseMsMax, signal } = this.#options
    let epoch: Epoch | null = null
    while (!signal.aborted) {
      epoch ??= await this.#init()
      if (epoch !== null) epoch = await this.#transact(epoch)
      await pause(env, rng.below(3) === 0 ? 0 : rng.below(pauseMsMax))
    }
    await Promise.all(this.#echoes)
  }

  async #init(): Promise<Epoch | null> {
    const answer = await this.#insist(this.#requests.init(), null)
    if (answer.errorCode !== ErrorCode.NONE) return null
    this.#remember(this.#recent.splice(0))
    return epochOf(answer, this.#generation === 'old' && this.#options.rng.below(5) === 0)
  }

  /** @returns the epoch of the next transaction; null if that needs an InitProducerId */
  async #transact(epoch: Epoch): Promise<Epoch | null> {
    const { env, rng, book, proc, transactionalId, transactionTimeoutMs } = this.#options
    const planned = book.draw(rng, transactionalId)
    const note: typeof book.write = epoch.isCareless ? () => {} : book.write.bind(book)
    if (epoch.isCareless) book.writeUnbound(planned)
    note(proc, 'invoke', planned)
    const wantsCommit = rng.below(5) < 3
    const sent: RawRequest[] = []
    const { isComplete, heldBack } = await this.#write(epoch, planned, wantsCommit, sent)
    if (rng.below(50) === 0) await pause(env, transactionTimeoutMs + rng.below(500))
    const isCommit = wantsCommit && isComplete
    const end = this.#requests.end(epoch.identity, isCommit)
    if (heldBack !== null) this.#echo(heldBack, epoch, 8)
    if (rng.below(6) === 0) this.#echo(end, epoch, 8)
    const answer = await this.#insist(end, epoch)
    const isEnded = answer.errorCode === ErrorCode.NONE
    const isRefused = this.#generation === 'new' && answer.errorCode === ErrorCode.INVALID_TXN_STATE
    if (isCommit && isEnded) note(proc, 'ok', planned)
    else note(proc, isCommit && !isRefused ? 'info' : 'fail', planned, errorInfo(answer.errorCode).name)
    sent.push(end, end)
    for (const request of sent) if (rng.below(12) === 0) this.#echo(request, epoch, 200)
    if (this.#generation === 'new' || epoch.isCareless) this.#remember(sent)
    else this.#recent = [...this.#recent, ...sent].slice(-PAST_MAX)
    if (!isEnded) return null
    if (this.#generation === 'new')
      return answer.producerEpoch === epoch.identity.producerEpoch ? epoch : epochOf(answer, false)
    if (epoch.isCareless) return isComplete && rng.below(4) !== 0 ? epoch : null
    return isComplete && !epoch.hasStrays ? epoch : null
  }

  /** Sends everything but the end. @param sent collects the requests */
  async #write(epoch: Epoch, planned: PlannedTransaction, wantsCommit: boolean, sent: RawRequest[]) {
    const { rng } = this.#options
    for (const { request, isWrite, onDone } of this.#stepsOf(epoch, planned)) {
      sent.push(request)
      if (isWrite && !wantsCommit && rng.below(3) === 0) return { isComplete: false, heldBack: request }
      if (this.#past.length > 0 && rng.below(3) === 0)
        this.#echo(this.#past[rng.below(this.#past.length)]!, null, 8)
      const answer = await this.#insist(request, epoch)
      if (answer.errorCode !== ErrorCode.NONE) return { isComplete: false, heldBack: null }
      onDone?.(answer)
    }
    return { isComplete: true, heldBack: null }
  }

  *#stepsOf({ identity, sequences, isCareless }: Epoch, planned: PlannedTransaction): Generator<Step> {
    const requests = this.#requests
    const { records, commit } = planned
    // The new protocol needs no such requests, but allows them.
    const adds = this.#generation === 'old' || this.#options.rng.below(4) === 0
    for (const record of records) {
      if (adds) yield { request: requests.addPartition(identity, record), isWrite: false }
      const sequence = sequences.get(partitionName(record)) ?? 0
      sequences.set(partitionName(record), sequence + 1)
      const onDone = ({ baseOffset }: RawAnswer): void => void (record.offset = baseOffset!)
      yield { request: requests.produce(identity, record, sequence), isWrite: true, onDone }
    }
    if (commit === null) return
    // No lookup asks for the offsets of careless epochs, because these may be committed in any order.
    const offset = isCareless ? { ...commit, group: `${commit.group}-careless` } : commit
    if (adds) yield { request: requests.addOffsets(identity, offset), isWrite: false }
    yield { request: requests.commitOffset(identity, offset), isWrite: true }
  }

  /** Repeats the request after retriable errors, a few times. @returns the last answer */
  async #insist(request: RawRequest, epoch: Epoch | null): Promise<RawAnswer> {
    for (let tries = 1; ; tries += 1) {
      const answer = await request('main')
      if (answer.errorCode === ErrorCode.NONE || !errorInfo(answer.errorCode).retriable) return answer
      if (epoch !== null) epoch.hasStrays = true
      if (tries === TRIES) return answer
      await pause(this.#options.env, RETRY_MS * tries)
    }
  }

  /** Sends the request in the background, and ignores the answer. @param epoch the request's, if that has not ended */
  #echo(request: RawRequest, epoch: Epoch | null, delayMsMax: number): void {
    const { env, rng } = this.#options
    if (epoch !== null) epoch.hasStrays = true
    const lane = `echo${rng.below(ECHO_LANES)}`
    const echo: Promise<unknown> = pause(env, rng.below(2) * rng.below(delayMsMax))
      .then(() => request(lane))
      .then(() => this.#echoes.delete(echo))
    this.#echoes.add(echo)
  }

  #remember(requests: readonly RawRequest[]): void {
    this.#past = [...this.#past, ...requests].slice(-PAST_MAX)
  }
}

function epochOf({ producerId, producerEpoch }: RawAnswer, isCareless: boolean): Epoch {
  const identity = { producerId: producerId!, producerEpoch: producerEpoch! }
  return { identity, isCareless, sequences: new Map(), hasStrays: false }
}
