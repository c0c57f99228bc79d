/** The Kafka tools that Docker Compose health checks call to see whether a broker is up. */
import { clientSoftware } from '@millrace/base'
import { formatEndpoint, type QuorumReplica } from '@millrace/client'
import { apiNameOf } from '@millrace/protocol'
import { usageError } from '../program/cli-error.ts'
import { awaitBrokers, parseConnection, print, withCluster } from './kafka-tool.ts'
import type { KafkaTool } from './kafka-tool.ts'
import { parseWholeNumber } from './tool-arguments.ts'

export const apiVersions: KafkaTool = {
  options: '',

  run: (args, output) =>
    withCluster(parseConnection(args), output, async (admin, cluster) => {
      const request = clientSoftware('millrace-cli', cluster.env)
      for (const broker of (await admin.describeCluster()).brokers) {
        const head = `${formatEndpoint(broker)} (id: ${broker.nodeId} rack: ${broker.rack} isFenced: false) ->`
        const result = await cluster.request(broker, 'ApiVersions', request).then(
          ({ apiKeys }) => {
            const lines = apiKeys.map(({ apiKey, minVersion, maxVersion }) => {
              const range = minVersion === maxVersion ? maxVersion : `${minVersion} to ${maxVersion}`
              return `\t${apiNameOf(apiKey) ?? 'UNKNOWN'}(${apiKey}): ${range} [usable: ${maxVersion}]`
            })
            return [`${head} (`, ...lines.join(',\n').split('\n'), ')']
          },
          // As in Kafka, print the error but don't fail: the advertised address may be unreachable from inside a container.
          (error: Error) => `${head} ERROR: ${error.message}`,
        )
        print(result)
      }
    }),
}

export const clusterId: KafkaTool = {
  options: 'config= c=',
  usage: 'cluster-id',

  async run(args, output) {
    if (args.words[0] !== 'cluster-id')
      throw usageError('only cluster-id is supported', 'See `millrace broker --help`.')
    await withCluster(parseConnection(args, 'config', 'c'), output, async (admin) =>
      print(`Cluster ID: ${(await admin.describeCluster()).clusterId}`),
    )
  },
}

export const metadataQuorum: KafkaTool = {
  options: 'status',
  usage: 'describe --status',

  async run(args, output) {
    if (args.words[0] !== 'describe' || !args.has('status'))
      throw usageError('only describe --status is supported', 'See `millrace quorum --help`.')
    await withCluster(parseConnection(args), output, async (admin) => {
      const { leaderId, leaderEpoch, highWatermark, voters, observers } = await admin.describeQuorum()
      const formatReplicas = (replicas: readonly QuorumReplica[]): string =>
        `[${replicas.map(({ id, directoryId }) => `{"id": ${id}, "directoryId": "${directoryId}"}`).join(', ')}]`
      const status = {
        ClusterId: (await admin.describeCluster()).clusterId,
        LeaderId: leaderId,
        LeaderEpoch: leaderEpoch,
        HighWatermark: highWatermark,
        MaxFollowerLag: Math.max(...voters.map(({ lag }) => lag ?? highWatermark)),
        CurrentVoters: formatReplicas(voters),
        CurrentObservers: formatReplicas(observers),
      }
      print(Object.entries(status).map(([name, value]) => `${name}:`.padEnd(24) + value))
    })
  },
}

/** Confluent's `cub` utility. */
export const cub: KafkaTool = {
  options: 'config= c=',
  usage: 'kafka-ready -b HOST:PORT BROKERS SECONDS',

  async run(args, output) {
    const [command, brokers = '', seconds = ''] = args.words
    if (command !== 'kafka-ready') throw usageError('only kafka-ready is supported')
    const timeout = parseWholeNumber(seconds, 'the time to wait') * 1000
    await awaitBrokers(
      { ...parseConnection(args, 'config', 'c'), timeout },
      output,
      parseWholeNumber(brokers, 'the number of brokers'),
    )
  },
}
