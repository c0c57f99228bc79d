/** Finds the topics whose acknowledged records one lost disk can lose, although the cluster has enough brokers to prevent it. */
import { plural, shellWord } from '@millrace/base'
import { type Admin, BrokerError, type ConfigEntry, PartialFailureError } from '@millrace/client'
import type { TopicDescription } from '@millrace/client'
import type { HealthProblem } from '@millrace/dashboard/health'
import { describeAllTopics } from '@millrace/operations'
import { fetchCordonStates, toPlacedBroker } from '@millrace/operations/reassignment'

const MIN_ISR_KEY = 'min.insync.replicas'
/** With this many replicas, two can acknowledge each write while a broker is down. */
const SAFE_FACTOR = 3

/** @returns one problem for each command that a topic needs */
export async function findExposedTopics(admin: Admin): Promise<HealthProblem[]> {
  const brokers = await fetchCordonStates(admin, await admin.listBrokers())
  const open = brokers.filter((broker) => !toPlacedBroker(broker).isClosed).length
  if (open < 2) return []
  const topics = await describeAllTopics(admin)
  const minimums = await fetchMinIsr(admin, topics)
  return topics.flatMap((topic) => topicProblems(topic, minimums.get(topic.name), open))
}

/** Leaves out the topics whose configs the user may not describe. */
async function fetchMinIsr(
  admin: Admin,
  topics: readonly TopicDescription[],
): Promise<Map<string, ConfigEntry | undefined>> {
  if (topics.length === 0) return new Map()
  const resources = topics.map(({ name }) => ({ type: 'topic', name }) as const)
  try {
    const described = await admin.describeConfigs(resources, { names: [MIN_ISR_KEY] })
    return new Map(described.map(({ name, configs }) => [name, configs[0]]))
  } catch (error) {
    if (isDenied(error)) return new Map()
    if (!(error instanceof PartialFailureError) || ![...error.failures.values()].every(isDenied)) throw error
    const allowed = topics.filter(({ name }) => !error.failures.has(`topic ${name}`))
    return await fetchMinIsr(admin, allowed)
  }
}

function isDenied(error: unknown): boolean {
  return error instanceof BrokerError && error.code === 'TOPIC_AUTHORIZATION_FAILED'
}

/** @param minIsr undefined if it is hidden, so that only a single replica counts */
function topicProblems(
  { name, partitions }: TopicDescription,
  minIsr: ConfigEntry | undefined,
  brokers: number,
): HealthProblem[] {
  const counts = partitions.map(({ replicas }) => replicas.length)
  const fewest = counts.reduce((one, other) => Math.min(one, other), Infinity)
  const most = counts.reduce((one, other) => Math.max(one, other), SAFE_FACTOR)
  const factor = Math.min(most, brokers)
  const isDefault = minIsr?.source === 'default'
  const isOne = Number(minIsr?.value) === 1
  const problem = (cause: string, help: string, command: string): HealthProblem => ({
    level: 'warning',
    summary: `One lost disk can lose acknowledged records of topic ${name}, because ${cause}`,
    help,
    command: `millrace ${command}`,
    topic: name,
  })
  const problems: HealthProblem[] = []
  if (fewest < Math.min(factor, SAFE_FACTOR) && (fewest === 1 || isOne || isDefault))
    problems.push(
      problem(
        `it has only ${plural(fewest, 'replica')}`,
        'Add replicas. Clients continue meanwhile, and --throttle limits the copying:',
        `partition reassign --topic ${shellWord(name)} --replication-factor ${factor} --wait`,
      ),
    )
  // Millrace's default rises once three replicas have caught up. A default that is still 1 then is Kafka's.
  const staysOne = isOne && (!isDefault || partitions.some(({ isr }) => isr.length >= SAFE_FACTOR))
  if (staysOne && Math.max(fewest, factor) >= SAFE_FACTOR)
    problems.push(
      problem(
        `its ${MIN_ISR_KEY} is 1`,
        'Let two replicas acknowledge each write. Writes are then rejected while only one is in sync:',
        `topic alter ${shellWord(name)} --set ${MIN_ISR_KEY}=2`,
      ),
    )
  return problems
}
