/** Answers that are sent from a segment's file, while something happens to that file. */
import { assert, type Conn, offset } from '@millrace/base'
import { decodeKafkaResponse, encodeKafkaRequest } from '@millrace/protocol'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { CorruptedTopic, flip, SETTLED_MS } from '../corruption/corrupted-topic.ts'
import { CHANGE_MS, leaderOf, requireAllInSync } from './replicated-topic.ts'
import { ScriptedClient } from './scripted-client.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'

const FETCH_VERSION = 12
/** More than a simulated socket holds. So a part of an answer is in flight, and the rest has not left the file. */
const VALUES = 6
const VALUE_BYTES = 80_000
const ASKED_MS = 100

function produceLarge(client: ScriptedClient, letter: string): void {
  for (let index = 0; index < VALUES; index++) client.produce('data', [letter.repeat(VALUE_BYTES)])
}

/** Asks for the whole partition, and reads nothing yet. @returns a function that reads the answer's records */
function fetchSlowly({ world }: SimCluster, broker: ClusterNode, name: string): () => Buffer {
  const machine = world.addNode(name)
  let received = Buffer.alloc(0)
  let conn: Conn
  machine.start(({ net }) => {
    const onData = (chunk: Buffer): void => void (received = Buffer.concat([received, chunk]))
    conn = net.dial({ host: broker.machine.name, port: PORTS.broker }, { onData, onClose() {} })
    conn.pause()
    const partitions = [{ partition: 0, fetchOffset: offset(0), partitionMaxBytes: 2 ** 20 }]
    const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 'data', partitions }] }
    conn.write(encodeKafkaRequest('Fetch', FETCH_VERSION, { correlationId: 1, clientId: name }, request))
  })
  world.runFor(ASKED_MS)
  return () => {
    machine.run(() => conn.resume())
    const isWhole = (): boolean => received.length >= 4 && received.length >= 4 + received.readInt32BE(0)
    world.runUntil(isWhole, CHANGE_MS, `the answer to ${name}`)
    const answer = decodeKafkaResponse('Fetch', FETCH_VERSION, received.subarray(4))
    assert(answer.kind === 'response', `${name} got a corrupt frame`)
    return answer.body.responses[0]!.partitions[0]!.records!
  }
}

/** @returns a function that requires the slow reader to get what a quick one got now */
function answerInFlight(cluster: SimCluster, broker: ClusterNode): () => void {
  const expected = fetchSlowly(cluster, broker, 'quick')()
  assert(expected.length > VALUES * VALUE_BYTES, `the answer has only ${expected.length} bytes`)
  const read = fetchSlowly(cluster, broker, 'slow')
  return () => assert(read().equals(expected), 'the answer changed on its way to a slow reader')
}

const truncated: ScriptedScenario = {
  id: 'answer-outlasts-truncation',
  title: 'a slow reader gets the records of its answer, although their segment is cut and written again',
  shape: { controllers: 1, brokers: 2 },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 2, { 'unclean.leader.election.enable': 'true' })
    client.produce('data', ['kept'])
    const leader = leaderOf(cluster)!
    const other = cluster.brokers.find((broker) => broker !== leader)!
    other.kill()
    produceLarge(client, 'a')
    const requireUnchanged = answerInFlight(cluster, leader)
    // The leader loses only its session, and keeps its reader's connection.
    const { network } = cluster.world
    const others = cluster.nodes.filter((node) => node !== leader).map(({ machine }) => machine.name)
    for (const name of others) network.cut(leader.machine.name, name)
    other.start()
    cluster.world.runUntil(() => leaderOf(cluster) === other, CHANGE_MS, 'the other to lead')
    for (const name of others) network.heal(leader.machine.name, name)
    requireAllInSync(cluster)
    produceLarge(new ScriptedClient(cluster, 'writer'), 'b')
    requireUnchanged()
  },
}

const deleted: ScriptedScenario = {
  id: 'answer-outlasts-deletion',
  title: 'a slow reader gets the records of its answer, although their topic is deleted and made again',
  shape: { controllers: 1, brokers: 1 },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    client.createTopic('data')
    produceLarge(client, 'a')
    const requireUnchanged = answerInFlight(cluster, leaderOf(cluster)!)
    client.deleteTopic('data')
    client.createTopic('data')
    produceLarge(client, 'b')
    requireUnchanged()
  },
}

const overwritten: ScriptedScenario = {
  id: 'corrupt-after-verification',
  title: 'a batch that is overwritten after one reader has verified it does not reach the next reader',
  shape: { controllers: 1, brokers: 3 },
  script(cluster) {
    const topic = new CorruptedTopic(cluster)
    for (let index = 0; index < VALUES; index++) topic.write(undefined, VALUE_BYTES)
    // It repeats, because the simulated page cache loses pages at random, and then the batches are verified anyway.
    for (let at = 1; at < VALUES; at++) {
      cluster.world.runFor(SETTLED_MS)
      const leader = leaderOf(cluster)!
      const intact = fetchSlowly(cluster, leader, `before-${at}`)()
      flip(leader, at, 'records')
      const records = fetchSlowly(cluster, leader, `after-${at}`)()
      assert(records.equals(intact.subarray(0, records.length)), 'a reader got a corrupt batch')
      topic.requireRecords()
      topic.requireRepaired()
    }
  },
}

export const sendfileScenarios: readonly ScriptedScenario[] = [truncated, deleted, overwritten]
