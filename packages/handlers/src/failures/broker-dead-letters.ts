/** Finds and sets up the topic to which brokers write a share group's dead letters (KIP-1191). */
import {
  type Admin,
  BrokerError,
  ConfigError,
  findConfiguredDeadLetterTopic,
  listOffsetsOfGroup,
  MillraceError,
} from '@millrace/client'
import { DEAD_LETTER_COPY_KEY, DEAD_LETTER_ENABLE_KEY, DEAD_LETTER_TOPIC_KEY } from '@millrace/protocol'
import { CopyWriter } from './copy-writer.ts'
import { createFailureTopics, tryDescribeConfigs } from './create-topics.ts'
import type { DeadLetterOperation } from './dead-letter-operation.ts'

const LOOKUP_TIMEOUT_MS = 3000
const VALIDATION_KEYS = ['confluent.key.schema.validation', 'confluent.value.schema.validation']

/**
 * Workers and runs write to `dlq.GROUP` whatever the group's config says, so that topic comes first.
 * @param call is for `dlq.GROUP`
 * @returns null if `dlq.GROUP` has no records, and the group names no topic
 */
export async function findDefaultTopic(call: DeadLetterOperation): Promise<string | null> {
  try {
    const found = await call.fetchOffsetRanges(call.topic)
    if (found?.ranges.some(([start, end]) => start < end) === true) {
      await maybeWarnOfSecondTopic(call)
      return call.topic
    }
  } catch (error) {
    // A client may be allowed to see only the topic that the group names. If that names none, the call itself reports the denial.
    if (!(error instanceof BrokerError && error.code === 'TOPIC_AUTHORIZATION_FAILED')) throw error
  }
  return await findConfiguredTopic(call)
}

async function maybeWarnOfSecondTopic(call: DeadLetterOperation): Promise<void> {
  const { group, topic, signal, host } = call
  const otherTopic = await withAdmin(call, (admin) =>
    findConfiguredDeadLetterTopic(admin, group, { signal, timeoutMs: LOOKUP_TIMEOUT_MS }),
  ).catch((error: unknown) => {
    // The call doesn't depend on this lookup, and notices an abort by itself.
    if (error instanceof MillraceError || signal.aborted) return null
    throw error
  })
  if (otherTopic === null || otherTopic === topic) return
  const text = `the dead letters of group ${group} are read from ${topic}, but the brokers write theirs to ${otherTopic}. To read those, use deadLetters({ topic: '${otherTopic}' }), or --topic in \`millrace dead-letters\``
  host.cluster.warnings.warn(`dead-letters:second-topic:${group}`, text, { group, topic, otherTopic })
}

export function findConfiguredTopic(call: DeadLetterOperation): Promise<string | null> {
  return withAdmin(call, (admin) => findConfiguredDeadLetterTopic(admin, call.group, { signal: call.signal }))
}

/** The topic comes first, so that the group never names one that takes no dead letters. */
export function enableBrokerDeadLetters(call: DeadLetterOperation, copyRecords: boolean): Promise<void> {
  const { group, topic, signal, host } = call
  const configs = { [DEAD_LETTER_ENABLE_KEY]: 'true' }
  const set = { [DEAD_LETTER_TOPIC_KEY]: topic, [DEAD_LETTER_COPY_KEY]: String(copyRecords) }
  return withAdmin(call, async (admin) => {
    // A missing ACL or an old cluster should leave no topic behind.
    await admin.alterConfigs([{ type: 'group', name: group, set }], { signal, validateOnly: true })
    if ((await call.describeTopic(topic)) === null) {
      const offsets = await listOffsetsOfGroup(host.cluster, group, {
        type: 'share',
        includeNegative: true,
        signal,
      })
      const sources = [...new Set(offsets.map((each) => each.topic))]
      await createFailureTopics(admin, sources, [{ name: topic, delayMs: null, configs }], { signal })
    } else {
      await requireSuitableTopic(admin, call, copyRecords)
      await admin.alterConfigs([{ type: 'topic', name: topic, set: configs }], { signal })
    }
    await admin.alterConfigs([{ type: 'group', name: group, set }], { signal })
  })
}

/** @throws ConfigError if the topic would reject dead letters, so that their records would wait forever */
async function requireSuitableTopic(
  admin: Admin,
  { topic, signal }: DeadLetterOperation,
  copyRecords: boolean,
): Promise<void> {
  const names = ['cleanup.policy', ...VALIDATION_KEYS]
  const [described] = await tryDescribeConfigs(admin, [topic], names, { signal })
  const reject = (problem: string, setting: string): never => {
    throw new ConfigError(
      `${topic} can't be a dead-letter topic, because ${problem}. Choose another topic, or run \`millrace topic alter ${topic} --set ${setting}\``,
    )
  }
  for (const { name, value } of described?.configs ?? []) {
    if (name === 'cleanup.policy' && value?.includes('compact') === true)
      reject(
        'it is compacted: it would reject dead letters without a key, and delete others',
        `${name}=delete`,
      )
    if (copyRecords && VALIDATION_KEYS.includes(name) && value === 'true')
      reject('its schema validation would reject copies of records', `${name}=false`)
  }
}

export async function withAdmin<Result>(
  { host }: DeadLetterOperation,
  work: (admin: Admin) => Promise<Result>,
): Promise<Result> {
  const writer = new CopyWriter(host.cluster, host.options)
  try {
    return await work(writer.admin)
  } finally {
    await writer.close()
  }
}
