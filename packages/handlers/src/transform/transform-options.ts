/** Resolves the options for a transform's output and transactions. */
import { ConfigError, requireBetween, withDefaults } from '@millrace/client'
import type { OutputOptions } from './output.ts'

export type TransformSettings = Pick<
  OutputOptions,
  'compression' | 'partitioner' | 'allowAutoTopicCreation'
> &
  typeof DEFAULTS

const DEFAULTS = { commitIntervalMs: 100, transactionTimeoutMs: 10_000, outputBytesMax: 16 * 1024 * 1024 }

export const TRANSFORM_OPTION_NAMES: readonly string[] = Object.keys({
  ...DEFAULTS,
  compression: true,
  partitioner: true,
  allowAutoTopicCreation: true,
} satisfies Record<keyof OutputOptions, unknown>)

const INT32_MAX = 2 ** 31 - 1

/** @throws ConfigError that names the option */
export function resolveTransformSettings(options: OutputOptions): TransformSettings {
  const limits = withDefaults(DEFAULTS, options)
  const { compression, partitioner, allowAutoTopicCreation } = options
  requireBetween('commitIntervalMs', limits.commitIntervalMs, 1, INT32_MAX)
  requireBetween('transactionTimeoutMs', limits.transactionTimeoutMs, 1, INT32_MAX - 1)
  requireBetween('outputBytesMax', limits.outputBytesMax, 1, Number.MAX_SAFE_INTEGER)
  if ('transactionalId' in options)
    throw new ConfigError(
      "transform makes its own transactional id, which begins with the group's name: leave out transactionalId",
    )
  return { ...limits, compression, partitioner, allowAutoTopicCreation }
}
