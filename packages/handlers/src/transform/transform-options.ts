/** Resolves the options for a transform's output and transactions. */
import {
  applyDefaults,
  callback,
  either,
  flag,
  int,
  INT_MAX,
  oneOf,
  type OptionTable,
  type OptionValues,
} from '@millrace/base'
import { COMPRESSIONS } from '@millrace/producer-client'
import type { OutputOptions } from './output.ts'

export const OUTPUT_OPTIONS = {
  commitIntervalMs: int(1, INT_MAX, 100),
  transactionTimeoutMs: int(1, INT_MAX - 1, 10_000),
  outputBytesMax: int(1, Number.MAX_SAFE_INTEGER, 16 * 1024 * 1024),
  compression: oneOf(COMPRESSIONS),
  partitioner: either(oneOf(['default', 'round-robin']), callback()),
  allowAutoTopicCreation: flag(),
} satisfies OptionTable<OutputOptions>

export type TransformSettings = OutputOptions & OptionValues<typeof OUTPUT_OPTIONS, OutputOptions>

export function resolveTransformSettings(options: OutputOptions): TransformSettings {
  const { compression, partitioner, allowAutoTopicCreation } = options
  return { ...applyDefaults(OUTPUT_OPTIONS, options), compression, partitioner, allowAutoTopicCreation }
}
