import { preloadInlineShard } from '@millrace/server'
import { beforeAll, expect, it } from 'vitest'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { timerScenarios } from '../scripted/timer-scenarios.ts'

beforeAll(preloadInlineShard)

it.each(timerScenarios)('$title', (scenario) => expect(runScripted(scenario)).resolves.toBeUndefined())
