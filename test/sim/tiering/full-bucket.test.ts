import { preloadInlineShard } from '@millrace/server'
import { beforeAll, expect, it } from 'vitest'
import { fullBucketScenarios } from '../scripted/full-bucket-scenarios.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'

beforeAll(preloadInlineShard)

it.each(fullBucketScenarios)('$title', (scenario) => expect(runScripted(scenario)).resolves.toBeUndefined())
