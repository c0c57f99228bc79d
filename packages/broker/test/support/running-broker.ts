/** A broker on the real network and a real disk, in a folder of its own, with connections to it. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomUuid } from '@millrace/base'
import type { Endpoint, Logger } from '@millrace/base'
import { nodeClientEnv, nodeEnv, silentLog } from '@millrace/base/node'
import { nodeDialler, connect } from '@millrace/net'
import type { ClientConnection, WireName } from '@millrace/net'
import type { ResponseOf } from '@millrace/protocol'
import { LogDirectory } from '@millrace/storage'
import { createBroker } from '../../src/broker.ts'
import type { Broker } from '../../src/broker.ts'
import type { BrokerConfig } from '../../src/config.ts'
import type { ShardLauncher } from '../../src/supervisor/shard-launcher.ts'
import { Supervisor } from '../../src/supervisor/supervisor.ts'
import { valuesOf } from '../../../partition/test/support/batches.ts'
import { testConfig } from './config.ts'
import type { MetadataPublisher } from '../../src/metadata-publisher.ts'
import { FakeQuorum } from './fake-quorum.ts'
import { LocalMetadata, NODE } from './local-metadata.ts'

const TIMEOUT_MS = 60_000

/** A broker that waits to be started, and its dependencies; the quorum has no leader at first. */
export interface BrokerParts {
  readonly broker: Broker
  readonly quorum: FakeQuorum
  readonly metadata: LocalMetadata
  readonly directory: LogDirectory
  readonly path: string
}

interface PartsOptions {
  readonly metadata?: LocalMetadata
  readonly path?: string
  readonly publisher?: MetadataPublisher
  readonly log?: Logger
  /** In place of the one that the number of shards asks for. */
  readonly launcher?: ShardLauncher
}

export async function brokerParts(
  changes: Partial<BrokerConfig> = {},
  {
    metadata = new LocalMetadata(),
    path = mkdtempSync(join(tmpdir(), 'millrace-broker-')),
    publisher = metadata,
    log = silentLog,
    launcher,
  }: PartsOptions = {},
): Promise<BrokerParts> {
  const env = nodeEnv({ log })
  const quorum = new FakeQuorum()
  const directory = await new Promise<LogDirectory>((resolve, reject) =>
    LogDirectory.open(
      { disk: env.disk, clock: env.clock, path, logger: log, onFailed: env.host.halt },
      (error, opened) => (opened === null ? reject(error!) : resolve(opened)),
    ),
  )
  const config = testConfig(path, changes)
  const connections = {
    dialNode: nodeDialler(env),
    metadata: publisher,
    quorum,
    localController: metadata,
    directory,
    identity: { directoryId: randomUuid(env.entropy), previousBrokerEpoch: -1 },
  }
  const broker =
    launcher === undefined
      ? createBroker(env, config, connections)
      : new Supervisor({ env, config, launcher, ...connections })
  return { broker, quorum, metadata, directory, path }
}

export class RunningBroker {
  readonly metadata: LocalMetadata
  readonly path: string
  readonly endpoint: Endpoint
  /** Whether the process before this one stopped cleanly. */
  readonly cleanShutdown: boolean
  readonly #broker: Broker
  readonly #clients: ClientConnection[] = []
  #stopping: Promise<void> | null = null

  private constructor(metadata: LocalMetadata, directory: LogDirectory, broker: Broker, endpoint: Endpoint) {
    this.metadata = metadata
    this.path = directory.path
    this.cleanShutdown = directory.cleanShutdown
    this.endpoint = endpoint
    this.#broker = broker
  }

  /** In a new folder, or again in one that has been used. */
  static async start(
    changes: Partial<BrokerConfig> = {},
    { metadata, path, launcher }: Pick<PartsOptions, 'metadata' | 'path' | 'launcher'> = {},
    log: Logger = silentLog,
  ): Promise<RunningBroker> {
    const parts = await brokerParts(changes, {
      ...(metadata !== undefined && { metadata }),
      ...(path !== undefined && { path }),
      ...(launcher !== undefined && { launcher }),
      log,
    })
    parts.quorum.elect(NODE)
    const endpoint = await parts.broker.start()
    return new RunningBroker(parts.metadata, parts.directory, parts.broker, endpoint)
  }

  /** Waits for the shards to apply the metadata, so that a first request finds the topics that a test has made. */
  async connect(wire: WireName = 'native', endpoint = this.endpoint): Promise<ClientConnection> {
    await this.metadata.applied
    const client = await connectTo(endpoint, wire)
    this.#clients.push(client)
    return client
  }

  metrics(): ReturnType<Broker['metrics']> {
    return this.#broker.metrics()
  }

  transitionClients(): ReturnType<Broker['transitionClients']> {
    return this.#broker.transitionClients()
  }

  storageReports(): ReturnType<Broker['storageReports']> {
    return this.#broker.storageReports()
  }

  get notServingReason(): string | null {
    return this.#broker.notServingReason
  }

  /** Stops the broker and leaves its folder for another one. */
  async stop(): Promise<void> {
    await (this.#stopping ??= this.#broker.stop())
    for (const client of this.#clients) client.close()
  }

  async discard(): Promise<void> {
    await this.stop()
    rmSync(this.path, { recursive: true })
  }
}

export function connectTo(endpoint: Endpoint, wire: WireName = 'native'): Promise<ClientConnection> {
  return connect({ env: nodeClientEnv(), endpoint, clientId: 'test', wire, connectTimeoutMs: TIMEOUT_MS })
}

export type Produced = ResponseOf<'Produce'>['responses'][number]['partitionResponses'][number]
export type Fetched = ResponseOf<'Fetch'>['responses'][number]['partitions'][number]

/** Produces one batch. */
export async function produceTo(
  client: ClientConnection,
  name: string,
  index: number,
  records: Buffer,
  acks = -1,
): Promise<Produced> {
  const topicData = [{ name, partitionData: [{ index, records }] }]
  const request = { acks, timeoutMs: TIMEOUT_MS, transactionalId: null, topicData }
  const { responses } = await client.request('Produce', request, { timeoutMs: TIMEOUT_MS, version: 9 })
  return responses[0]!.partitionResponses[0]!
}

/** Fetches what there is, from the given offsets of the partitions on. */
export async function fetchFrom(
  client: ClientConnection,
  topic: string,
  offsets: readonly number[],
  { maxWaitMs = 0, minBytes = 1 } = {},
): Promise<Fetched[]> {
  const partitions = offsets.map((fetchOffset, partition) => ({
    partition,
    fetchOffset: fetchOffset as Fetched['highWatermark'],
    partitionMaxBytes: 1 << 20,
  }))
  const request = { maxWaitMs, minBytes, maxBytes: 1 << 22, topics: [{ topic, partitions }] }
  const { responses } = await client.request('Fetch', request, { timeoutMs: TIMEOUT_MS, version: 12 })
  return responses[0]!.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex)
}

/**
 * All values of each partition, once none is empty. What was committed before a start is known when the leader has its epoch
 * on disk, a moment after it can be reached.
 */
export async function readBack(
  client: ClientConnection,
  topic: string,
  partitions: number,
): Promise<string[][]> {
  const beginnings = Array.from({ length: partitions }, () => 0)
  const fetched = await fetchFrom(client, topic, beginnings, { maxWaitMs: 100 })
  const read = fetched.map(({ records }) => valuesOf(records!).map(([, value]) => value))
  return read.every(({ length }) => length > 0) ? read : readBack(client, topic, partitions)
}
