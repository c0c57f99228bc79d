/** Traps of share groups. The invariants of `queues/` judge each scenario. */
import { assert } from '@millrace/base'
import { AcknowledgeType } from '@millrace/protocol'
import type { ClusterShape } from '../cluster/node-plan.ts'
import { COMPACTED, LOCKS_MAX, PLAIN } from '../queues/queue-plan.ts'
import { GROUP, ScriptedMember, ScriptedQueue } from '../queues/scripted-queue.ts'
import { repeatWrite } from '../queues/share-offsets.ts'
import { EAGER_COMPACTION } from '../transactions/topics.ts'
import { cutOff, reconnect, restart, type ScriptedScenario, separate } from './scripted-cluster.ts'

const LIMITS = { lockMs: 2000, deliveryLimit: 3 }
const REPLICATED = { brokers: 3 }
const { RELEASE } = AcknowledgeType

export function onQueue(
  id: string,
  title: string,
  shape: Partial<ClusterShape>,
  play: (queue: ScriptedQueue) => void,
  topic = PLAIN,
): ScriptedScenario {
  const configs = topic === COMPACTED ? { ...EAGER_COMPACTION, 'cleanup.policy': 'compact' } : {}
  return {
    id: `queue-${id}`,
    title,
    shape: { controllers: 1, queues: LIMITS, ...shape },
    script(cluster) {
      using queue = new ScriptedQueue(cluster, LIMITS, topic, configs)
      play(queue)
      queue.finish()
    },
  }
}

function acceptNew(queue: ScriptedQueue, member: ScriptedMember): void {
  queue.produce(3)
  const offsets = member.fetch(3)
  assert(offsets.length === 3, `a member gets [${offsets.join()}] of three new records`)
  member.acknowledge(offsets)
  queue.describe()
}

const unstoredAccept = onQueue(
  'unstored-accept',
  'an acknowledgement is confirmed only if it survives its leader',
  REPLICATED,
  (queue) => {
    const { cluster, leader, coordinator } = queue
    const member = new ScriptedMember(queue, 'first')
    queue.produce(3)
    const offsets = member.fetch(3)
    separate(cluster, leader.plan.name, [coordinator.plan.name])
    member.acknowledge(offsets)
    // After a kill, the kernel would still deliver the write.
    leader.powerCut('all')
    cluster.world.network.healAll()
    leader.start()
    cluster.world.runFor(10_000)
  },
)

const lateWrites = onQueue(
  'late-writes',
  'a late write, of this leader or of a deposed one, overwrites nothing',
  REPLICATED,
  (queue) => {
    const repeatFirstWrite = (): void => {
      queue.operator.perform(({ cluster }) => repeatWrite(cluster, queue.tap.writes[0]!))
      queue.describe()
    }
    const member = new ScriptedMember(queue, 'first')
    acceptNew(queue, member)
    acceptNew(queue, member)
    repeatFirstWrite()
    queue.failOver((leader) => leader.kill())
    acceptNew(queue, new ScriptedMember(queue, 'second'))
    repeatFirstWrite()
  },
)

const deposedLeader = onQueue(
  'deposed-leader',
  'a leader that has not heard of its successor delivers no record that was acknowledged there',
  REPLICATED,
  (queue) => {
    const { cluster, leader } = queue
    const stale = new ScriptedMember(queue, 'stale')
    queue.produce(5)
    stale.acknowledge(stale.fetch(1))
    queue.failOver(() => cutOff(cluster, leader, true))
    const current = new ScriptedMember(queue, 'current')
    current.acknowledge(current.fetch(5))
    stale.fetch(5)
    reconnect(cluster, leader)
  },
)

const nextHolder = onQueue(
  'next-holder',
  "an earlier lock's expiry leaves the next holder's lock alone, also within one batch after a restart",
  {},
  (queue) => {
    const { cluster } = queue
    queue.produce(10)
    const early = new ScriptedMember(queue, 'early')
    early.acknowledge(early.fetch(3))
    restart(cluster, queue.leader)
    const [first, second, third] = ['first', 'second', 'third'].map((name) => new ScriptedMember(queue, name))
    first!.acknowledge(first!.fetch(2, 1000).slice(-1), RELEASE)
    cluster.world.runFor(0.6 * LIMITS.lockMs)
    const held = second!.fetch(2)
    cluster.world.runFor(0.5 * LIMITS.lockMs)
    third!.acknowledge(third!.fetch(10))
    second!.acknowledge(held)
    second!.fetch(1)
  },
)

const latestStart = onQueue(
  'latest-start',
  'a group that starts at the end skips no record that it was given before a restart',
  {},
  (queue) => {
    queue.produce(3)
    queue.setOffsetReset('latest')
    const member = new ScriptedMember(queue, 'first')
    member.fetch(3)
    queue.produce(3)
    assert(member.fetch(3).length === 3, 'the member gets no new records')
    restart(queue.cluster, queue.leader)
    queue.cluster.world.runFor(1000)
  },
)

const compactedBatches = onQueue(
  'compacted-batches',
  'the start offset passes batches that compaction has removed',
  { cleanerMs: 300 },
  (queue) => {
    const { client, cluster } = queue
    client.produceKeyed(COMPACTED, 'kept', 'first')
    for (let i = 0; i < 5; i++) {
      client.produceKeyed(COMPACTED, 'replaced', String(i))
      cluster.world.runFor(1000)
    }
    assert(client.read(COMPACTED).size < 5, 'compaction has removed nothing')
  },
  COMPACTED,
)

function releaseWakes(shards: number): ScriptedScenario {
  const title = `a waiting fetch gets a record at once when it is released or its holder crashes, with ${shards} shard threads`
  return onQueue(`release-wakes-${shards}`, title, { shards: [shards] }, (queue) => {
    const { world } = queue.cluster
    const [first, second] = [new ScriptedMember(queue, 'first'), new ScriptedMember(queue, 'second')]
    const requireWoken = (waiter: ScriptedMember, free: () => void): void => {
      const awaitOffsets = waiter.fetchSoon(1, 20_000)
      world.runFor(100)
      const startMs = world.nowMs
      free()
      const isWoken = awaitOffsets().length === 1 && world.nowMs < startMs + LIMITS.lockMs / 4
      assert(
        isWoken,
        `[fetch-wakes] a fetch waits for ${world.nowMs - startMs} ms beside an available record`,
      )
    }
    queue.produce(1)
    const offsets = first.fetch(1)
    requireWoken(second, () => first.acknowledge(offsets, RELEASE))
    requireWoken(first, () => second.crash())
    first.acknowledge(offsets)
  })
}

const deletedRecords = onQueue(
  'deleted-records',
  'the acknowledgement of deleted records leaves the start offset alone',
  {},
  (queue) => {
    const [slow, quick] = [new ScriptedMember(queue, 'slow'), new ScriptedMember(queue, 'quick')]
    queue.produce(10)
    const held = slow.fetch(3)
    queue.client.deleteBefore(PLAIN, 5)
    quick.acknowledge(quick.fetch(10))
    queue.describe()
    slow.acknowledge(held)
    queue.describe()
  },
)

const crashLoop = onQueue(
  'crash-loop',
  'a record that crashes its members reaches the delivery limit',
  {},
  (queue) => {
    queue.produce(2)
    // Its lock keeps the share-partition loaded.
    const bystander = new ScriptedMember(queue, 'bystander')
    const held = bystander.fetch(1)
    for (let i = 0; i <= LIMITS.deliveryLimit; i++) {
      const member = new ScriptedMember(queue, `victim${i}`)
      member.fetch(1)
      member.crash()
    }
    bystander.acknowledge(held)
  },
)

const lockLimit = onQueue(
  'lock-limit',
  'released records count towards the lock limit again',
  {},
  (queue) => {
    for (let i = 0; i < 3 * LOCKS_MAX; i += 20) queue.produce(20)
    const [first, second] = [new ScriptedMember(queue, 'first'), new ScriptedMember(queue, 'second')]
    first.acknowledge(first.fetch(LOCKS_MAX), RELEASE)
    const held = first.fetch(LOCKS_MAX)
    second.acknowledge(second.fetch(LOCKS_MAX))
    first.acknowledge(held)
  },
)

const atRest = onQueue(
  'at-rest',
  'members that crash or close their sessions leave no session, lock or loaded share-partition behind',
  { shards: [3] },
  (queue) => {
    queue.produce(6)
    const [crashing, closing] = [new ScriptedMember(queue, 'crashing'), new ScriptedMember(queue, 'closing')]
    crashing.fetch(3)
    closing.fetch(3)
    crashing.crash()
    closing.close()
    queue.examiner.requireRest(GROUP, queue.tap.history.sessions)
    const { loadedCount } = queue.tap
    assert(loadedCount === 0, `[queue-rests] ${loadedCount} share-partitions are still loaded`)
  },
)

export const queueScenarios: readonly ScriptedScenario[] = [
  unstoredAccept,
  lateWrites,
  deposedLeader,
  nextHolder,
  latestStart,
  compactedBatches,
  releaseWakes(0),
  releaseWakes(3),
  deletedRecords,
  crashLoop,
  lockLimit,
  atRest,
]
