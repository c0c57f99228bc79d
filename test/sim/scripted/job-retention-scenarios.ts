/** The default retention and a share group that has stopped. */
import { assert } from '@millrace/base'
import { PLAIN } from '../queues/queue-plan.ts'
import { ScriptedMember, ScriptedQueue } from '../queues/scripted-queue.ts'
import { CHANGE_MS } from './replicated-topic.ts'
import { requireServing, restart, type ScriptedScenario } from './scripted-cluster.ts'

const CHECK_MS = 200
const MONTH_MS = 30 * 86_400_000
const LIMITS = { lockMs: 2000, deliveryLimit: 3 }
const SHAPE = {
  controllers: 1,
  queues: LIMITS,
  brokers: 3,
  retentionCheckMs: CHECK_MS,
  // An empty value unsets the simulator's own retention.
  ownSettings: new Map([1, 2, 3].map((id) => [id, { 'log.retention.ms': '' }])),
}

function onQueue(id: string, title: string, play: (queue: ScriptedQueue) => void): ScriptedScenario {
  return {
    id: `queue-${id}`,
    title,
    shape: SHAPE,
    script(cluster) {
      using queue = new ScriptedQueue(cluster, LIMITS, PLAIN)
      play(queue)
    },
  }
}

/** Leaves the first three jobs finished, and the next three waiting. */
function stopHalfway(queue: ScriptedQueue): void {
  const member = new ScriptedMember(queue, 'first')
  queue.produce(3)
  member.acknowledge(member.fetch(3))
  member.close()
  queue.produce(3)
}

function skipMonth({ cluster }: ScriptedQueue): void {
  for (const { clock } of cluster.world.nodes) clock.jumpWall(MONTH_MS)
}

function requireKept({ cluster, client, topic }: ScriptedQueue, when: string): void {
  cluster.world.runFor(6000)
  assert(client.beginning(topic) <= 3, `retention has deleted unfinished jobs ${when}`)
}

function finishAndExpire(queue: ScriptedQueue): void {
  const { cluster, client, topic } = queue
  const member = new ScriptedMember(queue, 'second')
  const offsets = member.fetch(3, 3000)
  assert(offsets.join() === '3,4,5', `the group gets the jobs [${offsets.join()}]`)
  member.acknowledge(offsets)
  member.close()
  for (
    const endMs = cluster.world.nowMs + CHANGE_MS;
    client.beginning(topic) < 6;
    cluster.world.runFor(CHECK_MS)
  )
    assert(cluster.world.nowMs < endMs, 'finished jobs never expire')
}

const stoppedGroup = onQueue(
  'outlives-retention',
  'unfinished jobs outlive the default retention, a change of their leader and a restart of their coordinator',
  (queue) => {
    stopHalfway(queue)
    skipMonth(queue)
    requireKept(queue, 'of a stopped group')
    const { leader, cluster } = queue
    queue.failOver(() => leader.kill())
    requireKept(queue, 'on a follower')
    leader.start()
    requireServing(cluster)
    restart(cluster, queue.coordinator)
    requireKept(queue, 'while the coordinator moved')
    finishAndExpire(queue)
  },
)

const unreachableCoordinator = onQueue(
  'retention-without-coordinator',
  'a leader that gets no response from a coordinator deletes nothing by the default retention',
  (queue) => {
    const { leader, coordinator, cluster } = queue
    stopHalfway(queue)
    cluster.world.network.cut(coordinator.plan.name, leader.plan.name)
    skipMonth(queue)
    requireKept(queue, 'without asking the coordinator')
    cluster.world.network.healAll()
    cluster.world.runFor(5000)
    finishAndExpire(queue)
  },
)

export const jobRetentionScenarios: readonly ScriptedScenario[] = [stoppedGroup, unreachableCoordinator]
