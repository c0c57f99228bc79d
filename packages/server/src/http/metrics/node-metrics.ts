/**
 * Builds the `/metrics` response from the shards and the metadata. It yields to the event loop regularly, so that a shard on this
 * thread keeps serving requests.
 *
 * Owns: the state kept between two scrapes.
 */
import { DurationHistogram, getOrInsert, type Logger, sumField } from '@millrace/base'
import { openFileCount, openFilesMax } from '@millrace/base/node/platform'
import { backupStatus } from '@millrace/backup'
import { PARTITION_COLUMNS, type ShardMetrics } from '@millrace/broker'
import type { NodeView } from '../../node/node.ts'
import { writeRemoteStorageMetrics } from './remote-storage-metrics.ts'
import { ConsumerLag } from './consumer-lag.ts'
import { ReadableRangeFetcher } from './readable-range-fetcher.ts'
import { PrometheusWriter, formatLabels, type LabelText } from './prometheus-writer.ts'
import { countBrokers, countPartitions, type PartitionCounts } from './metadata-metrics.ts'
import { MetadataEventCounters } from './metadata-event-counters.ts'
import {
  controllerMetrics,
  groupMetrics,
  authMetrics,
  logMetrics,
  processMetrics,
  quorumMetrics,
  replicationMetrics,
  requestMetrics,
  trafficMetrics,
  transactionMetrics,
} from './metric-table.ts'
import { QueueMetrics } from './queue-metrics.ts'
import { writeQuotaMetrics } from './quota-metrics.ts'
import { RecentDurations } from './recent-durations.ts'
import { writeScrubMetrics } from './scrub-metrics.ts'
import { writeSecurityMetrics } from './security-metrics.ts'
import { writeShareMetrics } from './share-metrics.ts'
import { writeStateMetrics } from './state-metrics.ts'
import { findUnstartedSchedulers, type UnstartedScheduler } from './unstarted-schedulers.ts'

const REQUEST_PHASES = ['total', 'local', 'remote', 'responseQueue'] as const
const PARTITIONS_PER_YIELD = 10_000

type MetricsByShard = ReadonlyMap<number, ShardMetrics>

export class NodeMetrics {
  readonly #node: NodeView
  readonly #events: MetadataEventCounters
  readonly #recentDurations = new RecentDurations()
  readonly #rangeFetcher: ReadableRangeFetcher
  readonly #lag: ConsumerLag
  readonly #queues: QueueMetrics
  readonly #findUnstarted: (shards: readonly ShardMetrics[]) => Promise<UnstartedScheduler[]>
  /** The response being built. Concurrent scrapes share it. */
  #response: Promise<string> | null = null

  constructor(node: NodeView, logger: Logger) {
    const { dialNode, listOffsets, nodeId, quorum } = node
    this.#node = node
    this.#events = new MetadataEventCounters(nodeId, quorum)
    // Corrects for clock skew, so that delayed retry records don't look due when this node's clock jumps ahead.
    const wallMs = (): number => Date.now() - (node.clockSkewsMs().get(nodeId) ?? 0)
    this.#rangeFetcher = new ReadableRangeFetcher({
      logger,
      dialNode,
      listOffsets,
      nodeId,
      wallMs,
      image: () => quorum.image,
    })
    this.#lag = new ConsumerLag(this.#rangeFetcher)
    this.#queues = new QueueMetrics(node, this.#rangeFetcher, wallMs)
    this.#findUnstarted = (shards) => findUnstartedSchedulers(node, shards, { logger, nowMs: wallMs() })
  }

  close(): void {
    this.#events.close()
    this.#rangeFetcher.close()
  }

  scrape(): Promise<string> {
    this.#response ??= this.#collectMetrics().finally(() => (this.#response = null))
    return this.#response
  }

  async #collectMetrics(): Promise<string> {
    const { quorum, nodeId, staticEntries, isBroker, isController, backupIntervalMs: intervalMs } = this.#node
    const out = new PrometheusWriter()
    const shards = await this.#node.shardMetrics()
    let seen = 0
    const counts = await countPartitions(quorum.image, nodeId, staticEntries, (partitions) => {
      if ((seen += partitions) < PARTITIONS_PER_YIELD) return null
      seen = 0
      return new Promise((resolve) => setImmediate(resolve))
    })
    if (isBroker) {
      await this.#writeTrafficMetrics(out, shards)
      this.#writeRequestMetrics(out, shards)
      this.#writeAuthMetrics(out, shards)
      writeQuotaMetrics(out, shards.values())
      this.#writeReplicationMetrics(out, counts)
      await this.#writeLogMetrics(out, shards)
      await this.#writeGroupMetrics(out, shards)
      writeShareMetrics(out, shards.values())
      await this.#writeTransactionMetrics(out, shards)
    }
    if (intervalMs !== null)
      await writeRemoteStorageMetrics(out, [...shards.values()], {
        ...backupStatus(quorum.image, Date.now()),
        intervalMs,
      })
    if (isController) this.#writeControllerMetrics(out, counts)
    const { stalledMs, demotedFor } = this.#node.health()
    out.writeSingle(processMetrics.flushStall, stalledMs / 1000)
    if (isBroker) out.writeSingle(replicationMetrics.demoted, demotedFor)
    this.#writeDiskMetrics(out)
    const rejections = [...shards.values()].reduce((sum, shard) => sum + (shard.refusals ?? 0), 0)
    out.writeSingle(requestMetrics.refusals, rejections + this.#node.controllerRefusals())
    writeScrubMetrics(out, await this.#node.scrubStatus())
    writeSecurityMetrics(out, await this.#node.security.read())
    out.writeSingle(quorumMetrics.leader, quorum.leader.id)
    out.writeSingle(quorumMetrics.epoch, quorum.leader.epoch)
    out.writeSingle(quorumMetrics.applied, quorum.image.position.lastOffset)
    out.begin(quorumMetrics.clockSkew)
    for (const [id, skewMs] of this.#node.clockSkewsMs()) {
      if (id === nodeId || !quorum.image.brokers.has(id))
        out.add(quorumMetrics.clockSkew, skewMs / 1000, formatLabels({ nodeid: String(id) }))
    }
    this.#writeProcessMetrics(out, shards)
    return out.toString()
  }

  /** Writes an unlabelled total over all topics, including deleted ones, and one sample per topic with traffic. */
  async #writeTrafficMetrics(out: PrometheusWriter, shards: MetricsByShard): Promise<void> {
    const byTopic = new Map<LabelText, Record<keyof typeof trafficMetrics, number>>()
    const all = { ...NO_TRAFFIC }
    for (const { traffic, formerTraffic } of shards.values()) {
      addTraffic(all, formerTraffic)
      for (const [topic, counted] of traffic) {
        if (Object.values(counted).every((count) => count === 0)) continue
        const labels = formatLabels({ topic })
        const sum = getOrInsert(byTopic, labels, () => ({ ...NO_TRAFFIC }))
        addTraffic(sum, counted)
        addTraffic(all, counted)
      }
    }
    for (const key of TRAFFIC_KEYS) {
      const metric = trafficMetrics[key]
      out.writeSingle(metric, all[key])
      for (const [labels, counted] of byTopic) {
        out.add(metric, counted[key], labels)
        await out.maybeYield()
      }
    }
  }

  #writeRequestMetrics(out: PrometheusWriter, shards: MetricsByShard): void {
    const byApi = new Map<string, ApiTotals>()
    for (const { requests } of shards.values()) {
      for (const sample of requests) {
        const sum = getOrInsert(byApi, sample.api, () => emptyApiTotals())
        for (const key of ['requests', 'requestBytes', 'responseBytes'] as const) sum[key] += sample[key]
        for (const phase of REQUEST_PHASES) sum[phase].addAll(sample[phase])
      }
    }
    for (const key of ['requests', 'requestBytes', 'responseBytes'] as const) {
      out.begin(requestMetrics[key])
      for (const [request, sum] of byApi) out.add(requestMetrics[key], sum[key], formatLabels({ request }))
    }
    const nowMs = performance.now()
    for (const phase of REQUEST_PHASES) {
      out.begin(requestMetrics[phase])
      for (const [request, { [phase]: all }] of byApi) {
        const recent = this.#recentDurations.sinceWindowStart(`${phase} ${request}`, all, nowMs)
        out.addSummary(requestMetrics[phase], all, recent, formatLabels({ request }))
      }
    }
    out.begin(requestMetrics.connections)
    for (const [shard, { connections }] of shards)
      out.add(requestMetrics.connections, connections, formatLabels({ shard }))
    const sent = [...shards.values()].flatMap(({ sentBytes }) => sentBytes ?? [])
    const bySendfile = sumField(sent, 'bySendfile')
    out.writeSingle(
      requestMetrics.sentBytes,
      sent.reduce((sum, { copied }) => sum + copied, bySendfile),
    )
    out.writeSingle(requestMetrics.sendfileBytes, bySendfile)
  }

  #writeAuthMetrics(out: PrometheusWriter, shards: MetricsByShard): void {
    const all = [...shards.values()].flatMap(({ logins = [] }) => logins)
    const byListener = Map.groupBy(all, ([listener]) => listener)
    for (const key of Object.keys(authMetrics) as (keyof typeof authMetrics)[]) {
      out.begin(authMetrics[key])
      for (const [listener, ofShards] of byListener) {
        const total = ofShards.reduce((sum, [, counts]) => sum + counts[key], 0)
        out.add(authMetrics[key], total, formatLabels({ listener }))
      }
    }
  }

  #writeReplicationMetrics(
    out: PrometheusWriter,
    { replicas, leaders, underReplicated, underMinIsr }: PartitionCounts,
  ): void {
    out.writeSingle(replicationMetrics.partitions, replicas)
    out.writeSingle(replicationMetrics.leaders, leaders)
    out.writeSingle(replicationMetrics.underReplicated, underReplicated)
    out.writeSingle(replicationMetrics.underMinIsr, underMinIsr)
    out.writeSingle(replicationMetrics.isrShrinks, this.#events.isrShrinks)
    out.writeSingle(replicationMetrics.isrExpands, this.#events.isrExpands)
    out.writeSingle(replicationMetrics.elections, this.#events.ownElections)
  }

  #writeDiskMetrics(out: PrometheusWriter): void {
    const { isFull, freeBytes, strays } = this.#node.diskUsage()
    out.writeSingle(logMetrics.diskFull, isFull ? 1 : 0)
    if (freeBytes !== null) out.writeSingle(logMetrics.freeBytes, freeBytes)
    if (strays === null) return
    out.writeSingle(logMetrics.strays, strays.count)
    out.writeSingle(logMetrics.strayBytes, strays.bytes)
  }

  async #writeLogMetrics(out: PrometheusWriter, shards: MetricsByShard): Promise<void> {
    const labels = [...shards.values()].map(({ partitions: { topics, cells } }) => {
      const texts: LabelText[] = []
      for (let row = 0; row < cells.length; row += PARTITION_COLUMNS)
        texts.push(formatLabels({ topic: topics[cells[row]!]!, partition: cells[row + 1]! }))
      return texts
    })
    const columns = [
      [logMetrics.size, 2],
      [logMetrics.startOffset, 3],
      [logMetrics.endOffset, 4],
    ] as const
    for (const [metric, column] of columns) {
      out.begin(metric)
      let shard = 0
      for (const { partitions } of shards.values()) {
        for (const [row, text] of labels[shard++]!.entries()) {
          out.add(metric, partitions.cells[row * PARTITION_COLUMNS + column]!, text)
          await out.maybeYield()
        }
      }
    }
    const holds = [...shards.values()].flatMap(({ partitions }) => partitions.retentionHolds)
    const byLabels = Map.groupBy(holds, ({ topic, reason, groupId: consumergroup }) =>
      formatLabels({ topic, reason, consumergroup }),
    )
    out.begin(logMetrics.retentionHeld)
    for (const [text, same] of byLabels) out.add(logMetrics.retentionHeld, sumField(same, 'bytes'), text)
    const flushes = new DurationHistogram()
    for (const { flushTimes } of shards.values()) flushes.addAll(flushTimes)
    out.begin(logMetrics.flushes)
    out.addSummary(
      logMetrics.flushes,
      flushes,
      this.#recentDurations.sinceWindowStart('flushes', flushes, performance.now()),
    )
  }

  async #writeGroupMetrics(out: PrometheusWriter, shards: MetricsByShard): Promise<void> {
    const all = [...shards.values()]
    out.writeSingle(
      groupMetrics.groups,
      all.reduce((sum, { commits }) => sum + commits.groups.length, 0),
    )
    out.begin(groupMetrics.members)
    for (const { commits } of all) {
      for (const [index, consumergroup] of commits.groups.entries()) {
        out.add(groupMetrics.members, commits.members[index]!, formatLabels({ consumergroup }))
        await out.maybeYield()
      }
    }
    const states = all.flatMap(({ commits }) => commits.states)
    out.begin(groupMetrics.state)
    for (const { group: consumergroup, type, state } of states) {
      out.add(groupMetrics.state, 1, formatLabels({ consumergroup, type, state }))
      await out.maybeYield()
    }
    out.begin(groupMetrics.rebalance)
    for (const { group: consumergroup, rebalanceMs } of states) {
      out.add(groupMetrics.rebalance, Math.round(rebalanceMs) / 1000, formatLabels({ consumergroup }))
      await out.maybeYield()
    }
    out.begin(groupMetrics.braked)
    for (const { group, topic, reason, partitions } of all.flatMap(({ commits }) => commits.brakes))
      out.add(groupMetrics.braked, partitions, formatLabels({ consumergroup: group, topic, reason }))
    await writeStateMetrics(out, all)
    const unstarted = await this.#findUnstarted(all)
    await this.#lag.write(out, shards, this.#node.quorum.image, unstarted)
    await this.#queues.write(out, all, unstarted)
  }

  async #writeTransactionMetrics(out: PrometheusWriter, shards: MetricsByShard): Promise<void> {
    const { stableLag, holderAge, late, openAge } = transactionMetrics
    const nowMs = Date.now()
    const held = [...shards.values()].flatMap(({ partitions, transactions }) =>
      partitions.held
        .filter(({ isLed }) => isLed)
        .map((row) => {
          const ageMs = Math.max(0, nowMs - (row.oldestOpen?.sinceMs ?? nowMs))
          return { ...row, ageMs, isLate: ageMs > transactions.lateAfterMs }
        }),
    )
    out.begin(stableLag)
    for (const { topic, partition, highWatermark, lastStableOffset } of held) {
      out.add(stableLag, highWatermark - lastStableOffset, formatLabels({ topic, partition }))
      await out.maybeYield()
    }
    out.begin(holderAge)
    for (const { topic, partition, oldestOpen, ageMs } of held) {
      if (oldestOpen !== null)
        out.add(holderAge, ageMs / 1000, formatLabels({ topic, partition, producer: oldestOpen.producerId }))
      await out.maybeYield()
    }
    out.writeSingle(late, held.filter(({ isLate }) => isLate).length)
    out.begin(openAge)
    for (const { transactionalId, producerId, ageMs } of [...shards.values()].flatMap(
      ({ transactions }) => transactions.old,
    ))
      out.add(openAge, ageMs / 1000, formatLabels({ transactionalid: transactionalId, producer: producerId }))
    for (const name of ['timeouts', 'droppedIds', 'droppedProducers'] as const) {
      const counts = [...shards.values()].map(({ transactionCounts }) => transactionCounts?.[name] ?? 0)
      out.writeSingle(
        transactionMetrics[name],
        counts.reduce((sum, count) => sum + count, 0),
      )
    }
  }

  #writeControllerMetrics(out: PrometheusWriter, { partitions, offline, imbalance }: PartitionCounts): void {
    const { quorum } = this.#node
    const { active, fenced } = countBrokers(quorum.image)
    out.writeSingle(controllerMetrics.active, quorum.isActive ? 1 : 0)
    out.writeSingle(controllerMetrics.activeBrokers, active)
    out.writeSingle(controllerMetrics.fencedBrokers, fenced)
    out.writeSingle(controllerMetrics.topics, quorum.image.topics.size)
    out.writeSingle(controllerMetrics.partitions, partitions)
    out.writeSingle(controllerMetrics.offline, offline)
    out.writeSingle(controllerMetrics.imbalance, imbalance)
    out.writeSingle(controllerMetrics.elections, this.#events.decidedElections)
    out.writeSingle(controllerMetrics.uncleanElections, this.#node.uncleanElections())
    out.writeSingle(controllerMetrics.stepDowns, this.#node.stepDowns())
  }

  #writeProcessMetrics(out: PrometheusWriter, shards: MetricsByShard): void {
    const nowMs = performance.now()
    if (this.#node.isBroker) out.writeSingle(processMetrics.shards, shards.size)
    out.begin(processMetrics.loopDelay)
    for (const [shard, { loopDelays }] of shards) {
      const all = new DurationHistogram()
      all.addAll(loopDelays)
      const recent = this.#recentDurations.sinceWindowStart(`loop ${shard}`, all, nowMs)
      out.addSummary(processMetrics.loopDelay, all, recent, formatLabels({ thread: `shard ${shard}` }), 1000)
    }
    for (const [metric, part, field] of [
      [processMetrics.shardHeapBytes, 'heap', 'usedBytes'],
      [processMetrics.shardHeapBytesMax, 'heap', 'maxBytes'],
      [processMetrics.groupStateBytes, 'groupState', 'usedBytes'],
      [processMetrics.groupStateBytesMax, 'groupState', 'maxBytes'],
      [processMetrics.transactionStateBytes, 'transactionState', 'usedBytes'],
      [processMetrics.transactionStateBytesMax, 'transactionState', 'maxBytes'],
      [processMetrics.producerStateBytes, 'producerState', 'usedBytes'],
      [processMetrics.producerStateBytesMax, 'producerState', 'maxBytes'],
    ] as const) {
      out.begin(metric)
      for (const [shard, { [part]: use }] of shards)
        if (use !== undefined) out.add(metric, use[field], formatLabels({ shard }))
    }
    out.begin(processMetrics.unopenedReplicas)
    for (const [shard, { unopenedReplicas = 0 }] of shards)
      out.add(processMetrics.unopenedReplicas, unopenedReplicas, formatLabels({ shard }))
    const { rss, heapUsed, external } = process.memoryUsage()
    const { user, system } = process.cpuUsage()
    out.writeSingle(processMetrics.residentBytes, rss)
    out.writeSingle(processMetrics.heapBytes, heapUsed)
    out.writeSingle(processMetrics.externalBytes, external)
    out.writeSingle(processMetrics.cpuSeconds, (user + system) / 1e6)
    // Count synchronously, because an async call needs libuv's thread pool, which a hung disk can exhaust.
    const openFiles = openFileCount()
    if (openFiles !== null) out.writeSingle(processMetrics.openFiles, openFiles)
    out.writeSingle(processMetrics.filesMax, openFilesMax())
    out.writeSingle(processMetrics.startTime, performance.timeOrigin / 1000)
  }
}

const NO_TRAFFIC: Readonly<Record<keyof typeof trafficMetrics, number>> = {
  recordsIn: 0,
  bytesIn: 0,
  bytesOut: 0,
  followerBytesOut: 0,
  failedAppends: 0,
  replicationBytesIn: 0,
  replicationBytesOut: 0,
}
const TRAFFIC_KEYS = Object.keys(NO_TRAFFIC) as (keyof typeof trafficMetrics)[]

function addTraffic(
  sum: Record<keyof typeof trafficMetrics, number>,
  counted: Readonly<Record<keyof typeof trafficMetrics, number>>,
): void {
  for (const key of TRAFFIC_KEYS) sum[key] += counted[key]
}

type ApiTotals = Record<'requests' | 'requestBytes' | 'responseBytes', number> &
  Record<(typeof REQUEST_PHASES)[number], DurationHistogram>

function emptyApiTotals(): ApiTotals {
  return {
    ...{ requests: 0, requestBytes: 0, responseBytes: 0 },
    ...{ total: new DurationHistogram(), local: new DurationHistogram() },
    ...{ remote: new DurationHistogram(), responseQueue: new DurationHistogram() },
  }
}
