/**
 * The command line, with a broker whose partitions move between shards when a test asks (partition-moves.ts), and never because
 * of its load. Only the decision is replaced: the real scaler and mover do the work. Needs `shards=-1` and Linux.
 */
import { createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { ScalingPolicy } from '../../packages/broker/dist/supervisor/scaling-policy.js'
import { ShardMap } from '../../packages/broker/dist/supervisor/shard-map.js'
import { ShardScaler } from '../../packages/broker/dist/supervisor/shard-scaler.js'

/** A partition with a pending request stays where it is, and the scaler tries again later. */
const PATIENCE_MS = 400
const COORDINATOR_TOPICS = ['__consumer_offsets', '__transaction_state']

let scaler, map, image
let shardCount = 1
let isDecisionDue = false

function observe(prototype, method, onCall): void {
  const original = prototype[method]
  prototype[method] = function (...args) {
    onCall(this, args[0])
    return original.apply(this, args)
  }
}
for (const method of ['update', 'updateTopics'])
  observe(ShardMap.prototype, method, (self, newest) => ([map, image] = [self, newest]))
observe(ShardScaler.prototype, 'onLoad', (self) => (scaler = self))

ScalingPolicy.prototype.onLoad = function () {
  const decision = shardCount === 1 ? this.onOutOfMemory() : null
  shardCount = this.shardCount
  if (decision !== null || !isDecisionDue) return decision
  isDecisionDue = false
  return { kind: 'offload', from: 0, to: 0, partitions: [] }
}

/** Sends each partition to the next shard. @returns how many have arrived */
async function move(names: string[]): Promise<number> {
  const ids = new Set([...names, ...COORDINATOR_TOPICS].map((name) => image?.topics.byName(name)?.id))
  const placements = shardCount === 1 ? [] : map.allPlacements().filter(({ topicId }) => ids.has(topicId))
  const countMoved = (): number =>
    placements.filter(({ topicId, partition, shard }) => map.shardOf(topicId, partition) !== shard).length
  for (const placement of placements) map.pin([placement], (placement.shard + 1) % shardCount)
  isDecisionDue = placements.length > 0
  for (const endMs = performance.now() + PATIENCE_MS; performance.now() < endMs; await delay(1)) {
    if (isDecisionDue) scaler.onLoad(0, {})
    if (countMoved() === placements.length) break
  }
  return countMoved()
}

createServer({ allowHalfOpen: true }, (socket) => {
  void text(socket.iterator({ destroyOnReturn: false }))
    .then((names) => move(JSON.parse(names)))
    .then((moved) => socket.end(String(moved)))
})
  .listen(`\0millrace-moves-${process.pid}`)
  .unref()

await import('../../packages/cli/dist/main.js')
