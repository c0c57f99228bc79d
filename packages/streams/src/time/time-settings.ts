/** Resolves the options for event time, which stateless transforms have too. */
import { ConfigError, withDefaults } from '@millrace/client'
import type { AnyMessage } from '@millrace/handlers'
import type { SchedulerOptions } from '@millrace/reader'
import { IDLE_MS_DEFAULT } from '../core/producer-clock.ts'
import type { StateOptions } from '../state-options.ts'
import { requireDuration, requireFunction, resolveChoice } from '../steps/option-checks.ts'

/** How one input topic gets its event time. */
export interface TimeSource {
  readonly time: ((message: never) => unknown) | undefined
  readonly isTable: boolean
  /** Replaces the run's `idleMs` for a table. */
  readonly idleMs?: number | undefined
}

export type TimeSettings = typeof DEFAULTS &
  Pick<TimeSource, 'time'> & { readonly outputs: readonly string[] }

const DEFAULTS = {
  idleMs: IDLE_MS_DEFAULT,
  futureMaxMs: 3_600_000,
  timestamps: 'write-time',
  timeHeader: true,
}

export const TIME_OPTION_NAMES: readonly string[] = Object.keys({
  ...DEFAULTS,
  outputs: true,
} satisfies Record<Exclude<keyof StateOptions<never>, 'time' | keyof SchedulerOptions>, unknown>)

/** @throws ConfigError that names the option */
export function resolveTimeSettings(options: StateOptions<AnyMessage>): TimeSettings {
  const settings = withDefaults(DEFAULTS, options)
  const { time } = options
  for (const name of ['idleMs', 'futureMaxMs'] as const)
    if (settings[name] !== Infinity) requireDuration(name, settings[name])
  resolveChoice('timestamps', settings.timestamps, ['write-time', 'event-time'])
  if (typeof settings.timeHeader !== 'boolean') throw new ConfigError('timeHeader must be true or false')
  if (time !== undefined) requireFunction('time', time, '({ value }) => value.createdAt')
  const outputs = [options.outputs ?? []]
    .flat()
    .map((topic) => (typeof topic === 'string' ? topic : topic?.name))
  if (outputs.some((name) => typeof name !== 'string'))
    throw new ConfigError('outputs must be a list of topics')
  return { ...settings, time, outputs }
}
