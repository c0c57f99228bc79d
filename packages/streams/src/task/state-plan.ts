/** Everything that a stateful run does, as `planRun` has derived it from the application's arguments. */
import { ConfigError, requireBetween, withDefaults } from '@millrace/client'
import type { AnyMessage, Attempt, FailureRecord, OutcomeSinkHost } from '@millrace/handlers'
import type { Output, OutputRecord, Route } from '@millrace/handlers'
import type { StateOptions } from '../state-options.ts'
import type { Stage } from '../steps/stage.ts'

export type StateSettings = typeof DEFAULTS & Pick<StateOptions<AnyMessage>, 'stateDirectory'>

export interface StatePlan extends StateSettings, Pick<Route, 'serdesOf'> {
  /** Upstream stages come first. */
  readonly stages: readonly Stage[]
  readonly isPipeline: boolean
  readonly removedSteps: readonly string[]
  /** Whether a message without an event time fails. */
  readonly needsTime: boolean
  readonly hasLateRecords: boolean
  /** Whether a message beyond `futureMaxMs` fails, instead of being reported as late. */
  readonly failsFutureRecords: boolean
  readonly onLate: ((item: never, output: Output, attempt: Attempt) => unknown) | undefined
  readonly scheduler: SchedulerPlan | null
}

/**
 * Marks the run that sends scheduled messages. It has no event time, and a `DueGate` holds its timers back. Its input is deleted
 * once it is read, so its state can't be computed again. It therefore continues where another run would stop and need a reset.
 */
interface SchedulerPlan {
  /** Only this many partitions of the input are used, however many it has. */
  readonly partitionCount: number
  readonly prepare: (host: OutcomeSinkHost, signal: AbortSignal) => Promise<void>
  /** Resolves to the dead letter that replaces a due entry's rejected output, or to null if the run must stop. */
  readonly replaceRejected: (
    host: OutcomeSinkHost,
    output: OutputRecord,
    partition: number,
    error: Error,
    signal: AbortSignal,
  ) => Promise<FailureRecord | null>
}

/** `stateBytesMax` is small by default, because V8 lets its heap grow to four times the live data. */
const DEFAULTS = { stateBytesMax: 10 * 1024 * 1024 }

export const STATE_OPTION_NAMES: readonly string[] = [...Object.keys(DEFAULTS), 'stateDirectory']

/** @throws ConfigError that names the option */
export function resolveStateSettings(options: StateOptions<AnyMessage>): StateSettings {
  const { stateBytesMax } = withDefaults(DEFAULTS, options)
  const { stateDirectory } = options
  if (stateBytesMax !== Infinity) requireBetween('stateBytesMax', stateBytesMax, 0, Number.MAX_SAFE_INTEGER)
  if (stateDirectory !== undefined && (typeof stateDirectory !== 'string' || stateDirectory === ''))
    throw new ConfigError('stateDirectory must be the path of a directory')
  return { stateBytesMax, stateDirectory }
}
