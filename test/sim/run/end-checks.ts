/** The checks that run once, when a run has come to rest. They cover whole logs, whole images and all records. */
import { NO_NODE } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { MetadataImage } from '@millrace/metadata'
import { RecordBatchView } from '@millrace/record'
import { WALL_START_MS } from '../cluster/cluster-target.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { awaitRecovery, isKept, isServedIn } from '../invariant/lost-records.ts'
import type { MetadataFacts } from '../invariant/metadata-facts.ts'
import { MetadataFiles } from '../invariant/metadata-files.ts'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import { producerDivergence } from '../invariant/producer-files.ts'
import { batchesOf, fileBelow, replicaDivergence } from '../invariant/replica-files.ts'
import type { History, Stored } from '../workload/history.ts'
import type { SimClient } from '../workload/sim-client.ts'
import { awaitRest } from './liveness.ts'

const READ_MS = 120_000
const STOP_MS = 150_000
/**
 * Time until the files of dropped segments are gone. It covers a checkpoint, a retention check and
 * `file.delete.delay.ms`, which is a minute for an auto-created topic.
 */
const DROPPED_MS = 90_000
/** Covers a stalled sync and a fetch that times out. */
const CATCH_UP_MS = 10_000
const LOOK_MS = 500
const LAST_VALUE = 'last'
const PARTITION_FOLDER = /^(.+)-(\d+)$/
const METADATA_TOPIC = '__cluster_metadata'

type Place = Pick<Stored, 'topic' | 'partition'>

/** @throws Violation */
export function checkEnd(cluster: SimCluster, history: History, client: SimClient): void {
  checkLogs(cluster)
  checkImages(cluster)
  checkRecords(cluster, history, client, isReadableIn)
}

/**
 * Reads the partitions that `checkEnd` could not, mostly because their replicas were left dead. All nodes start for that.
 * @throws Violation
 */
export function checkUnread(cluster: SimCluster, history: History, client: SimClient): void {
  if (!history.unread.some((place) => history.isKept(place))) return
  for (const node of cluster.nodes) node.start()
  awaitRest(cluster, history)
  awaitRecovery(cluster)
  checkRecords(cluster, history, client, (...at) => history.isKept(at[2]) && isServedIn(...at))
}

/**
 * In-sync replicas of a partition must agree on every batch that they share. Three things are not compared: replicas
 * outside the ISR, which may still have an uncommitted tail; partitions that may have lost data; and deleted records
 * that remain in their segment.
 * @throws Violation
 */
export function checkReplicas(cluster: SimCluster, history: History): void {
  const { world, nodes, active, checks } = cluster
  for (const { name, partitions } of active?.quorum?.image.topics.values() ?? []) {
    const isCompacted = wasCompacted(checks.facts, name)
    for (const [index, { leader, isr }] of partitions.entries()) {
      if (leader === NO_NODE || !isKept(cluster, { topic: name, partition: index })) continue
      const live = nodes.filter(
        ({ id, running }) => isr.some((replica) => replica === id) && running !== null,
      )
      // A flipped bit stays on the disk until that part is read.
      const sound = live.filter((node) => !node.hasFlippedBitsIn(`${name}-${index}`))
      const files = sound.map(({ id: node, machine: { disk } }) => ({ node, disk }))
      const deleted = history.mayBeGoneBefore({ topic: name, partition: index })
      const compare = (): string | null => replicaDivergence(`${name}-${index}`, files, deleted, isCompacted)
      // Without a running leader, a follower keeps its uncommitted tail until the next election.
      if (!live.some(({ id }) => id === leader) && compare() !== null) world.runFor(CATCH_UP_MS)
      const divergence = compare()
      if (divergence !== null) checks.violate('replicas-agree', divergence)
    }
  }
}

function wasCompacted(facts: MetadataFacts, topic: string): boolean {
  return facts.configValues(topic, 'cleanup.policy').some((policy) => policy?.includes('compact') === true)
}

/**
 * Stops all healthy brokers, so that they write their producer snapshots, and checks those.
 * @throws Violation
 */
export function checkProducers({ world, brokers, checks }: SimCluster): void {
  const stopped = brokers.filter(({ running, isDiskTouched }) => running !== null && !isDiskTouched)
  for (const node of stopped) node.stop(() => {})
  world.runUntil(() => stopped.every(({ isUp }) => !isUp), STOP_MS, 'the end of all brokers')
  const compacted = [...checks.facts.topics]
    .map(({ name }) => name)
    .filter((name) => wasCompacted(checks.facts, name))
  for (const { id, machine } of stopped) {
    const divergence = producerDivergence(machine.disk, DATA_FOLDER, compacted)
    if (divergence !== null) checks.violate('producers-replayed', `node ${id}: ${divergence}`)
  }
  if (world.scheduler.violation !== null) throw world.scheduler.violation
}

/**
 * A recreated topic must accept records, and must have none of the deleted topic's.
 * @throws Violation
 */
export function checkRemade(cluster: SimCluster, { filled }: History, client: SimClient): void {
  const { world, checks, active } = cluster
  const image = active?.quorum?.image
  if (image === undefined) return
  for (const [topic, values] of filled) {
    const place = { topic, partition: 0 }
    const id = image.topics.byName(topic)?.id
    if (id === undefined || !isReadableIn(cluster, image, place)) continue
    const { createdMs } = checks.facts.topic(id)!
    const read = attempt(cluster, () =>
      world.perform(
        client.machine,
        async () => {
          await client.producer.send(topic, { value: LAST_VALUE, partition: 0 })
          return await client.readAll([place])
        },
        READ_MS,
      ),
    )
    // A late request may have deleted the topic meanwhile.
    const isThere = cluster.active?.quorum?.image.topics.byId(id) !== undefined
    if (read === null || !isThere) continue
    if (![...read.values()].includes(LAST_VALUE))
      checks.violate('remade-topic', `${topic} of ${createdMs} ms lacks what it has just acknowledged`)
    for (const value of read.values()) {
      const acknowledgedMs = values.get(value) ?? Infinity
      if (acknowledgedMs >= createdMs) continue
      checks.violate('remade-topic', `${topic} of ${createdMs} ms has "${value}" of ${acknowledgedMs} ms`)
    }
  }
  if (world.scheduler.violation !== null) throw world.scheduler.violation
}

/**
 * After a while the disks must hold nothing unneeded: no segments of deleted or expired records, and no folders of
 * replicas that have moved.
 * @throws Violation
 */
export function checkDropped(cluster: SimCluster, history: History): void {
  waitWhileThere(cluster, 'dropped-segments', () => droppedFile(cluster, history))
  const wallMs = WALL_START_MS + cluster.world.nowMs
  waitWhileThere(cluster, 'expired-records', () => expiredRecords(cluster, history, wallMs))
  waitWhileThere(cluster, 'unused-folders', () => unusedFolder(cluster))
}

/** @param find describes something that should be gone; null if there is nothing */
function waitWhileThere({ world, checks }: SimCluster, invariant: string, find: () => string | null): void {
  const endMs = world.nowMs + DROPPED_MS
  let left: string | null
  while ((left = find()) !== null) {
    if (world.nowMs >= endMs) checks.violate(invariant, left)
    if (world.scheduler.violation !== null) throw world.scheduler.violation
    world.runFor(LOOK_MS)
  }
}

function unusedFolder({ active, brokers }: SimCluster): string | null {
  const image = active?.quorum?.image
  if (image === undefined) return null
  for (const { id, running, isDiskTouched, machine } of brokers) {
    if (running === null || isDiskTouched) continue
    for (const { name } of machine.disk.list(DATA_FOLDER)) {
      const [, topic, partition] = PARTITION_FOLDER.exec(name) ?? []
      if (topic === undefined || topic === METADATA_TOPIC) continue
      const replicas = image.partition(topic, Number(partition))?.replicas ?? []
      if (!replicas.some((replica) => replica === id))
        return `node ${id} has the folder ${name}, and no such replica`
    }
  }
  return null
}

function droppedFile(cluster: SimCluster, history: History): string | null {
  for (const { place, folder, node } of soundReplicas(cluster)) {
    const deleted = history.of(place).deletedBefore
    // A partition that may have lost records may have lost a deletion too, but must still remove its `.deleted` files.
    const knownDeleted = history.isKept(place) ? deleted : 0
    const file = deleted === 0 ? null : fileBelow(node.machine.disk, folder, knownDeleted)
    if (file !== null) return `node ${node.id} has ${file}, and all before ${deleted} was deleted`
  }
  return null
}

/** @param wallMs the true time, at which all records had been written */
function expiredRecords(cluster: SimCluster, history: History, wallMs: number): string | null {
  const image = cluster.active?.quorum?.image
  if (image === undefined) return null
  for (const { place, folder, node } of soundReplicas(cluster)) {
    if (!history.expires(place.topic) || !isReadableIn(cluster, image, place)) continue
    const batches = [...batchesOf(node.machine.disk, folder, 0).values()].map(
      (bytes) => new RecordBatchView(bytes),
    )
    // A marker carries a broker's time. One from a clock that was ahead keeps its segment, and all later ones.
    const hasFutureMarker = batches.some(({ isControl, maxTimestamp }) => isControl && maxTimestamp > wallMs)
    if (batches.length > 0 && !(hasFutureMarker && cluster.clockAheadMsMax > 0))
      return `node ${node.id} has records in ${folder} that expired`
  }
  return null
}

/** The in-sync replicas of partitions with a leader, on running nodes that have lost nothing. */
function* soundReplicas({ active, nodes }: SimCluster) {
  for (const { name: topic, partitions } of active?.quorum?.image.topics.values() ?? []) {
    for (const [partition, { leader, isr }] of partitions.entries()) {
      if (leader === NO_NODE) continue
      for (const node of nodes) {
        if (node.running === null || node.mayHaveLost(topic) || !isr.some((id) => id === node.id)) continue
        yield { place: { topic, partition }, folder: `${topic}-${partition}`, node }
      }
    }
  }
}

/** Whether a reader can expect a response from this partition. It can't if the leader's disk has failed. */
export function isReadableIn(cluster: SimCluster, image: MetadataImage, place: Place): boolean {
  if (!isServedIn(cluster, image, place)) return false
  return !cluster.node(image.partition(place.topic, place.partition)!.leader).isDiskTouched
}

/** All faults have ended, so a client's error is a violation. @returns null in that case */
function attempt<T>({ checks }: SimCluster, call: () => T): T | null {
  try {
    return call()
  } catch (error) {
    if (!(error instanceof MillraceError)) throw error
    checks.violate('readable', String(error))
    return null
  }
}

/** Checks the metadata logs as a recovery would read them from the disks. */
function checkLogs({ nodes, checks }: SimCluster): void {
  for (const { id, files, machine, running, isDiskTouched } of nodes) {
    // A node with a damaged disk may have unreadable batches that it has not noticed yet.
    const isUp = running !== null && !isDiskTouched
    const found = new MetadataFiles(id, files.folder, checks.quorum)
    found.rebuild(machine.disk)
    checks.quorum.checkLog(found, isUp)
    const end = files.batches.at(-1)?.lastOffset
    if (isUp && found.batches.at(-1)?.lastOffset !== end) {
      checks.violate(
        'log-on-disk',
        `node ${id} wrote up to ${end}, its disk has ${found.batches.at(-1)?.lastOffset}`,
      )
    }
  }
}

/**
 * Every running node must know all committed topics. The cluster was at rest, but the checks since then may have
 * changed the metadata: a group's first member creates the offsets topic. So the nodes get time to fetch that.
 * @throws Violation if a node does not catch up
 */
export function checkImages({ world, nodes, checks }: SimCluster): void {
  const ends = (): number[] =>
    nodes.flatMap(({ quorum, running }) => (quorum && running ? quorum.current().endOffset : []))
  world.runUntil(() => new Set(ends()).size <= 1, CATCH_UP_MS, 'the same metadata on all nodes')
  for (const { id, quorum, running } of nodes) {
    if (quorum === null || running === null) continue
    const { image } = quorum.current()
    checks.image.checkDigest(id, image)
    for (const { topicId, name, partitions, removedMs } of checks.facts.topics) {
      const topic = image.topics.byId(topicId as Parameters<typeof image.topics.byId>[0])
      const isThere = topic?.name === name && topic.partitions.length >= partitions
      if (isThere !== (removedMs === null)) {
        checks.violate(
          'acknowledged-change',
          `node ${id}: topic ${name} (${topicId}) is ${isThere ? '' : 'not '}there`,
        )
      }
    }
  }
}

function checkRecords(
  cluster: SimCluster,
  history: History,
  client: SimClient,
  canRead: typeof isReadableIn,
): void {
  const { world } = cluster
  const image = cluster.active?.quorum?.image
  if (image === undefined) return
  const partitions = history.unread.filter((place) => canRead(cluster, image, place))
  const read = attempt(cluster, () =>
    world.perform(client.machine, () => client.readAll(partitions), READ_MS),
  )
  if (read !== null) history.checkFinalRead(partitions, read)
  if (world.scheduler.violation !== null) throw world.scheduler.violation
}
