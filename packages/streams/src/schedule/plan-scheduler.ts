/** Plans the run that sends one topic's scheduled messages: a stateful transform from the schedule topic to that topic. */
import { asBuffer, messageOf, SCHEDULE_PARTITIONS, scheduleTopicOf } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { BrokerError, isRetriable, MillraceError, rawTopic } from '@millrace/client'
import type { Cluster, RawInput } from '@millrace/client'
import { deadLetterTopic, findScheduleEscalations, mayAlterTopic, mayWriteTopic } from '@millrace/handlers'
import { planRoute, resolveTransformSettings } from '@millrace/handlers'
import type { AnyMessage, FailureRecord, OutcomeSinkHost, PlannedRoute } from '@millrace/handlers'
import { Producer } from '@millrace/producer-client'
import { ensureScheduleTopic } from '@millrace/producer-client/scheduling'
import { Message, parseSubscription } from '@millrace/reader'
import type { ResolvedGroupOptions, SchedulerOptions } from '@millrace/reader'
import { advanceToCheckpoint } from '../core/checkpoint.ts'
import { StagePlanner } from '../stage-planner.ts'
import { RunState } from '../task/run-state.ts'
import { resolveStateSettings } from '../task/state-plan.ts'
import type { StatePlan } from '../task/state-plan.ts'
import { TaskGate } from '../task/task-gate.ts'
import type { TaskPolicy } from '../task/task-policy.ts'
import { resolveTimeSettings } from '../time/time-settings.ts'
import { SchedulerStep } from './scheduler-step.ts'
import type { Delivery, FailedCall } from './scheduler-step.ts'

/** Lower than a transform's, because the scheduler shares the application's heap, which V8 lets grow to four times the live data. */
const OUTPUT_BYTES_MAX = 2 * 1024 * 1024

/** @param group the options of the group that is named after the schedule topic @throws ConfigError */
export function planScheduler(
  target: string,
  options: SchedulerOptions,
  group: ResolvedGroupOptions,
  cluster: Cluster,
): { route: PlannedRoute; group: ResolvedGroupOptions } {
  const name = scheduleTopicOf(target)
  const subscription = parseSubscription<unknown, unknown>('runScheduler', name)
  const runOptions = { onFailure: 'dead-letter', retry: { attempts: 1, backoffMs: 0 } } as const
  const route = planRoute({ method: 'pipeline', subscription, handler: null, options: runOptions }, group)
  const step = new SchedulerStep(target, cluster)
  const planner = new StagePlanner(name, false)
  planner.add(step, planner.source(rawTopic(name), { time: undefined, isTable: false }))
  planner.finish()
  // Without auto-creation, a cron schedule can't bring a deleted topic back.
  const settings = {
    ...resolveTransformSettings({ allowAutoTopicCreation: false, outputBytesMax: OUTPUT_BYTES_MAX }),
    ...resolveTimeSettings({ timeHeader: false }),
  }
  const plan: StatePlan = {
    ...resolveStateSettings(options),
    stages: planner.stages,
    serdesOf: route.serdesOf,
    isPipeline: false,
    needsTime: false,
    removedSteps: [],
    hasLateRecords: false,
    reportsFutureRecords: false,
    failsFutureRecords: false,
    onLate: undefined,
    policy: createPolicy(target, step),
  }
  return {
    route: {
      ...route,
      isTransform: true,
      hasState: true,
      // The dead-letter topic is created at the first dead letter.
      settings: { ...route.settings, copyTopics: [] },
      outcomes(host) {
        step.onDeadLetter = (topic) => void host.topics.ensureTopic(topic, cluster.closing).catch(host.stop)
        return new RunState(host, plan, settings)
      },
    },
    group: { ...group, commitIntervalMs: settings.commitIntervalMs },
  }
}

/**
 * A scheduler has no event time, and a `DueGate` holds its timers back. Its input is deleted once it is read, so its state can't be
 * computed again. It therefore continues where another run would stop and need a reset.
 */
function createPolicy(target: string, step: SchedulerStep): TaskPolicy {
  return {
    partitionCount: SCHEDULE_PARTITIONS,
    hasEventTime: false,
    trimsSources: true,
    needsDisk: false,
    restartsWhenEmpty: true,
    prepare: (host, signal) => prepare(host, target, signal),
    // A scheduler runs none of the application's code, so the crashes of its process must not turn a call into a dead letter.
    startOf: (assigned) => ({
      ...assigned,
      metadata: { ...assigned.metadata, tries: undefined, alone: undefined, suspects: undefined },
    }),
    // The group's offsets may have expired in an outage.
    resumeAt: advanceToCheckpoint,
    createGate: (options) => new TaskGate(options),
    // The state does not depend on whether the output is accepted, so the task need not restart.
    async replaceRejected(host, { output, partition, error }, signal) {
      if (output.topic !== target) return null
      const call = step.toFailedCall(output.record as Delivery, partition, error)
      return await encodeDeadLetter(host, call, error, signal)
    },
  }
}

/** Runs before the member joins, so that one without the ACLs takes no partition away from the others. */
async function prepare(host: OutcomeSinkHost, target: string, signal: AbortSignal): Promise<void> {
  const { cluster, topics } = host
  await topics.withRetries('find its schedule topic', signal, async () => {
    await requireSchedulerAcls(cluster, target, signal)
    const { retentionProblem } = await ensureScheduleTopic(cluster, target, cluster.scope({ signal }))
    // Stopping would leave even more calls to the retention. Producers reject new ones.
    if (retentionProblem !== null) cluster.warnings.warn(`schedule:retention:${target}`, retentionProblem)
    await requireNoEscalation(host, target, signal)
  })
}

/** Checks that the client may write to the target, in a way that causes no denial. @throws MillraceError with the remedy */
export async function requireSchedulerAcls(
  cluster: Cluster,
  target: string,
  signal: AbortSignal,
): Promise<void> {
  if (await mayWriteTopic(cluster, target, signal)) return
  throw new MillraceError(
    'TOPIC_AUTHORIZATION_FAILED',
    `this client may not write to ${target}. To let it send scheduled messages: millrace acl add USER --scheduler --topic ${target}`,
  )
}

/**
 * A super user starts schedulers without any `acl add --scheduler` having checked who else can write their topics. Other clients
 * don't ask for the ACLs, because the brokers would log a denial.
 */
async function requireNoEscalation(
  host: OutcomeSinkHost,
  target: string,
  signal: AbortSignal,
): Promise<void> {
  if (!(await mayAlterTopic(host.cluster, scheduleTopicOf(target), signal))) return
  const acls = await host.topics.admin
    .describeAcls({ resourceType: 'topic' }, { signal })
    .catch((error: unknown) => {
      // The cluster has no authorizer, or hides its ACLs from this client.
      if (error instanceof MillraceError && error.code === 'UNSUPPORTED_VERSION') return []
      if (error instanceof BrokerError && !isRetriable(error)) return []
      throw error
    })
  const [first] = findScheduleEscalations(target, acls)
  if (first !== undefined)
    throw new MillraceError(
      'SCHEDULE_EXPOSED',
      `${first.text}. Deny it ${first.deny.resourceName}, or allow it to write to ${target}`,
    )
}

async function encodeDeadLetter(
  { cluster, topics }: OutcomeSinkHost,
  call: FailedCall,
  error: Error,
  signal: AbortSignal,
): Promise<FailureRecord> {
  const { group, origin } = call.failure
  const to = deadLetterTopic(group)
  const [whole, short] = await topics.prepareCopies({ to, failure: call.failure }, toMessage(call), signal)
  const onStored = (): void => {
    const text = `the scheduled message ${JSON.stringify(String(call.key))} is a dead letter in ${to}: ${messageOf(error)}. Only the first such message is logged`
    cluster.warnings.warn(`schedule:rejected:${group}`, text, { error })
    cluster.events.publish('dead-letter', { group, ...origin, deadLetterTopic: to, error })
  }
  return { whole: Producer.encode(to, whole), short: Producer.encode(to, short), onStored }
}

function toMessage({ key, value, headers, failure: { origin } }: FailedCall): AnyMessage {
  const toBuffer = (data: RawInput): Buffer | null =>
    data === null ? null : typeof data === 'string' ? Buffer.from(data) : asBuffer(data)
  return new Message<unknown, unknown>(
    { ...rawTopic(origin.topic), ...origin },
    {
      offset: origin.offset as Offset,
      timestamp: -1 as TimestampMs,
      headers: headers.map((header) => ({ key: header.key, value: toBuffer(header.value) })),
      keyBuffer: () => toBuffer(key),
      keyLatin1: () => toBuffer(key)!.toString('latin1'),
      valueBuffer: () => toBuffer(value),
    },
  )
}
