/** The step of `Stream.deduplicate`. */
import { SeenIds } from '../core/seen-ids.ts'
import { DEDUPLICATION_SHAPE } from '../core/stored-shape.ts'
import type { DeduplicateOptions } from '../pipeline-options.ts'
import type { Envelope } from './envelope.ts'
import { GRACE_OPTION, requireSync } from './option-checks.ts'
import { Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'
import { toEntryPrefix } from './stored-form.ts'

export class DeduplicateStep extends Step {
  override readonly stores: readonly StoreSpec[]
  override readonly graceMs: number
  override readonly holdMs: number
  readonly #idOf: (record: never) => unknown
  readonly #seen: SeenIds

  constructor(name: string, { id, withinMs, graceMs }: DeduplicateOptions<never>) {
    super(name)
    this.stores = [{ name: `_${name}`, shape: DEDUPLICATION_SHAPE }]
    this.graceMs = graceMs ?? GRACE_OPTION.default
    // Records pass at once, so later steps need not wait for this step's grace period.
    this.holdMs = -this.graceMs
    this.#idOf = id
    this.#seen = new SeenIds(withinMs)
  }

  onRecord(context: StepContext, record: Envelope, side: number): unknown {
    this.keyCheck?.onRecord(context, record, side)
    const view = this.viewOf(context, record.requireKey())
    const id = requireSync('id', this.#idOf(this.itemOf(record)))
    if (!((typeof id === 'string' && id !== '') || typeof id === 'bigint' || Number.isSafeInteger(id)))
      throw new TypeError(
        `the id of the step ${this.name} must be a string that is not empty, a bigint or a safe integer`,
      )
    const watermarkMs = record.watermarkMs - this.graceMs
    const verdict = this.#seen.add(
      view,
      toEntryPrefix(String(id)),
      record.time,
      watermarkMs,
      this.floorOf(context),
    )
    if (verdict === 'late') return context.reportLate(record, this.name, 'late')
    return verdict === 'new' ? this.forward(context, record) : undefined
  }

  override onDue(context: StepContext, entryKey: string): void {
    context.raiseFloor(
      this.firstTable,
      this.#seen.expire(this.viewOf(context, this.keyOf(entryKey)), entryKey),
    )
  }
}
