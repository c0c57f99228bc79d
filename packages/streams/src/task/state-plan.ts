/** Everything that a stateful run does, as `planRun` has derived it from the application's arguments. */
import { applyDefaults } from '@millrace/base'
import type { Attempt, Output, Route } from '@millrace/handlers'
import { SCHEDULER_OPTIONS } from '@millrace/reader'
import type { SchedulerOptions } from '@millrace/reader'
import type { Stage } from '../steps/stage.ts'
import type { TaskPolicy } from './task-policy.ts'

export type StateSettings = SchedulerOptions & { readonly stateBytesMax: number }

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

export function resolveStateSettings(options: SchedulerOptions): StateSettings {
  return { ...applyDefaults(SCHEDULER_OPTIONS, options), stateDirectory: options.stateDirectory }
}
