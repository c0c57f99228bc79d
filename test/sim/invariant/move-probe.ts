/**
 * Writers without idempotence or retries, on a healthy cluster whose brokers keep moving partitions between shards.
 *
 * - `[invisible-move]`: no request fails and no connection closes. Each record gets the offset after the one that was sent before
 *   it, whatever their `acks`. No leader and no ISR changes.
 */
import type { Env } from '@millrace/base'
import { Admin } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { type ClientConnection, connect, ConnectionError } from '../../../packages/net/src/index.ts'
import { batchOf } from '../../../packages/partition/test/support/batches.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { sleep } from '../rude/stage.ts'

const TOPIC = 'moved'
const WRITERS = 4
const PARTITIONS_PER_WRITER = 2
const TIMEOUT_MS = 30_000
const REQUEST = { timeoutMs: TIMEOUT_MS, version: 9 }

/** @throws Violation */
export function probeMoves(cluster: SimCluster, durationMs: number): void {
  const { world, bootstrap, brokers } = cluster
  const machine = world.addNode('move-probe')
  machine.start(() => {})
  const assignments = Array.from({ length: WRITERS * PARTITIONS_PER_WRITER }, () =>
    brokers.map(({ id }) => id),
  )
  world.perform(
    machine,
    (env) => new Admin({ bootstrap, env }).createTopics([{ name: TOPIC, assignments }]),
    TIMEOUT_MS,
  )
  const states = (): string => {
    const { partitions } = cluster.active!.running!.quorum.image.topics.byName(TOPIC)!
    // A partition's first write raises its epoch to 1.
    return JSON.stringify(
      partitions.map(({ leaderEpoch, partitionEpoch }) => [leaderEpoch, Math.max(1, partitionEpoch)]),
    )
  }
  const before = states()
  const movesBefore = cluster.moves
  const write = async (env: Env, writer: number): Promise<void> => {
    const endMs = env.clock.monoMs() + durationMs
    const ends = Array.from({ length: PARTITIONS_PER_WRITER }, () => 0)
    while (env.clock.monoMs() < endMs) {
      // A new connection may reach a new shard.
      const connection = await connectToLeader(cluster, env)
      const responses: Promise<void>[] = []
      for (let count = 0; count < 100; count++) {
        const at = env.rng.below(PARTITIONS_PER_WRITER)
        const acks = count === 99 ? -1 : env.rng.below(3) - 1
        const chosen = env.rng.below(4) === 0 || count === 99 ? [...ends.keys()] : [at]
        const records = chosen.map((one) => ({ index: one * WRITERS + writer, offset: ends[one]!++ }))
        responses.push(produce(cluster, connection, records, acks))
        await sleep(env, env.rng.below(2) * env.rng.below(40))
      }
      await Promise.all(responses)
      connection.close()
    }
  }
  const writeAll = (env: Env) =>
    Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(env, writer)))
  world.perform(machine, writeAll, durationMs + TIMEOUT_MS)
  if (states() !== before)
    cluster.checks.violate('invisible-move', `the epochs went from ${before} to ${states()}`)
  if (brokers[0]!.machine.threads.length < 2) throw new Error('the leader never added a shard')
  if (cluster.moves === movesBefore) throw new Error('no partition moved')
  machine.kill()
}

async function connectToLeader(cluster: SimCluster, env: Env): Promise<ClientConnection> {
  const endpoint = { host: cluster.brokers[0]!.plan.name, port: PORTS.broker }
  for (;;) {
    try {
      return await connect({ env, endpoint, wire: 'kafka', clientId: 'probe', connectTimeoutMs: TIMEOUT_MS })
    } catch (error) {
      // A shard that stops listening resets the connections that it has not accepted yet.
      if (!(error instanceof ConnectionError)) throw error
      await sleep(env, 10)
    }
  }
}

async function produce(
  { checks }: SimCluster,
  connection: ClientConnection,
  records: readonly { readonly index: number; readonly offset: number }[],
  acks: number,
): Promise<void> {
  const partitionData = records.map(({ index, offset }) => ({ index, records: batchOf([String(offset)]) }))
  const request = {
    acks,
    timeoutMs: TIMEOUT_MS,
    transactionalId: null,
    topicData: [{ name: TOPIC, partitionData }],
  }
  const violate = (problem: string): void =>
    checks.violate('invisible-move', `${JSON.stringify(records)}: ${problem}`)
  try {
    if (acks === 0) return await connection.send('Produce', request, REQUEST)
    const { responses } = await connection.request('Produce', request, REQUEST)
    for (const { index, errorCode, baseOffset } of responses[0]!.partitionResponses) {
      const { offset } = records.find((record) => record.index === index)!
      if (errorCode !== ErrorCode.NONE || baseOffset !== offset)
        violate(`partition ${index} got error ${errorCode}, offset ${baseOffset}`)
    }
  } catch (error) {
    if (!(error instanceof ConnectionError)) throw error
    violate(error.message)
  }
}
