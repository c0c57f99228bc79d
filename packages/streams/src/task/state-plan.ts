/** Everything that a stateful run does, as `planRun` has derived it from the application's arguments. */
import { ConfigError, requireBetween, withDefaults } from '@millrace/client'
import type { AnyMessage, Attempt, Output, Route } from '@millrace/handlers'
import type { SchedulerOptions } from '@millrace/reader'
import type { StateOptions } from '../state-options.ts'
import type { Stage } from '../steps/stage.ts'
import type { TaskPolicy } from './task-policy.ts'

export type StateSettings = typeof DEFAULTS & Pick<StateOptions<AnyMessage>, 'stateDirectory'>

export interface StatePlan extends StateSettings, Pick<Route, 'serdesOf'> {
  /** Upstream stages come first. */
  readonly stages: readonly Stage[]
  readonly isPipeline: boolean
  readonly removedSteps: readonly string[]
  /** Whether a message without an event time fails. */
  readonly needsTime: boolean
  readonly hasLateRecords: boolean
  readonly reportsFutureRecords: boolean
  /** Whether a message beyond `futureMaxMs` fails, instead of being reported as late. */
  readonly failsFutureRecords: boolean
  readonly onLate: ((item: never, output: Output, attempt: Attempt) => unknown) | undefined
  readonly policy: TaskPolicy
}

/** `stateBytesMax` is small by default, because V8 lets its heap grow to four times the live data. */
const DEFAULTS = { stateBytesMax: 10 * 1024 * 1024 }

export const STATE_OPTION_NAMES: readonly string[] = Object.keys({
  ...DEFAULTS,
  stateDirectory: true,
} satisfies Record<keyof SchedulerOptions, unknown>)

/** @throws ConfigError that names the option */
export function resolveStateSettings(options: StateOptions<AnyMessage>): StateSettings {
  const { stateBytesMax } = withDefaults(DEFAULTS, options)
  const { stateDirectory } = options
  if (stateBytesMax !== Infinity) requireBetween('stateBytesMax', stateBytesMax, 0, Number.MAX_SAFE_INTEGER)
  if (stateDirectory !== undefined && (typeof stateDirectory !== 'string' || stateDirectory === ''))
    throw new ConfigError('stateDirectory must be the path of a directory')
  return { stateBytesMax, stateDirectory }
}
