/** Checks the argument of `pause` and `resume`, for which kafkajs takes `[{ topic, partitions }]`. */
import { ConfigError, type Warnings } from '@millrace/client'

const USAGE = 'pause and resume take a list of partitions, such as [{ topic, partition: 0 }]'

/** @throws ConfigError unless `refs` is a list */
export function requirePartitionRefs<Ref>(refs: readonly Ref[], warnings: Warnings): readonly Ref[] {
  if (!Array.isArray(refs)) throw new ConfigError(USAGE)
  if (refs.some((ref) => typeof ref === 'object' && !('partition' in Object(ref))))
    warnings.warn('pause:partition', `${USAGE}, and an item without a partition has no effect`)
  return refs
}
