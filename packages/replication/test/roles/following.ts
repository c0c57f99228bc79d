/** A replica that follows broker 2 in leader epoch 9. */
import { leaderEpoch, type Offset, offset as toOffset } from '@millrace/base'
import type { FetchResult, LogSummary, ReplicationConfig } from '../../src/index.ts'
import { SingleReplica } from '../single-replica.ts'

export class Following extends SingleReplica {
  #fetchId = -1

  constructor(summary?: LogSummary, config: Partial<ReplicationConfig> = {}, changes = {}) {
    super(summary, config)
    this.metadata({ leader: 2, leaderEpoch: 9, ...changes })
  }

  override step(...event: Parameters<SingleReplica['step']>): ReturnType<SingleReplica['step']> {
    const effects = super.step(...event)
    this.#fetchId = this.all('fetch')[0]?.fetch.fetchId ?? this.#fetchId
    return effects
  }

  answer(answer: FetchResult | null): void {
    this.step({ kind: 'fetch-answer', fetchId: this.#fetchId, answer })
  }

  /** The leader sends the records up to `end`. */
  receive(end: number, { sizeBytes = 100, highWatermark = 0, logStartOffset = 0 } = {}): void {
    const baseOffset = this.replica.logEndOffset
    const epochs = [{ epoch: leaderEpoch(9), startOffset: baseOffset }]
    this.answer({
      kind: 'records',
      records: { data: null, sizeBytes, baseOffset, endOffset: toOffset(end), epochs },
      highWatermark: toOffset(highWatermark),
      logStartOffset: toOffset(logStartOffset),
    })
  }

  /** The leader sends its offsets, by default without records. */
  hear(
    highWatermark: number,
    logStartOffset = 0,
    more: Partial<FetchResult & { kind: 'records' }> = {},
  ): void {
    const offsets = { highWatermark: highWatermark as Offset, logStartOffset: toOffset(logStartOffset) }
    this.answer({ kind: 'records', records: null, ...offsets, ...more })
  }

  diverge(epoch: number, endOffset: number): void {
    const end = { epoch: leaderEpoch(epoch), endOffset: toOffset(endOffset) }
    this.answer({ kind: 'diverging', end, logStartOffset: toOffset(0) })
  }

  /** The pending truncation is on disk. */
  truncated(): void {
    const { generation, logStartOffset, logEndOffset } = this.replica
    this.step({ kind: 'truncated', generation, logStartOffset, logEndOffset })
  }

  flushedTo(end: number): void {
    this.flushed(undefined, toOffset(end))
  }
}
