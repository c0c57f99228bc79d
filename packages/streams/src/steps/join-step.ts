/** The step of `Consumer.join` and `Stream.join`. */
import { applyDefaults } from '@millrace/base'
import { JoinWindow } from '../core/join-window.ts'
import type { JoinAttempt } from '../core/join-window.ts'
import { joinShape } from '../core/stored-shape.ts'
import type { StreamJoinOptions } from '../pipeline-options.ts'
import { PAIRING_OPTIONS } from '../state-options.ts'
import { Envelope } from './envelope.ts'
import { andThen, eachInOrder } from './maybe-async.ts'
import type { MaybeAsync } from './maybe-async.ts'
import { requireSync } from './option-checks.ts'
import { Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'
import { deserializeField, mayDecodeAsync, serializeBytes } from './stored-form.ts'
import { deserializeRecord, isSerializedRecord, keyMessage, serializeRecord } from './stored-record.ts'

export type AnyJoinOptions = StreamJoinOptions<unknown, unknown, unknown, 'inner' | 'left'>

type Pair = Parameters<JoinAttempt['emit']>

export class JoinStep extends Step {
  override readonly stores: readonly StoreSpec[]
  override readonly graceMs: number
  override readonly holdMs: number
  readonly #window: JoinWindow
  readonly #combine: AnyJoinOptions['combine']
  readonly #topics: readonly string[]

  /** @param topics the two topics of `Consumer.join` @param leadMs see `JoinWindow` */
  constructor(name: string, options: AnyJoinOptions, { topics = ['two streams'], leadMs = 0 } = {}) {
    super(name)
    const { withinMs } = options
    const { kind, graceMs } = applyDefaults(PAIRING_OPTIONS, options)
    // Earlier releases dropped a record when its window closed, so the partners of older records are gone.
    this.stores = [
      { name: `_${name || 'join'}`, shape: joinShape(kind, topics, withinMs), floorShiftMs: withinMs },
    ]
    this.graceMs = graceMs
    // A pair is no older than the record that completes it. Only an unmatched record leaves long after its time.
    this.holdMs = kind === 'left' ? withinMs : 0
    this.#window = new JoinWindow(withinMs, kind === 'left', leadMs)
    this.#combine = options.combine
    this.#topics = topics
  }

  onRecord(context: StepContext, record: Envelope, side: number): unknown {
    this.keyCheck?.onRecord(context, record, side)
    const key = record.requireKey()
    const pairs: Pair[] = []
    const watermarkMs = record.watermarkMs - this.graceMs
    const isCounted = this.#window.add(
      { ...this.viewOf(context, key), emit: (...pair) => void pairs.push(pair) },
      { isLeft: side === 0, timeMs: record.time, value: this.#serialize(context, record) },
      Math.max(watermarkMs, this.floorOf(context)),
    )
    const emitted = this.#emit(context, key, pairs, watermarkMs - this.holdMs)
    return isCounted ? emitted : andThen(emitted, () => context.reportLate(record, this.name, 'late'))
  }

  override onDue(context: StepContext, entryKey: string): unknown {
    const key = this.keyOf(entryKey)
    const pairs: Pair[] = []
    const attempt: JoinAttempt = { ...this.viewOf(context, key), emit: (...pair) => void pairs.push(pair) }
    context.raiseFloor(this.firstTable, this.#window.close(attempt, entryKey))
    return this.#emit(context, key, pairs, -Infinity)
  }

  override sideOf(entryKey: string): number {
    return /^r/i.test(entryKey) ? 1 : 0
  }

  #serialize(context: StepContext, record: Envelope): string {
    const { message } = record
    // An invalid value must fail its own record now, not a partner later.
    void record.value
    // A tombstone may need its headers to be decoded.
    const isBytesEnough =
      this.name === '' &&
      message.raw.value !== null &&
      !mayDecodeAsync(context.task.serdesOf(message.topic).value)
    return isBytesEnough ? serializeBytes(message.raw.value) : serializeRecord(record, this.name)
  }

  #deserialize(
    context: StepContext,
    key: string,
    stored: string | null,
    side: number,
  ): MaybeAsync<Pick<Envelope, 'path' | 'series' | 'value'>> {
    if (stored === null) return { path: '', series: null, value: null }
    if (isSerializedRecord(stored)) return deserializeRecord(context, this, key, stored)
    const topic = this.#topics[side]!
    const what = `value of ${topic} that waits for a partner`
    return {
      path: '',
      series: null,
      value: deserializeField(stored, context.task.serdesOf(topic).value, what),
    }
  }

  #emit(context: StepContext, key: string, pairs: readonly Pair[], watermarkMs: number): unknown {
    if (pairs.length === 0) return undefined
    return andThen(keyMessage(context, this, key), (message) =>
      eachInOrder(pairs, ([storedLeft, storedRight, timeMs]) =>
        andThen(this.#deserialize(context, key, storedLeft, 0), (left) =>
          andThen(this.#deserialize(context, key, storedRight, 1), (right) => {
            const value = requireSync('combine', this.#combine(left.value, right.value))
            const result = new Envelope(message, key, timeMs, Math.max(watermarkMs, timeMs))
            if ((left.series ?? right.series) !== null)
              result.series = `(${left.series ?? left.path}+${right.series ?? right.path})`
            return this.forward(context, result.withValue(value, `(${left.path}+${right.path})@${timeMs}`))
          }),
        ),
      ),
    )
  }
}
