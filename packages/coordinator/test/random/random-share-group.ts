/** A share group whose members come and go, and whose partition 0 has leaders that change and repeat old writes. */
import type { Rng } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { GroupDriver, Sent } from '../group-driver.ts'
import { acknowledgedBatches, listEndOffsets, sendRead, sendWrite, Worker } from '../share/workers.ts'
import type { Moods } from './random-client.ts'
import { requireAtLeast, requireSame } from './require-same.ts'

interface LeaderState {
  readonly leaderEpoch: number
  readonly stateEpoch: number
  readonly sequence: number
  readonly startOffset: number
}

export class RandomShareGroup {
  confirmedWrites = 0
  readonly #driver: GroupDriver
  readonly #rng: Rng
  readonly #workers: Worker[]
  /** The requests that have no response yet, each with what to do then. */
  readonly #pending = new Map<object, { sent: Sent<never>; onResponse: (response: never) => void }>()
  readonly #earlierWrites: LeaderState[] = []
  #leaderEpoch = 0
  #leader: LeaderState | null = null
  #confirmedOffset = -1
  /** The end offset of every partition. */
  #endOffset = 0
  /** The end offset when a member first saw partition 0 in its assignment. */
  #assignedAtOffset = Infinity

  constructor(driver: GroupDriver, rng: Rng) {
    driver.offsetReset = 'latest'
    this.#driver = driver
    this.#rng = rng
    this.#workers = Array.from({ length: 1 + rng.below(6) }, (_, i) => new Worker(driver, `m${i}`))
  }

  tick(moods: Moods): void {
    const rng = this.#rng
    this.#endOffset++
    for (const [sender, { sent, onResponse }] of this.#pending) {
      if (sent.response === null && this.#driver.waiting.includes(sent)) continue
      this.#pending.delete(sender)
      if (sent.response !== null) onResponse(sent.response)
    }
    for (const worker of this.#workers) if (rng.below(10) === 0) this.#stepWorker(worker, moods)
    if (this.#driver.tasks.length > 0 && rng.below(5) === 0)
      listEndOffsets(
        this.#driver,
        [0, 1, 2, 3].map(() => (rng.below(3) === 0 ? undefined : this.#endOffset)),
      )
    if (this.#earlierWrites.length > 0 && rng.below(20) === 0)
      sendWrite(
        this.#driver,
        this.#earlierWrites.at(-1 - rng.below(Math.min(3, this.#earlierWrites.length)))!,
      )
    if (!this.#pending.has(this) && rng.below(4) === 0) this.#stepLeader()
  }

  #stepWorker(worker: Worker, { leave, loseConnection }: Moods): void {
    if (this.#pending.has(worker)) return
    if (this.#rng.below(100) < loseConnection) return this.#driver.close(worker.connectionId)
    const sent = worker.send(this.#rng.below(100) < leave ? { memberEpoch: -1 } : {})
    this.#await(worker, sent, (response) => {
      const { UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_ID_NOT_FOUND } = ErrorCode
      if ([UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_ID_NOT_FOUND].includes(response.errorCode))
        worker.memberEpoch = 0
      worker.onResponse(response)
      if (worker.partitions.includes('t0'))
        this.#assignedAtOffset = Math.min(this.#assignedAtOffset, this.#endOffset)
    })
  }

  #stepLeader(): void {
    const leader = this.#leader
    if (leader === null || this.#rng.below(10) === 0) return this.#load()
    const written = {
      ...leader,
      sequence: leader.sequence + 1,
      startOffset: leader.startOffset + 1 + this.#rng.below(9),
    }
    this.#leader = null
    this.#earlierWrites.push(written)
    const stateBatches = acknowledgedBatches(written.startOffset + 1, this.#rng.below(2) * 60)
    this.#await(this, sendWrite(this.#driver, { ...written, stateBatches }), ({ partitions }) => {
      if (partitions[0].errorCode !== ErrorCode.NONE) return
      this.#leader = written
      this.#confirmedOffset = written.startOffset
      this.confirmedWrites++
    })
  }

  /** Every load has a new leader epoch, unless the last write was confirmed. */
  #load(): void {
    if (this.#leader === null || this.#rng.below(2) === 0) this.#leaderEpoch++
    const leaderEpoch = this.#leaderEpoch
    this.#leader = null
    this.#await(this, sendRead(this.#driver, leaderEpoch), ({ partitions: [state] }) => {
      if (state.errorCode !== ErrorCode.NONE) return
      const { stateEpoch, sequence, startOffset } = state
      requireAtLeast(startOffset, this.#confirmedOffset, 'the start offset that a leader loads')
      if (sequence === 0)
        requireAtLeast(this.#assignedAtOffset, startOffset, 'the end offset at the first assignment')
      this.#leader = { leaderEpoch, stateEpoch, sequence, startOffset }
    })
  }

  #await<S extends Sent<never>>(
    sender: object,
    sent: S,
    onResponse: (response: NonNullable<S['response']>) => void,
  ): void {
    this.#pending.set(sender, { sent, onResponse })
  }

  /** After the faults have ended, all partitions have equally many members. */
  requireWhole(): void {
    const copies = Math.ceil(this.#workers.length / 4)
    const expected = ['t0', 't1', 't2', 't3'].flatMap((partition) => Array<string>(copies).fill(partition))
    requireSame(this.#workers.flatMap(({ partitions }) => partitions).sort(), expected, 'shared partitions')
  }

  /** Share groups don't expire. */
  delete(): void {
    this.#driver.commitUpTo(Infinity)
    for (const worker of this.#workers) worker.leave()
    const { results } = this.#driver.ask('DeleteGroups', { groupsNames: ['g'] })
    requireSame(results[0]!.errorCode, ErrorCode.NONE, 'the deletion of the share group')
  }
}
