import { preloadInlineShard } from '@millrace/server'
import { beforeAll, expect, it } from 'vitest'
import { slowBackupScenarios } from '../scripted/slow-backup-scenarios.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'

beforeAll(preloadInlineShard)

// The long tier runs all scripted scenarios, with `pnpm sim --known`.
it.each(slowBackupScenarios.slice(0, 1))('$title', (scenario) =>
  expect(runScripted(scenario)).resolves.toBeUndefined(),
)
