/** Resolves the options for event time, which stateless transforms have too. */
import { applyDefaults, type OptionValues } from '@millrace/base'
import type { AnyMessage } from '@millrace/handlers'
import { STATE_OPTIONS } from '../state-options.ts'
import type { StateOptions } from '../state-options.ts'

/** How one input topic gets its event time. */
export interface TimeSource {
  readonly time: ((message: never) => unknown) | undefined
  readonly isTable: boolean
  /** Replaces the run's `idleMs` for a table. */
  readonly idleMs?: number | undefined
}

export type TimeSettings = Omit<OptionValues<typeof STATE_OPTIONS, StateOptions<never>>, 'stateBytesMax'> &
  Pick<TimeSource, 'time'> & { readonly outputs: readonly string[] }

export function resolveTimeSettings(options: StateOptions<AnyMessage>): TimeSettings {
  const outputs = (options.outputs ?? []).map((topic) => (typeof topic === 'string' ? topic : topic.name))
  return { ...applyDefaults(STATE_OPTIONS, options), time: options.time, outputs }
}
