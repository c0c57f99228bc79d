/** Everything that the core can want. The driver carries effects out strictly in order, and decides nothing. */
import type { Offset } from '@millrace/base'
import type { CoordinatorRecord } from '@millrace/protocol'
import type { GroupResponse } from './message.ts'

export type CoordinatorEffect =
  /**
   * Append these at once, in one batch if `isAtomic`, and tell `appended` or `append-failed` before any other event. Always the last effect
   * of its step.
   */
  | { readonly kind: 'append'; readonly records: readonly CoordinatorRecord[]; readonly isAtomic?: boolean }
  /**
   * Answer the request when everything below `committedOffset` is committed; 0: at once. If that fails or takes too long,
   * `refusal(request, coordinatorError(…))` is the answer, and the core needn't know: the records stay.
   */
  | {
      readonly kind: 'respond'
      readonly requestId: number
      readonly response: GroupResponse
      readonly committedOffset: Offset
    }
  /** Tell `timer` at this monotonic time; replaces the earlier one. Null: there is nothing to wait for. */
  | { readonly kind: 'timer'; readonly atMonoMs: number | null }
  /** The state may differ from the log. Drop this core and load another; all that waited has been answered. */
  | { readonly kind: 'reload' }
