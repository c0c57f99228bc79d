/** Traps of the dead letters that brokers write (KIP-1191). `queues/dead-letter-judge.ts` judges each scenario. */
import {
  AcknowledgeType,
  DEAD_LETTER_COPY_KEY,
  DEAD_LETTER_ENABLE_KEY,
  DEAD_LETTER_TOPIC_KEY,
} from '@millrace/protocol'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { ClusterShape } from '../cluster/node-plan.ts'
import { flip } from '../corruption/corrupted-topic.ts'
import { GROUP, ScriptedMember, type ScriptedQueue } from '../queues/scripted-queue.ts'
import { onQueue } from './queue-scenarios.ts'
import { requireServing, restart, type ScriptedScenario, separate } from './scripted-cluster.ts'

const TOPIC = 'dlq.takers'
const REPLICATED = { brokers: 3 }
const { REJECT, RELEASE } = AcknowledgeType

/** @param play gets the leader of the dead-letter topic. With three brokers, it neither leads the queue nor coordinates its group. */
function withDeadLetters(
  id: string,
  title: string,
  shape: Partial<ClusterShape>,
  play: (queue: ScriptedQueue, target: ClusterNode) => void,
): ScriptedScenario {
  return onQueue(`dead-letter-${id}`, title, shape, (queue) => {
    const { cluster, leader, coordinator, examiner } = queue
    const target = cluster.brokers.find((broker) => broker !== leader && broker !== coordinator) ?? leader
    const assignments = [[...new Set([target, coordinator, leader].map((broker) => broker.id))]]
    queue.operator.perform(({ admin }) => admin.createTopics([{ name: TOPIC, assignments }]))
    const set = { [DEAD_LETTER_TOPIC_KEY]: TOPIC, [DEAD_LETTER_COPY_KEY]: 'true' }
    queue.client.alterConfigs([{ type: 'group', name: GROUP, set }])
    setEnabled(queue, true)
    play(queue, target)
    // No member fetches here, so a leader must find its archiving records by itself.
    examiner.requireDrained(GROUP, [{ topic: queue.topic, partition: 0 }])
    for (const history of queue.tap.history.partitions) examiner.judgeDeadLetters(history, TOPIC)
  })
}

function setEnabled({ client }: ScriptedQueue, isEnabled: boolean): void {
  client.alterConfigs([{ type: 'topic', name: TOPIC, set: { [DEAD_LETTER_ENABLE_KEY]: String(isEnabled) } }])
}

/** Of three new records, rejects the first, accepts the second, and releases the third until it reaches the delivery limit. */
function failTwo(queue: ScriptedQueue, member: ScriptedMember): void {
  queue.produce(3)
  const [rejected, accepted, released] = member.fetch(3, 3000)
  member.acknowledge([rejected!], REJECT)
  member.acknowledge([accepted!])
  for (let offsets = [released!]; offsets.length > 0; offsets = member.fetch(1))
    member.acknowledge(offsets, RELEASE)
}

const unreachable = withDeadLetters(
  'unreachable',
  'records stay archiving while their dead-letter topic is unreachable, and through a failover',
  REPLICATED,
  (queue, target) => {
    const { cluster, leader } = queue
    separate(cluster, leader.plan.name, [target.plan.name])
    failTwo(queue, new ScriptedMember(queue, 'first'))
    cluster.world.runFor(15_000)
    queue.failOver(() => leader.powerCut('all'))
    cluster.world.network.healAll()
    leader.start()
  },
)

const uncommitted = withDeadLetters(
  'uncommitted',
  'a dead letter that only its leader has is written again',
  REPLICATED,
  (queue, target) => {
    const { cluster, coordinator } = queue
    const member = new ScriptedMember(queue, 'first')
    failTwo(queue, member)
    queue.produce(1)
    const offsets = member.fetch(1)
    // Without the queue's leader as a replica, the dead-letter topic's leader can be cut off from its follower alone.
    const replicas = [target.id, coordinator.id]
    queue.operator.perform(({ admin }) =>
      admin.alterPartitionReassignments([{ topic: TOPIC, partition: 0, replicas }]),
    )
    cluster.world.runFor(500)
    separate(cluster, target.plan.name, [coordinator.plan.name])
    member.acknowledge(offsets, REJECT)
    cluster.world.runFor(100)
    target.powerCut('all')
    cluster.world.network.healAll()
    cluster.world.runFor(10_000)
    target.start()
  },
)

const unstored = withDeadLetters(
  'unstored',
  'a rejection that is not stored gets no dead letter, because the next leader delivers the record again',
  REPLICATED,
  (queue) => {
    const { cluster, leader, coordinator } = queue
    const first = new ScriptedMember(queue, 'first')
    queue.produce(1)
    const offsets = first.fetch(1, 3000)
    separate(cluster, leader.plan.name, [coordinator.plan.name])
    first.acknowledge(offsets, REJECT)
    cluster.world.runFor(20_000)
    queue.failOver(() => leader.powerCut('all'))
    cluster.world.network.healAll()
    leader.start()
    const second = new ScriptedMember(queue, 'second')
    second.acknowledge(second.fetch(1, 10_000))
  },
)

const restarted = withDeadLetters('restart', 'archiving records survive a restart', {}, (queue) => {
  setEnabled(queue, false)
  failTwo(queue, new ScriptedMember(queue, 'first'))
  restart(queue.cluster, queue.leader)
  setEnabled(queue, true)
})

const YEAR_MS = 365 * 86_400_000

/** Each fault lasts while records fail, and ends in a power failure of the dead-letter topic's first leader. */
const FAULTS: Readonly<Record<string, (queue: ScriptedQueue, target: ClusterNode) => void>> = {
  'full-disk': (_, { machine: { disk } }) => disk.setCapacity(disk.usedBytes()),
  'hung-disk': (_, { machine: { disk } }) => disk.setHung(true),
  'failed-write': (_, { machine: { disk } }) =>
    disk.injectFault({ operation: 'pwritev', path: /dlq/, code: 'EIO' }),
  'failed-flush': (_, { machine: { disk } }) =>
    disk.injectFault({ operation: 'sync', path: /dlq|journal/, code: 'EIO' }),
  'clock-ahead': ({ leader }) => leader.jumpWall(YEAR_MS),
  'clock-behind': ({ leader }) => leader.jumpWall(-YEAR_MS),
}

const faulty = Object.entries(FAULTS).map(([fault, begin]) =>
  withDeadLetters(
    fault,
    `no dead letter is lost with the fault ${fault}`,
    { ...REPLICATED, reserveBytes: 256 * 1024 },
    (queue, target) => {
      const { cluster } = queue
      const member = new ScriptedMember(queue, 'first')
      failTwo(queue, member)
      queue.produce(3)
      const offsets = member.fetch(3)
      begin(queue, target)
      member.acknowledge(offsets, REJECT)
      cluster.world.runFor(30_000)
      target.powerCut('all')
      target.machine.disk.heal()
      target.machine.disk.setCapacity(null)
      target.start()
      requireServing(cluster)
    },
  ),
)

const corrupt = withDeadLetters(
  'corrupt-source',
  "a dead letter has its record although the leader's copy became corrupt while it waited",
  REPLICATED,
  (queue) => {
    setEnabled(queue, false)
    failTwo(queue, new ScriptedMember(queue, 'first'))
    queue.cluster.world.runFor(10_000)
    flip(queue.leader, 0, 'records', `${queue.topic}-0`)
    setEnabled(queue, true)
  },
)

export const deadLetterScenarios: readonly ScriptedScenario[] = [
  unreachable,
  uncommitted,
  unstored,
  restarted,
  ...faulty,
  corrupt,
]
