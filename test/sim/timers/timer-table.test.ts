import { preloadInlineShard } from '@millrace/server'
import { beforeAll, expect, it } from 'vitest'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { timerScenarios } from '../scripted/timer-scenarios.ts'

beforeAll(preloadInlineShard)

// The long tier runs all scripted scenarios, with `pnpm sim --known`.
it.each(timerScenarios.slice(0, 1))('$title', (scenario) =>
  expect(runScripted(scenario)).resolves.toBeUndefined(),
)
