/** The schema registry and an insisting topic, in orders of events that random faults seldom reach. */
import { assert, type NodeId, nodeId } from '@millrace/base'
import type { NewTopic } from '@millrace/client'
import { SCHEMAS_TOPIC } from '@millrace/metadata'
import { Producer } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import { NEW_INSISTING_TOPIC, type Registrar } from '../../rig/registry/registrar.ts'
import {
  INSISTING_SUBJECT,
  INSISTING_TOPIC,
  type Registration,
  RegistryBook,
} from '../../rig/registry/registry-book.ts'
import { framed, order } from '../../rig/registry/test-schemas.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { brokerRegistrar } from '../schemas/broker-registrar.ts'
import { EAGER_COMPACTION } from '../transactions/topics.ts'
import { RawClient } from './raw-client.ts'
import { RawProducer } from './raw-producer.ts'
import { cutOff, reconnect, restart, type ScriptedScenario, separate } from './scripted-cluster.ts'

/** The controller would otherwise give `_schemas` a replica on every broker. */
const FIXED_REPLICAS = new Map([[101, { 'offsets.topic.replication.factor': 1 }]])

class Stage {
  readonly #cluster: SimCluster
  readonly #book = new RegistryBook()
  readonly #producer: RawProducer
  #clients = 0

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
    this.#producer = new RawProducer(cluster, 'producer')
  }

  createStore(replicas: readonly number[], configs: NewTopic['configs'] = {}): void {
    const store = { 'cleanup.policy': 'compact', 'min.insync.replicas': '2', ...configs }
    const topics = [
      { name: SCHEMAS_TOPIC, assignments: [replicas], configs: store },
      { name: INSISTING_TOPIC, assignments: [[2]], configs: NEW_INSISTING_TOPIC.configs },
    ]
    this.#newClient().perform(({ admin }) => admin.createTopics(topics))
    this.#cluster.world.runFor(200)
  }

  /** Connects a new client to the broker. @returns a function that begins a task */
  connect(broker: number): <T>(task: (registrar: Registrar) => Promise<T>) => () => T {
    const client = this.#newClient()
    client.perform(({ cluster }) => cluster.refresh())
    return (task) => client.begin(({ cluster }) => task(brokerRegistrar(this.#book, cluster, broker)))
  }

  register(broker: number, subject: string, serial: number): Registration {
    const registration = this.connect(broker)((client) => client.register(subject, order(serial)))()
    assert(registration !== null, `broker ${broker} has not registered schema ${serial}`)
    return registration
  }

  delete(subject: string, isPermanent: boolean): void {
    assert(this.connect(1)((client) => client.delete(subject, null, isPermanent))(), 'the deletion failed')
  }

  requireAnswer(id: number, baseSequence: number, expected: keyof typeof ErrorCode): void {
    const batch = { values: [framed(id).toString()], producerId: 1, producerEpoch: 0, baseSequence }
    const { errorCode } = this.#producer.send(INSISTING_TOPIC, batch)
    assert(
      errorCode === ErrorCode[expected],
      `id ${id}, sequence ${baseSequence}: error ${errorCode}, not ${expected}`,
    )
  }

  judge(): void {
    const { brokers, world } = this.#cluster
    this.#book.judgeEnd(
      brokers.map(({ id }) => this.connect(id)((client) => client.list())() ?? []),
      null,
    )
    const [first] = this.#book.violations
    if (first !== undefined) throw world.reportViolation('invariant', first)
  }

  #newClient(): RawClient {
    return new RawClient(this.#cluster, `client${++this.#clients}`)
  }
}

/** Creates and moves `_schemas`. Unlike the admin client, it neither asks a broker that is cut off, nor waits for it. */
class Operator {
  readonly #client: RawClient
  readonly #broker: NodeId

  constructor(cluster: SimCluster, broker = 2) {
    this.#client = new RawClient(cluster, 'operator')
    this.#broker = nodeId(broker)
    this.#client.perform(({ cluster: client }) => client.refresh())
  }

  create(name: string, replicas: readonly number[]): void {
    const assignments = [{ partitionIndex: 0, brokerIds: replicas.map(nodeId) }]
    const configs = [{ name: 'cleanup.policy', value: 'compact' }]
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }]
    this.#client.perform(({ cluster }) =>
      cluster.request(cluster.metadata.broker(this.#broker)!, 'CreateTopics', { topics, timeoutMs: 30 }),
    )
  }

  reassign(replicas: readonly number[]): void {
    const partitions = [{ partitionIndex: 0, replicas: replicas.map(nodeId) }]
    const request = { topics: [{ name: SCHEMAS_TOPIC, partitions }], timeoutMs: 30 }
    this.#client.perform(({ cluster }) =>
      cluster.request(cluster.metadata.broker(this.#broker)!, 'AlterPartitionReassignments', request),
    )
  }

  electPreferred(): void {
    const request = { topicPartitions: [{ topic: SCHEMAS_TOPIC, partitions: [0] }], timeoutMs: 30 }
    this.#client.perform(({ cluster }) =>
      cluster.request(cluster.metadata.broker(this.#broker)!, 'ElectLeaders', request),
    )
  }
}

function scenario(
  id: string,
  title: string,
  play: (stage: Stage, cluster: SimCluster) => void,
): ScriptedScenario {
  return {
    id,
    title,
    shape: { controllers: 1, brokers: 3, cleanerMs: 300, usesRegistry: true, ownSettings: FIXED_REPLICAS },
    script(cluster) {
      const stage = new Stage(cluster)
      play(stage, cluster)
      stage.judge()
    },
  }
}

function compacted(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1, 2, 3], EAGER_COMPACTION)
  stage.register(1, 'kept', 1)
  stage.register(1, 'gone', 2)
  stage.judge()
  stage.delete('gone', false)
  stage.delete('gone', true)
  // These records roll the segments, and need no new id. Brokers 2 and 3 read none of them.
  for (let round = 0; round < 8; round++) {
    stage.register(1, `filler-${round}`, 1)
    cluster.world.runFor(3000)
  }
  stage.judge()
  for (const node of cluster.brokers) restart(cluster, node)
  stage.register(1, 'kept', 3)
}

function uncommitted(stage: Stage, cluster: SimCluster): void {
  const { world, bootstrap } = cluster
  stage.createStore([1, 2, 3])
  stage.register(1, 'first', 1)
  for (const follower of ['n2', 'n3']) world.network.clog(follower, 'n1', 500)
  const place = { subject: 'mirrored', version: 1 }
  const key = JSON.stringify({ keytype: 'SCHEMA', ...place, magic: 1 })
  const value = JSON.stringify({ ...place, id: 2, ...order(2), deleted: false })
  world.addNode('mirror').start(async (env) => {
    await new Producer({ env, bootstrap }).send(SCHEMAS_TOPIC, { key, value })
  })
  world.runFor(200)
  assert(stage.register(1, 'third', 3).id === 3, "[id-once] the mirror's id was given again")
}

function crowd(stage: Stage): void {
  stage.createStore([1])
  const clients = Array.from({ length: 8 }, () => stage.connect(1))
  const waits = clients.map((begin, index) =>
    begin(async (client) => {
      for (let round = 0; round < 5; round++)
        assert(
          (await client.register('crowded', order(10 * round + index))) !== null,
          'a good schema was refused',
        )
    }),
  )
  for (const wait of waits) wait()
}

function unreadRecords(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1, 2, 3])
  // Broker 1 reads this record only at its next call.
  stage.register(1, 'first', 1)
  const reader = stage.connect(1)
  cutOff(cluster, cluster.node(1), true)
  const known = stage.register(2, 'second', 2)
  reader((client) => client.read(known, 'id'))()
  reconnect(cluster, cluster.node(1))
  cluster.world.runFor(10_000)
}

function replacedWriter(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1, 2, 3])
  stage.register(1, 'first', 1)
  const [writer, reader, successor] = [stage.connect(1), stage.connect(1), stage.connect(2)]
  cutOff(cluster, cluster.node(1), true)
  const lost = writer((client) => client.register('second', order(2)))
  const known = successor((client) => client.register('third', order(3)))()
  assert(known !== null, 'no broker has taken over')
  reader((client) => client.read(known, 'id'))()
  lost()
  reconnect(cluster, cluster.node(1))
  cluster.world.runFor(10_000)
}

function movedStore(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1, 2, 3])
  stage.register(1, 'first', 1)
  const [reader, writer] = [stage.connect(1), stage.connect(2)]
  const operator = new Operator(cluster)
  cluster.world.network.clog('n101', 'n1', 1200)
  operator.reassign([2, 3])
  cluster.world.runFor(100)
  const known = writer((client) => client.register('second', order(2)))()
  assert(known !== null, 'no broker has taken over')
  reader((client) => client.read(known, 'id'))()
}

function movedBeforeCommit(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1, 2, 3])
  stage.register(1, 'first', 1)
  cluster.world.runFor(1000)
  const [reader, writer] = [stage.connect(1), stage.connect(2)]
  const operator = new Operator(cluster)
  cluster.world.network.clog('n101', 'n1', 1200)
  operator.reassign([2, 1, 3])
  operator.electPreferred()
  const registering = writer((client) => client.register('second', order(2)))
  cluster.world.runFor(100)
  operator.reassign([2, 3])
  const known = registering()
  assert(known !== null, 'no broker has taken over')
  reader((client) => client.read(known, 'id'))()
}

function briefLeader(stage: Stage, cluster: SimCluster): void {
  const { world } = cluster
  stage.createStore([3, 1, 2])
  stage.register(1, 'first', 1)
  world.runFor(1000)
  const [reader, writer] = [stage.connect(1), stage.connect(2)]
  const operator = new Operator(cluster, 3)
  world.network.clog('n101', 'n2', 400)
  operator.reassign([1, 3, 2])
  operator.electPreferred()
  world.runFor(100)
  world.network.clog('n101', 'n1', 1200)
  operator.reassign([2, 3])
  world.runFor(400)
  const known = writer((client) => client.register('second', order(2)))()
  assert(known !== null, 'no broker has taken over')
  reader((client) => client.read(known, 'id'))()
}

function fencedLeader(stage: Stage, cluster: SimCluster): void {
  const { world } = cluster
  stage.createStore([1, 2, 3])
  stage.register(1, 'first', 1)
  const [reader, writer] = [stage.connect(1), stage.connect(2)]
  separate(cluster, 'n1', ['n101'])
  // The followers can't cancel their fetches, which are still recent at the election.
  world.runFor(1800)
  separate(cluster, 'n1', ['n2', 'n3'])
  world.runUntil(
    () => cluster.active!.quorum!.image.partition(SCHEMAS_TOPIC, 0)!.leader !== 1,
    5000,
    'a new leader',
  )
  const known = writer((client) => client.register('second', order(2)))()
  assert(known !== null, 'no broker has taken over')
  reader((client) => client.read(known, 'id'))()
  reconnect(cluster, cluster.node(1))
  world.runFor(10_000)
}

function noController(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1, 2, 3])
  stage.register(1, 'first', 1)
  cluster.node(101).kill()
  cluster.world.runFor(5000)
  const { status } = new RawClient(cluster, 'reader').perform(async ({ cluster: client }) => {
    await client.refresh()
    const call = { method: 'GET', path: '/schemas/ids/1', body: Buffer.alloc(0) }
    return await client.request(client.metadata.broker(nodeId(3))!, 'SchemaRegistry', call)
  })
  assert(status === 200, `a stored id got status ${status}`)
  cluster.node(101).start()
  cluster.world.runFor(10_000)
}

function newLeader(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1, 2, 3])
  stage.register(1, 'first', 1)
  const reader = stage.connect(2)
  const operator = new Operator(cluster)
  operator.reassign([2, 1, 3])
  const known = stage.register(1, 'second', 2)
  // Broker 2 has the record, but does not learn that it is committed.
  cluster.world.network.clog('n1', 'n2', 500)
  operator.electPreferred()
  reader((client) => client.read(known, 'id'))()
}

function unseenCreation(stage: Stage, cluster: SimCluster): void {
  const { world } = cluster
  const [reader, writer] = [stage.connect(1), stage.connect(2)]
  const operator = new Operator(cluster, 3)
  world.network.clog('n101', 'n2', 400)
  // This change uses up the fetch that broker 2 has under way.
  operator.create('other', [3])
  operator.create(SCHEMAS_TOPIC, [1, 2, 3])
  world.runFor(100)
  world.network.clog('n101', 'n1', 1200)
  operator.reassign([2, 3])
  world.runFor(400)
  const known = writer((client) => client.register('first', order(1)))()
  assert(known !== null, 'no broker has taken over')
  reader((client) => client.read(known, 'id'))()
}

function lateMetadata(stage: Stage, cluster: SimCluster): void {
  const reader = stage.connect(3)
  cluster.world.network.clog('n101', 'n3', 1200)
  new Operator(cluster, 1).create(SCHEMAS_TOPIC, [1])
  const known = stage.register(1, 'first', 1)
  reader((client) => client.read(known, 'id'))()
}

function slowRead(stage: Stage, { world }: SimCluster): void {
  stage.createStore([1])
  const first = stage.register(2, 'first', 1)
  world.network.clog('n1', 'n2', 500)
  const earlier = stage.connect(2)((client) => client.read(first, 'id'))
  world.runFor(50)
  const second = stage.register(1, 'second', 2)
  stage.connect(2)((client) => client.read(second, 'id'))()
  earlier()
}

function deletedSchema(stage: Stage, { world }: SimCluster): void {
  stage.createStore([1])
  const { id } = stage.register(3, INSISTING_SUBJECT, 1)
  stage.requireAnswer(id, 0, 'NONE')
  stage.delete(INSISTING_SUBJECT, false)
  world.runFor(5000)
  stage.requireAnswer(id, 1, 'INVALID_RECORD')
  stage.requireAnswer(id, 0, 'NONE')
}

function registryAway(stage: Stage, cluster: SimCluster): void {
  stage.createStore([1])
  const known = stage.register(3, INSISTING_SUBJECT, 1)
  stage.requireAnswer(known.id, 0, 'NONE')
  const unknown = stage.register(3, INSISTING_SUBJECT, 2)
  cluster.node(1).kill()
  cluster.world.runFor(20_000)
  stage.requireAnswer(known.id, 1, 'NONE')
  stage.requireAnswer(unknown.id, 2, 'NOT_ENOUGH_REPLICAS')
  cluster.node(1).start()
  cluster.world.runFor(6000)
  stage.requireAnswer(unknown.id, 2, 'NONE')
}

export const schemaScenarios: readonly ScriptedScenario[] = [
  scenario('registry-crowd', 'clients that change one subject at once all get a version', crowd),
  scenario(
    'registry-unread-records',
    'a replaced leader does not take its last record for the end',
    unreadRecords,
  ),
  scenario('registry-moved', 'a leader that has not heard of its removal denies no schema', movedStore),
  scenario(
    'registry-moved-late',
    'a former leader that leaves the ISR during a change denies no schema',
    movedBeforeCommit,
  ),
  scenario(
    'registry-brief-leader',
    'a leader that its successor never saw in office denies no schema',
    briefLeader,
  ),
  scenario(
    'registry-unseen-creation',
    'a first leader that its successor never saw in office denies no schema',
    unseenCreation,
  ),
  scenario('registry-new-leader', 'a new leader with an old high watermark denies no schema', newLeader),
  {
    ...scenario(
      'registry-fenced',
      'a leader without a lease denies no schema, although it has just had followers',
      fencedLeader,
    ),
    seed: 3,
  },
  scenario(
    'registry-no-controller',
    'without a controller, a broker serves ids that it had not read',
    noController,
  ),
  scenario(
    'registry-compacted',
    'after a compaction, a deleted schema stays deleted and its id stays used',
    compacted,
  ),
  scenario('registry-uncommitted', 'the id in an uncommitted record is not given again', uncommitted),
  scenario(
    'registry-replaced-writer',
    'a writer that is cut off acknowledges nothing and denies nothing',
    replacedWriter,
  ),
  scenario(
    'registry-late-metadata',
    'a broker that has not heard of _schemas does not deny its schemas',
    lateMetadata,
  ),
  scenario('registry-slow-read', 'a call does not trust a read that began before it', slowRead),
  scenario(
    'insisting-deleted-schema',
    'a deleted schema is refused after 5 s, except in a stored batch',
    deletedSchema,
  ),
  scenario(
    'insisting-registry-away',
    'without the registry, known ids pass and others can be retried',
    registryAway,
  ),
]
