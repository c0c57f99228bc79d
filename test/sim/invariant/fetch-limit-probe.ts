/**
 * Bare fetches with random limits, orders and offsets, on partitions whose batches have very different sizes.
 *
 * - `[fetch-limit]`: a response has exactly the batches that fit if the partitions are read one after another. Their order is that
 *   of a full request (KIP-74). In a session, a partition that has returned records then goes last (KIP-227).
 */
import { type Env, offset, type Rng } from '@millrace/base'
import { Admin } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { type ClientConnection, connect } from '../../../packages/net/src/index.ts'
import { batchOf } from '../../../packages/partition/test/support/batches.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { sleep } from '../rude/stage.ts'

const TOPIC = 'limited'
const PARTITIONS = 12
const FETCHES_PER_SESSION = 4
const TIMEOUT_MS = 600_000
const REQUEST = { timeoutMs: TIMEOUT_MS, version: 12 }

interface Position {
  readonly partition: number
  /** Each batch has one record. */
  fetchOffset: number
  readonly partitionMaxBytes: number
}

/** For each partition, the sizes of its batches. */
type BatchSizes = readonly (readonly number[])[]

/** @param isDone gets the number of sessions so far. @throws Violation */
export function probeFetchLimits(cluster: SimCluster, isDone: (sessions: number) => boolean): void {
  const { world, bootstrap, brokers } = cluster
  const machine = world.addNode('fetch-limit-probe')
  machine.start(() => {})
  const endpoint = { host: brokers[0]!.plan.name, port: PORTS.broker }
  const probe = async (env: Env): Promise<void> => {
    const open = (clientId: string): Promise<ClientConnection> => {
      const wire = env.rng.below(2) === 0 ? 'kafka' : 'native'
      return connect({ env, endpoint, wire, clientId, connectTimeoutMs: TIMEOUT_MS })
    }
    const assignments = Array.from({ length: PARTITIONS }, () => [brokers[0]!.id])
    await new Admin({ bootstrap, env }).createTopics([{ name: TOPIC, assignments }])
    const sizes = await fill(await open('writer'), env.rng)
    for (let sessions = 0; !isDone(sessions); sessions++) {
      const connection = await open(`reader-${sessions}`)
      await fetchInSession(cluster, env, connection, sizes)
      connection.close()
    }
  }
  world.perform(machine, probe, TIMEOUT_MS)
  machine.kill()
}

async function fill(connection: ClientConnection, rng: Rng): Promise<BatchSizes> {
  const sizes = Array.from({ length: PARTITIONS }, (): number[] => [])
  for (const [index, ofPartition] of sizes.entries()) {
    for (let count = rng.below(9); count > 0; count--) {
      const records = batchOf(['x'.repeat(drawBytes(rng, 17))])
      const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }]
      await connection.request('Produce', { acks: -1, timeoutMs: TIMEOUT_MS, topicData }, REQUEST)
      ofPartition.push(records.length)
    }
  }
  return sizes
}

async function fetchInSession(
  { checks }: SimCluster,
  env: Env,
  connection: ClientConnection,
  sizes: BatchSizes,
): Promise<void> {
  const { rng } = env
  const order: Position[] = []
  for (const [partition, { length }] of sizes.entries()) {
    const position = {
      partition,
      fetchOffset: rng.below(1 + (length >> 1)),
      partitionMaxBytes: drawBytes(rng, 20),
    }
    order.splice(rng.below(order.length + 1), 0, position)
  }
  let changed = [...order]
  let sessionId = 0
  for (let sessionEpoch = 0; sessionEpoch < FETCHES_PER_SESSION; sessionEpoch++) {
    const maxBytes = drawBytes(rng, 20)
    const partitions = changed.map((position) => ({ ...position, fetchOffset: offset(position.fetchOffset) }))
    const topics = partitions.length === 0 ? [] : [{ topic: TOPIC, partitions }]
    const request = { maxWaitMs: 0, minBytes: 1, maxBytes, isolationLevel: sessionEpoch % 2, topics }
    const response = await connection.request('Fetch', { ...request, sessionId, sessionEpoch }, REQUEST)
    const results = response.responses.flatMap((topic) => topic.partitions)
    const counts = batchCounts(order, sizes, maxBytes)
    const found = results.flatMap(({ partitionIndex, errorCode, records }) =>
      errorCode === ErrorCode.NONE && records!.length === 0 ? [] : `${partitionIndex}: ${records!.length}`,
    )
    const expected = [...counts].map(([{ partition, fetchOffset }, count]) => {
      const batches = sizes[partition]!.slice(fetchOffset, fetchOffset + count)
      return `${partition}: ${batches.reduce((sum, bytes) => sum + bytes)}`
    })
    if (found.join() !== expected.join())
      checks.violate(
        'fetch-limit',
        `a fetch of ${maxBytes} bytes got [${found.join()}], not [${expected.join()}]`,
      )
    changed = [...counts.keys()]
    for (const [position, count] of counts) {
      position.fetchOffset += count
      order.push(...order.splice(order.indexOf(position), 1))
    }
    sessionId = response.sessionId
    await sleep(env, rng.below(40))
  }
}

/** @returns the number of batches of each partition that gets any */
function batchCounts(order: readonly Position[], sizes: BatchSizes, maxBytes: number): Map<Position, number> {
  const counts = new Map<Position, number>()
  let leftBytes = maxBytes
  for (const position of order) {
    const limit = Math.max(0, Math.min(leftBytes, position.partitionMaxBytes))
    const batches = sizes[position.partition]!.slice(position.fetchOffset)
    let [count, bytes] = [0, 0]
    while (count < batches.length && (bytes + batches[count]! <= limit || counts.size + count === 0))
      bytes += batches[count++]!
    if (count > 0) counts.set(position, count)
    leftBytes -= count < batches.length && bytes > limit / 2 ? Math.max(bytes, limit) : bytes
  }
  return counts
}

function drawBytes(rng: Rng, bitsMax: number): number {
  return rng.below(2 ** (bitsMax - rng.below(8)))
}
