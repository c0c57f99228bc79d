/**
 * Runs the timers of `timers/timer-table.ts` side by side: with one shard, and with seven.
 *
 * - `[timer-on-time]`: each fires at its time, and no request gets an unexpected error meanwhile.
 */
import { assert, AssertionError, type Env } from '@millrace/base'
import { Admin } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { sleep } from '../rude/stage.ts'
import { TimerClient } from '../timers/timer-client.ts'
import { REPLICA_LAG_TIMER, SINGLE_BROKER_TIMERS, type Timer, TIMER_SETTINGS } from '../timers/timer-table.ts'
import { type ScriptedScenario, WITHOUT_DEMOTION } from './scripted-cluster.ts'
import { SHARD_LAYOUTS } from './shard-layouts.ts'

/** Each timer runs for this many partitions or keys, so that it runs on several shards. */
const RUNS = 3
const POLL_MS = 400
/** A timer starts before its response arrives. */
const SLACK_MS = 1200
const RUN_MS_MAX = 120_000

const SETTINGS = {
  ...TIMER_SETTINGS,
  ...WITHOUT_DEMOTION.ownSettings!.get(1),
  'offsets.topic.num.partitions': 7,
  'transaction.state.log.num.partitions': 7,
}

async function createClients(
  cluster: SimCluster,
  env: Env,
  timer: Timer,
  at: number,
): Promise<TimerClient[]> {
  const topic = `timer-${at}`
  const assignments = Array.from({ length: RUNS }, () => cluster.brokers.map(({ id }) => id))
  await using admin = new Admin({ bootstrap: cluster.bootstrap, env })
  await admin.createTopics([
    { name: topic, assignments, configs: { 'min.insync.replicas': '1', ...timer.topicConfig } },
  ])
  const topicId = cluster.active!.running!.quorum.image.topics.byName(topic)!.id
  const host = cluster.brokers[0]!.plan.name
  return assignments.map(
    (_, partition) => new TimerClient(env, host, { topic, topicId, partition, key: `${topic}-${partition}` }),
  )
}

/** Waits until both internal topics exist, and the broker has a block of producer ids. */
async function awaitCoordinators(client: TimerClient): Promise<void> {
  const { COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS } = ErrorCode
  for (const keyType of [0, 1])
    await client.ask('FindCoordinator', { keyType, coordinatorKeys: ['any'] }, COORDINATOR_NOT_AVAILABLE)
  await client.ask(
    'InitProducerId',
    { transactionalId: null, transactionTimeoutMs: 0 },
    COORDINATOR_LOAD_IN_PROGRESS,
  )
  await sleep(client.env, 2000)
}

async function measure({ checks }: SimCluster, timer: Timer, client: TimerClient): Promise<void> {
  const { clock } = client.env
  const [earliestMs, latestMs] = [timer.firesMs[0] - SLACK_MS, timer.firesMs[1] + POLL_MS + SLACK_MS]
  try {
    const hasFired = await timer.start(client)
    const startMs = clock.monoMs()
    while (!(await hasFired()) && clock.monoMs() - startMs <= latestMs) await sleep(client.env, POLL_MS)
    const tookMs = Math.round(clock.monoMs() - startMs)
    assert(tookMs >= earliestMs, `it fired after only ${tookMs} ms`)
    assert(tookMs <= latestMs, `it had not fired after ${latestMs} ms`)
  } catch (error) {
    if (!(error instanceof AssertionError)) throw error
    checks.violate('timer-on-time', `${timer.name}: ${error.message}`)
  }
  client.disconnect()
}

function runTimers(cluster: SimCluster, timers: readonly Timer[], beforeStart: () => void): void {
  const { world } = cluster
  const machine = world.addNode('timers')
  machine.start(() => {})
  const prepare = async (env: Env): Promise<TimerClient[][]> => {
    const created = await Promise.all(timers.map((timer, at) => createClients(cluster, env, timer, at)))
    await awaitCoordinators(created[0]![0]!)
    created[0]![0]!.disconnect()
    return created
  }
  const clients = world.perform(machine, prepare, RUN_MS_MAX)
  beforeStart()
  const measureAll = () =>
    Promise.all(timers.flatMap((timer, at) => clients[at]!.map((client) => measure(cluster, timer, client))))
  world.perform(machine, measureAll, RUN_MS_MAX)
}

export const timerScenarios: readonly ScriptedScenario[] = SHARD_LAYOUTS.flatMap(({ id, when, shards }) => {
  const shape = {
    controllers: 1,
    shards: [shards],
    ownSettings: new Map([1, 2, 101].map((node) => [node, SETTINGS])),
  }
  return [
    {
      id: `timers-${id}`,
      title: `producers, transactions, groups, locks and records expire on time ${when}`,
      shape,
      script: (cluster) => runTimers(cluster, SINGLE_BROKER_TIMERS, () => {}),
    },
    {
      id: `timers-replica-lag-${id}`,
      title: `a follower that stops fetching leaves the ISR on time ${when}`,
      shape: { ...shape, brokers: 2 },
      script(cluster) {
        const [leader, follower] = cluster.brokers.map(({ plan }) => plan.name)
        runTimers(cluster, [REPLICA_LAG_TIMER], () => cluster.world.network.cut(follower!, leader!))
      },
    },
  ]
})
