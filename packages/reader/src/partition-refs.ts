/** Checks the argument of `pause` and `resume`, for which kafkajs takes `[{ topic, partitions }]`. */
import { ConfigError } from '@millrace/client'

/** @throws ConfigError unless `refs` is a list of partitions */
export function requirePartitionRefs<Ref>(refs: readonly Ref[]): readonly Ref[] {
  if (!Array.isArray(refs) || refs.some((ref) => typeof ref === 'object' && !('partition' in Object(ref))))
    throw new ConfigError('pause and resume take a list of partitions, such as [{ topic, partition: 0 }]')
  return refs
}
