/**
 * Writers without idempotence or retries, on a healthy cluster whose shards forward most requests to each other.
 *
 * - `[write-order]`: no request fails and no connection closes. Each record gets the offset after the one that was sent before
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

const TOPIC = 'ordered'
const WRITERS = 4
const PARTITIONS_PER_WRITER = 2
const TIMEOUT_MS = 30_000
const WRITE_MS = 10_000
const REQUEST = { timeoutMs: TIMEOUT_MS, version: 9 }

/** @throws Violation, Error */
export function probeWriteOrder(cluster: SimCluster): void {
  const { world, bootstrap, brokers } = cluster
  const machine = world.addNode('write-order-probe')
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
      partitions.map(({ leaderEpoch, partitionEpoch, isr }) => [
        leaderEpoch,
        Math.max(1, partitionEpoch),
        isr,
      ]),
    )
  }
  const before = states()
  const startMs = world.nowMs
  const write = async (env: Env, writer: number): Promise<void> => {
    const ends = Array.from({ length: PARTITIONS_PER_WRITER }, () => 0)
    while (world.nowMs - startMs < WRITE_MS) {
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
  world.perform(machine, writeAll, WRITE_MS + TIMEOUT_MS)
  if (states() !== before)
    cluster.checks.violate('write-order', `the epochs and ISRs went from ${before} to ${states()}`)
  machine.kill()
}

function connectToLeader(cluster: SimCluster, env: Env): Promise<ClientConnection> {
  const endpoint = { host: cluster.brokers[0]!.plan.name, port: PORTS.broker }
  return connect({ env, endpoint, wire: 'kafka', clientId: 'probe', connectTimeoutMs: TIMEOUT_MS })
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
    checks.violate('write-order', `${JSON.stringify(records)}: ${problem}`)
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
