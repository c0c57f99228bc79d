import { preloadInlineShard } from '@millrace/server'
import { beforeAll, expect } from 'vitest'
import { sampledTests } from '../../rig/volume.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { shardScenarios } from '../scripted/shard-scenarios.ts'
import { drawScenario } from './draw-scenario.ts'
import { runScenario } from './run-scenario.ts'

beforeAll(preloadInlineShard)

sampledTests(0, [1_002_783, 1_002_991])(
  'brokers with seven shards lose nothing when shards die: seed %i',
  async (seed) => {
    const scenario = drawScenario(seed)
    expect(scenario.config.shards).toEqual([7])
    const { violation, faults } = await runScenario(scenario)
    expect(violation).toBeNull()
    expect(faults['kill-shard']).toBeGreaterThan(0)
  },
)

sampledTests(1, shardScenarios)('$title', (scenario) =>
  expect(runScripted(scenario)).resolves.toBeUndefined(),
)
