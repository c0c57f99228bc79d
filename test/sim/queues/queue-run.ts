/**
 * The queues' part of a run. Its clients work while faults strike, and have faults of their own. Once the cluster is healthy, the
 * groups must drain their topics and come to rest. Their history is judged last, because only then is it known whether lost disks
 * excuse a loss.
 */
import {
  changelogTopicOf,
  jobRetryTopic,
  type Rng,
  SCHEDULE_PARTITIONS,
  SCHEDULE_STORES,
  scheduleTopicOf,
} from '@millrace/base'
import type { TopicPartition } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { hashPartition } from '@millrace/producer-client'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { ambush, planClientFaults } from '../fault/client-faults.ts'
import { worldTarget } from '../fault/fault-target.ts'
import { Nemesis } from '../fault/nemesis.ts'
import { awaitRecovery, firstLossMs, isMostlyChecked, isWhole } from '../invariant/lost-records.ts'
import type { SwarmConfig } from '../run/swarm-config.ts'
import { coordinatorOf, TRANSACTIONS_TOPIC } from '../transactions/topics.ts'
import { GROUPS_TOPIC } from '../workload/group-history.ts'
import { PROBE_TOPIC } from '../workload/names.ts'
import { findRepeatedJob } from './job-judge.ts'
import { DEAD_LETTERS, JobWorkers } from './job-workers.ts'
import { partitionsOf, QueueClients } from './queue-clients.ts'
import { JOBS, type QueueLoad, SHARED_TOPICS, WORKERS_GROUP } from './queue-plan.ts'
import { ScheduleBook } from './schedule-book.ts'
import { type GroupRules, ShareExaminer } from './share-examiner.ts'
import type { SharePartitionHistory } from './share-history.ts'
import { ShareTap } from './share-tap.ts'

export interface QueueRunOptions {
  readonly cluster: SimCluster
  readonly config: SwarmConfig
  readonly load: QueueLoad
  /** The nemesis of the cluster's nodes. */
  readonly nemesis: Nemesis
}

const JOB_RETRIES = jobRetryTopic(WORKERS_GROUP, JOBS)
const OF_WORKERS: GroupRules = {
  offsetReset: 'earliest',
  isolationLevel: 'read_committed',
  handlesDeliveryLimit: true,
}

export class QueueRun implements Disposable {
  /** Whether the bulk of the delivered records was checked against the logs. */
  isChecked: boolean | null = false
  readonly #options: QueueRunOptions
  readonly #tap: ShareTap
  readonly #clients: QueueClients
  readonly #workers: JobWorkers
  readonly #schedules: ScheduleBook
  readonly #examiner: ShareExaminer
  readonly #nemesis: Nemesis
  readonly #ambushRng: Rng
  readonly #judged = { 'share-partitions judged': 0, 'share-partitions excused': 0, 'jobs judged': 0 }
  #nextAmbushMs = 0

  /** Starts the clients. Call it before the cluster starts. */
  constructor(options: QueueRunOptions) {
    const { cluster, config, load } = options
    const { world } = cluster
    this.#options = options
    this.#ambushRng = world.rng('ambush')
    this.#tap = new ShareTap(cluster)
    this.#tap.onCriticalMoment = (broker) => this.#maybeAmbush(broker)
    this.#clients = new QueueClients(cluster, load, this.#tap.writes)
    this.#workers = new JobWorkers(cluster, load, this.#clients)
    this.#schedules = new ScheduleBook(world, partitionsOf([JOBS]).length)
    if (load.hasSchedules)
      this.#clients.writers.push(
        this.#clients.add('planner', (env) => this.#schedules.run(env, cluster.bootstrap)),
      )
    this.#examiner = new ShareExaminer(cluster, this.#tap.history, load)
    this.#nemesis = new Nemesis(world.scheduler, worldTarget(world))
    if (load.clientFaultsEveryMs === 0) return
    const names = this.#readers.map(({ name }) => name)
    this.#nemesis.schedule(planClientFaults(cluster, names, config.chaosMs, load.clientFaultsEveryMs))
  }

  get outcomes(): Readonly<Record<string, number>> {
    return { ...this.#tap.history.counts, ...this.#schedules.counts, ...this.#judged }
  }

  /** Ends the first phase. The writers die, whatever they are doing. */
  stopWriting(): void {
    const { writers, operator } = this.#clients
    this.#nemesis.stop()
    this.#nextAmbushMs = Infinity
    this.#clients.isCalm = true
    for (const machine of [...writers, operator]) machine.kill()
  }

  /** Call it when the cluster is at rest. @throws Violation */
  check(): void {
    const { history } = this.#tap
    const examiner = this.#examiner
    const { subscriptions, isSetUp, monitor } = this.#clients
    for (const machine of this.#readers) machine.kill()
    awaitRecovery(this.#options.cluster)
    const calmFrom = history.sessions.length
    const drained = new Set<string>()
    if (isSetUp) {
      for (const machine of this.#readers) machine.restart()
      if (this.#options.load.hasSchedules) this.#awaitSchedules()
      for (const [group, topics] of subscriptions) {
        const whole = partitionsOf(topics).filter((place) => this.#canDrain(group, place))
        if (whole.length === 0) continue
        examiner.requireDrained(group, whole)
        drained.add(group)
      }
      if (subscriptions.has(WORKERS_GROUP)) this.#checkJobs()
      if (this.#options.load.hasSchedules) this.#judgeSchedules()
    }
    for (const machine of [...this.#readers, monitor]) machine.kill()
    for (const group of isSetUp ? subscriptions.keys() : []) {
      const sessions = history.sessions.slice(calmFrom).filter((session) => session.group === group)
      const hasJoined = drained.has(group) || history.sessions.some((session) => session.group === group)
      if (this.#isCoordinatorWhole(group)) examiner.requireRest(group, sessions, !hasJoined)
    }
    const checked = this.#judgeHistory()
    this.isChecked = drained.size > 0 && isMostlyChecked(checked)
  }

  [Symbol.dispose](): void {
    this.#tap[Symbol.dispose]()
  }

  get #readers() {
    return [...this.#clients.members, ...this.#workers.machines]
  }

  /** @returns for each delivery, whether all invariants were checked */
  #judgeHistory(): boolean[] {
    const { cluster, load } = this.#options
    const examiner = this.#examiner
    return this.#tap.history.partitions.flatMap((history) => {
      const rules = load.groups.find(({ name }) => name === history.group) ?? OF_WORKERS
      examiner.judgeLocks(history, rules)
      const lost = this.#lostOf([history, coordinatorOf(GROUPS_TOPIC, history.group)])
      this.#judged[lost.length === 0 ? 'share-partitions judged' : 'share-partitions excused'] += 1
      if (lost.length === 0) examiner.judgeProgress(history, rules)
      else
        examiner.judgeProgressBefore(
          history,
          rules,
          Math.min(...lost.map((place) => firstLossMs(cluster, place))),
        )
      const hasWholeJobs = rules === OF_WORKERS && this.#areJobsWhole(history)
      if (hasWholeJobs && history.topic === JOBS) this.#judgeRepeats(history)
      return history.deliveries.map(() => (rules === OF_WORKERS ? hasWholeJobs : lost.length === 0))
    })
  }

  /** A job with a copy in a retry topic rightly runs again. */
  #judgeRepeats(history: SharePartitionHistory): void {
    const examiner = this.#examiner
    const retryPartitions = this.#partitionsOf(JOB_RETRIES)
    const copied = new Set<string | null>(
      examiner.read(retryPartitions, 'read_committed').map(({ value }) => value),
    )
    const moved = new Set(
      history.deliveries.filter(({ value }) => copied.has(value)).map(({ offset }) => offset),
    )
    const repeated = findRepeatedJob(
      history,
      this.#workers.starts.filter(({ offset }) => !moved.has(offset)),
    )
    if (repeated !== null) examiner.violate('job-not-repeated', repeated)
  }

  /** Jobs that have moved to a retry topic may finish after the share group has drained its topic. */
  #checkJobs(): void {
    const whole = partitionsOf([JOBS]).filter((place) => this.#areJobsWhole(place))
    if (whole.length === 0) return
    const examiner = this.#examiner
    const jobs = examiner.read(whole, 'read_committed')
    examiner.require('job-done-or-dead', async () => {
      const letters = await examiner.readAll(this.#partitionsOf(DEAD_LETTERS), 'read_committed')
      const dead = new Set(letters.map(({ value }) => value))
      const lost = jobs.find(({ value }) => !this.#workers.done.has(value) && !dead.has(value))
      return lost === undefined ? null : `job ${lost.value} at offset ${lost.offset} is neither done nor dead`
    })
    this.#judged['jobs judged'] = jobs.length
  }

  /** A message depends on its partition of the jobs, its id's partition of the scheduler's topics, and the scheduler's coordinators. */
  #judgeSchedules(): void {
    const examiner = this.#examiner
    const coordinators = [
      coordinatorOf(GROUPS_TOPIC, scheduleTopicOf(JOBS)),
      ...this.#partitionsOf(TRANSACTIONS_TOPIC),
    ]
    const whole = partitionsOf([JOBS]).filter((place) => this.#lostOf([place, ...coordinators]).length === 0)
    const isChecked = ({ id, partition }: { id: string; partition: number }): boolean => {
      const places = schedulerTopicsOf(JOBS).map((topic) => ({
        topic,
        partition: hashPartition(id, SCHEDULE_PARTITIONS),
      }))
      return whole.some((place) => place.partition === partition) && this.#lostOf(places).length === 0
    }
    const deliveries = this.#tap.history.partitions.flatMap((history) =>
      history.topic === JOBS ? history.deliveries : [],
    )
    const seenMs = (value: string): number =>
      Math.min(...deliveries.filter((each) => each.value === value).map(({ fetch }) => fetch.receivedMs))
    const values = examiner.read(whole, 'read_committed').map(({ value }) => value)
    this.#schedules.judge(
      values,
      seenMs,
      (invariant, details) => examiner.violate(invariant, details),
      isChecked,
    )
  }

  /** Waits until the schedulers have read every call, and have nothing left to send. */
  #awaitSchedules(): void {
    if (!this.#areSchedulesWhole) return
    const examiner = this.#examiner
    examiner.require('scheduled-is-sent', async ({ env }) => {
      await using consumer = new Consumer({ env, bootstrap: this.#options.cluster.bootstrap })
      const { count, unread } = await consumer.scheduled(JOBS).status()
      if (count + unread > 0) return `${count} messages are scheduled, and ${unread} calls are unread`
      const jobs = await examiner.readAll(partitionsOf([JOBS]), 'read_committed')
      return this.#schedules.findMissing(jobs.map(({ value }) => value))
    })
  }

  /** A transaction whose coordinator has lost its records may never end, and a failed record waits for its dead letter. */
  #canDrain(group: string, place: TopicPartition): boolean {
    if (group === WORKERS_GROUP) return this.#areJobsWhole(place)
    const { isolationLevel, deliveryLimit } = this.#options.load.groups.find(({ name }) => name === group)!
    const history = this.#tap.history.partitions.find(
      (each) => each.group === group && each.topic === place.topic && each.partition === place.partition,
    )
    const topics = isolationLevel === 'read_committed' ? [TRANSACTIONS_TOPIC] : []
    if (history?.mayHaveFailedRecord(deliveryLimit)) topics.push(`dlq.${group}`)
    const needed = topics.flatMap((topic) => this.#partitionsOf(topic))
    return this.#isCoordinatorWhole(group) && this.#lostOf([place, ...needed]).length === 0
  }

  /**
   * A job of this partition may pass through the group's retry topics, their scheduler and the dead-letter queue. A scheduler's
   * transaction may hold it up.
   */
  #areJobsWhole(place: TopicPartition): boolean {
    const names = [...this.#options.cluster.checks.facts.topics].map(({ name }) => name)
    const ofRetries = [
      ...names.filter((name) => name.startsWith(`retry.${WORKERS_GROUP}.`)),
      ...schedulerTopicsOf(JOB_RETRIES),
    ]
    const topics = [GROUPS_TOPIC, TRANSACTIONS_TOPIC, DEAD_LETTERS, ...ofRetries]
    const needed = topics.flatMap((topic) => this.#partitionsOf(topic))
    return this.#lostOf([place, ...needed]).length === 0
  }

  /** A scheduler's transactions span all of its partitions, and it runs in a worker, so any lost partition of theirs may stall it. */
  get #areSchedulesWhole(): boolean {
    const unrelated = [
      ...SHARED_TOPICS,
      PROBE_TOPIC,
      ...this.#options.load.groups.map(({ name }) => `dlq.${name}`),
    ]
    const topics = [...this.#options.cluster.checks.facts.topics].filter(
      ({ name }) => !unrelated.includes(name),
    )
    return this.#lostOf(topics.flatMap(({ name }) => this.#partitionsOf(name))).length === 0
  }

  #isCoordinatorWhole(group: string): boolean {
    return this.#lostOf([coordinatorOf(GROUPS_TOPIC, group)]).length === 0
  }

  /** Those of the partitions that exist, and that may have lost records or stopped working. */
  #lostOf(places: readonly TopicPartition[]): TopicPartition[] {
    const { cluster } = this.#options
    return places.filter((place) => this.#partitionsOf(place.topic).length > 0 && !isWhole(cluster, place))
  }

  #partitionsOf(topic: string): TopicPartition[] {
    const length = this.#options.cluster.checks.facts.named(topic)[0]?.partitions ?? 0
    return Array.from({ length }, (_, partition) => ({ topic, partition }))
  }

  #maybeAmbush(broker: string): void {
    const { cluster, config, load, nemesis } = this.#options
    const atMs = cluster.world.nowMs
    if (load.ambushOneIn === 0 || atMs < this.#nextAmbushMs || this.#ambushRng.below(load.ambushOneIn) !== 0)
      return
    this.#nextAmbushMs = ambush(nemesis, this.#ambushRng, broker, atMs, config.faults)
  }
}

function schedulerTopicsOf(target: string): string[] {
  const calls = scheduleTopicOf(target)
  return [calls, ...Object.values(SCHEDULE_STORES).map((store) => changelogTopicOf(calls, store))]
}
