/** Connects the scrubber (background corruption check) to a node's logs, and serves the Scrub API on any node. */
import { type Env, messageOf } from '@millrace/base'
import { isReplicaAssigned, PARTITION_COLUMNS, type StorageReport } from '@millrace/broker'
import { METADATA_TOPIC, type MetadataQuorum } from '@millrace/metadata-log'
import type { ClientConnection, DialNode } from '@millrace/net'
import { ErrorCode, type RequestOf, type ResponseInputOf, type ResponseOf } from '@millrace/protocol'
import type { NodeConfig } from '../config/node-config.ts'
import type { BrokerRole } from '../node/broker-role.ts'
import type { NodeHealth } from '../node/node-health.ts'
import type { ScrubbedLog } from './scrub-pass.ts'
import { Scrubber } from './scrubber.ts'

export type ScrubStatus = NonNullable<ResponseOf<'Scrub'>['status']>

interface NodeScrubOptions {
  readonly env: Env
  readonly config: Pick<NodeConfig, 'nodeId' | 'dataDirectory' | 'scrub'>
  readonly quorum: MetadataQuorum
  /** Opens a connection to a controller, to forward a Scrub request. */
  readonly dialNode: DialNode
}

/** Maximum number of corrupt ranges, and of skipped logs, listed in a response. The totals are not capped. */
const LISTED_FINDINGS_MAX = 100
/** Applies separately to connecting and to the response. Twice this value must stay below the client's timeout. */
const FORWARD_TIMEOUT_MS = 2000

export class NodeScrub {
  readonly scrubber: Scrubber
  #broker: BrokerRole | null = null
  #node: NodeHealth | null = null
  readonly #options: NodeScrubOptions

  constructor(options: NodeScrubOptions) {
    const { env, config, quorum } = options
    this.#options = options
    this.scrubber = new Scrubber(env, config.scrub, config.dataDirectory, {
      list: () => this.#listReplicas(),
      has: (log) => isReplicaAssigned(quorum.image, config.nodeId, log),
      scrub: async ({ topicId, partition }, offset) =>
        (await this.#broker?.scrubLog({ topicId, partition, offset })) ?? null,
      scrubMetadata: (throttle) => quorum.scrub(throttle),
    })
  }

  /** Sets the broker after construction, because creating the broker requires this object's `handle`. */
  attach(broker: BrokerRole | null, node: NodeHealth): void {
    this.#broker = broker
    this.#node = node
  }

  readonly handle = async (request: RequestOf<'Scrub'>): Promise<ResponseInputOf<'Scrub'>> => {
    const { config, quorum } = this.#options
    const { nodeId, start, topic } = request
    if (nodeId !== config.nodeId) return await this.#forwardToController(request)
    if (topic !== null && topic !== METADATA_TOPIC && quorum.image.topics.byName(topic) === undefined)
      return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }
    if (start) this.scrubber.requestScrub(topic)
    const nodeIds = new Set([...quorum.image.brokers.keys(), ...quorum.voters.voters.map(({ id }) => id)])
    const clocks = [...(this.#broker?.clockSkewsMs() ?? [])].map(([id, skewMs]) => ({ nodeId: id, skewMs }))
    return { nodeIds: [...nodeIds], clocks, status: await this.status() }
  }

  async status(): Promise<ScrubStatus> {
    // Read the progress before the findings, so that a pass reported as finished comes with all of its findings.
    const { skipped, ...progress } = this.scrubber.progress()
    const reports = (await this.#broker?.storageReports()) ?? []
    const sum = (of: (report: StorageReport) => number): number =>
      reports.reduce((total, one) => total + of(one), 0)
    const ranges = reports
      .flatMap((report) => report.ranges)
      .sort((one, other) => Number(other.isLost) - Number(one.isLost))
    const { found, repaired } = this.#options.quorum.corruptionCounts
    return {
      ...progress,
      skippedCount: skipped.length,
      skipped: skipped.slice(0, LISTED_FINDINGS_MAX),
      partitions: {
        found: sum(({ repairs }) => repairs.found),
        repaired: sum(({ repairs }) => repairs.repaired),
        copiedBytes: sum(({ repairs }) => repairs.copiedBytes),
        unrepaired: ranges.length,
        lost: ranges.filter(({ isLost }) => isLost).length,
      },
      metadata: { found, repaired, unrepaired: found - repaired },
      ranges: ranges.slice(0, LISTED_FINDINGS_MAX),
      uncleanablePartitions: sum((report) => report.uncleanablePartitions),
      pendingFlushMs: Math.round(this.#node?.health().stalledMs ?? 0),
    }
  }

  /** Lists this broker's replicas from the metadata, so that replicas on a crashed shard are not silently omitted. */
  async #listReplicas(): Promise<ScrubbedLog[]> {
    if (this.#broker === null) return []
    const { config, quorum } = this.#options
    const sizes = new Map<string, number>()
    for (const {
      partitions: { topics, cells },
    } of (await this.#broker.metrics()).values())
      for (let row = 0; row < cells.length; row += PARTITION_COLUMNS)
        sizes.set(`${topics[cells[row]!]} ${cells[row + 1]}`, cells[row + 2]!)
    return [...quorum.image.topics.values()].flatMap(({ name: topic, id: topicId, partitions }) =>
      partitions.flatMap(({ replicas }, partition) =>
        replicas.includes(config.nodeId)
          ? { topic, topicId, partition, sizeBytes: sizes.get(`${topic} ${partition}`) ?? 0 }
          : [],
      ),
    )
  }

  async #forwardToController(request: RequestOf<'Scrub'>): Promise<ResponseInputOf<'Scrub'>> {
    const { config, quorum, dialNode } = this.#options
    const errorCode = ErrorCode.NETWORK_EXCEPTION
    const voter = quorum.voters.voters.find(({ id }) => id === request.nodeId)
    if (voter === undefined || request.isForwarded)
      return { errorCode, errorMessage: 'the node is fenced, or is neither a broker nor a voter' }
    let connection: ClientConnection | null = null
    try {
      connection = await dialNode(voter.endpoint, {
        clientId: `scrub-${config.nodeId}`,
        connectTimeoutMs: FORWARD_TIMEOUT_MS,
      })
      return await connection.request(
        'Scrub',
        { ...request, isForwarded: true },
        { timeoutMs: FORWARD_TIMEOUT_MS },
      )
    } catch (error) {
      // The controller is down.
      return { errorCode, errorMessage: messageOf(error) }
    } finally {
      connection?.close()
    }
  }
}
