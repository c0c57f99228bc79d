/** The simulator's misbehaving applications and their judge, in real time against Apache Kafka. */
import { nodeEnv } from '@millrace/base/node'
import { Admin } from '@millrace/client'
import { drawProtocols } from '../sim/groups/protocol-plan.ts'
import { playHandlerPlan } from '../sim/rude/handlers/handler-director.ts'
import { drawHandlerPlan } from '../sim/rude/handlers/handler-plan.ts'
import { drawRudePlan } from '../sim/rude/plan.ts'
import { playRudePlan } from '../sim/rude/director.ts'
import type { Stage } from '../sim/rude/stage.ts'
import { PROTOCOL_SEEDS_FROM } from '../sim/run/seed-ranges.ts'
import { expect, it } from 'vitest'
import { javaWorks } from '../oracle/comparison.ts'
import { NEWEST_KAFKA } from '../rig/java.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { QUICK_CONSUMER_GROUPS, QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8]
const CANDIDATES = Array.from({ length: 500 }, (_, at) => PROTOCOL_SEEDS_FROM + at)
function seedsOf(mix: string): number[] {
  const seeds = CANDIDATES.filter((seed) => drawProtocols(seed).protocols?.mix === mix).slice(0, 3)
  expect(seeds).toHaveLength(3)
  return seeds
}
/** All applications share this thread, so one that computes stops the others, too. */
const COMPUTE_MS_MAX = 50

it.runIf(javaWorks()).each([
  ['classic groups', SEEDS, NEWEST_KAFKA],
  ['the consumer protocol', seedsOf('consumer'), NEWEST_KAFKA],
  // Kafka 4.4 leaves partitions without an owner if only classic members are left (docs/build/group-protocols.md).
  ['mixed groups', ['rolling', 'random'].flatMap(seedsOf), '4.2'],
] as const)(
  'the consumer keeps its promises to applications that misbehave, on Apache Kafka, with %s',
  async (_, seeds, version) => {
    const settings = {
      ...QUICK_COORDINATORS,
      ...QUICK_CONSUMER_GROUPS,
      'auto.create.topics.enable': false,
      // When a changing group turns classic again, Kafka takes partitions away (docs/build/group-protocols.md).
      'group.consumer.migration.policy': 'upgrade',
    }
    await using kafka = await KafkaCluster.start({ name: 'kafka-rude', nodes: 1, settings, version })
    const env = nodeEnv()
    const bootstrap = `127.0.0.1:${kafka.port(1)}`
    await using admin = new Admin({ bootstrap })
    const stage: Stage = {
      bootstrap,
      replicationFactor: 1,
      patienceMs: 30_000,
      run: (_machine, main) => main(env),
      compute(_machine, durationMs) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Math.min(durationMs, COMPUTE_MS_MAX))
      },
      async awaitTopic(name, exists) {
        const isListed = async () => (await admin.listTopics()).some((topic) => topic.name === name)
        await expect.poll(isListed, { timeout: stage.patienceMs }).toBe(exists)
      },
      kill() {
        throw new Error('brief plans have no deaths')
      },
      strike() {
        throw new Error('brief plans have no faults')
      },
    }
    const casts = {
      rude: (seed: number) => playRudePlan(drawRudePlan(seed, true), stage, env),
      handlers: (seed: number) => playHandlerPlan(drawHandlerPlan(seed, true), stage, env),
    }
    for (const [cast, play] of Object.entries(casts)) {
      const judges = await Promise.all(seeds.map(play))
      const violations = judges.flatMap((judge, i) =>
        [...judge.violations].map(([promise, text]) => `${cast} seed ${seeds[i]}: [${promise}] ${text}`),
      )
      expect(violations).toEqual([])
      for (const judge of judges) expect(judge.handledCount).toBeGreaterThan(0)
    }
  },
)
