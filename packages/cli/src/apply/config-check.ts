/**
 * Finds the topic configs of a cluster file that the cluster does not have, or that have no effect. The cluster names its keys,
 * because those of Apache Kafka differ from Millrace's.
 */
import { BrokerError } from '@millrace/client'
import { CliError } from '../program/cli-error.ts'
import type { TopicSpec } from './cluster-file.ts'
import { suggestKey } from './yaml-node.ts'

/** The values of all of a topic's configs, before the file is applied. */
export type KnownConfigs = ReadonlyMap<string, string | null>

/** Keys that count only if another config has a certain value, or has it in its list. */
const CONDITIONS = [
  { keys: ['retention.ms', 'retention.bytes'], config: 'cleanup.policy', value: 'delete' },
  {
    keys: [
      'delete.retention.ms',
      'min.compaction.lag.ms',
      'max.compaction.lag.ms',
      'min.cleanable.dirty.ratio',
    ],
    config: 'cleanup.policy',
    value: 'compact',
  },
  { keys: ['local.retention.ms', 'local.retention.bytes'], config: 'remote.storage.enable', value: 'true' },
]

/**
 * Brokers accept the removal of any key, so a key with null must be among the known ones. One with a value is left to the
 * cluster, because Apache Kafka has keys that it does not list.
 * @param validate asks the cluster whether the topic can have these configs
 * @returns warnings about keys without effect
 * @throws CliError INVALID_CONFIG
 */
export async function checkConfigKeys(
  { configs, configNodes }: TopicSpec,
  known: KnownConfigs,
  validate: (configs: Record<string, string>) => Promise<unknown>,
): Promise<string[]> {
  const warnings: string[] = []
  for (const [key, node] of configNodes) {
    const value = configs[key] ?? null
    if (known.size === 0 && value === null) {
      warnings.push(node.locate("the key can't be checked without the right to describe the topic's configs"))
    } else if (
      !known.has(key) &&
      (value === null || (known.size > 0 && (await isRejected(validate({ [key]: value })))))
    ) {
      const hint =
        suggestKey(key, [...known.keys()]) ??
        'Write a list of values as [one, other]. `millrace topic describe NAME --configs` shows the keys.'
      throw new CliError('INVALID_CONFIG', node.locate('a topic has no such config'), hint)
    }
    const condition = CONDITIONS.find(({ keys }) => keys.includes(key))
    // A negative limit means "none", which holds anyway.
    if (condition === undefined || value === null || value.startsWith('-')) continue
    const actual = Object.hasOwn(configs, condition.config)
      ? configs[condition.config]
      : known.get(condition.config)
    if (actual?.toLowerCase().includes(condition.value) === false)
      warnings.push(node.locate(`the key has no effect while ${condition.config} is ${actual || 'empty'}`))
  }
  return warnings
}

async function isRejected(validation: Promise<unknown>): Promise<boolean> {
  try {
    await validation
    return false
  } catch (error) {
    // The caller's error names the place in the file.
    if (error instanceof BrokerError && error.code === 'INVALID_CONFIG') return true
    throw error
  }
}
