import { preloadInlineShard } from '@millrace/server'
import { beforeAll, expect, it } from 'vitest'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { shardScenarios } from '../scripted/shard-scenarios.ts'
import { drawScenario } from './draw-scenario.ts'
import { runScenario } from './run-scenario.ts'

beforeAll(preloadInlineShard)

it.each([1_002_783, 1_002_991])(
  'brokers with seven shards lose nothing when shards die: seed %i',
  async (seed) => {
    const scenario = drawScenario(seed)
    expect(scenario.config.shards).toEqual([7])
    const { violation, faults } = await runScenario(scenario)
    expect(violation).toBeNull()
    expect(faults['kill-shard']).toBeGreaterThan(0)
  },
)

it.each(shardScenarios)('$title', (scenario) => expect(runScripted(scenario)).resolves.toBeUndefined())
