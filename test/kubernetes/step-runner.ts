/**
 * Runs the steps that chart.systems.test.ts asks for: step-runner.ts NAME FIRST_IMAGE CURRENT_IMAGE. It is a process of its own,
 * because its clients must be in the cluster's network.
 */
import { on } from 'node:events'
import { inspect } from 'node:util'
import { Authority } from '../rig/certificates.ts'
import { ChartRelease } from '../rig/chart-release.ts'
import { Installation } from './installation.ts'
import { PodLogs } from './pod-logs.ts'
import { type StepName, STEPS } from './steps.ts'

export interface StepAnswer {
  readonly ok: boolean
  /** The step's figures, or its error with the pods' logs. */
  readonly text: string
}

const [name, first, current] = process.argv.slice(2) as [string, string, string]
const requests = on(process, 'message') as AsyncIterable<[StepName]>
const release = await ChartRelease.open(name)
// This also ends a step that is under way.
process.once('disconnect', () => void release[Symbol.asyncDispose]().then(() => process.exit()))
const logs = new PodLogs(name, release.namespace)
const installation = new Installation(release, await Authority.create(), { first, current })
for await (const [step] of requests) process.send!(await answer(step))

async function answer(step: StepName): Promise<StepAnswer> {
  const startMs = Date.now()
  try {
    const figures = await STEPS[step](installation)
    return { ok: true, text: [`${Math.round((Date.now() - startMs) / 1000)} s`, ...figures].join('; ') }
  } catch (error) {
    // The test fails with this text.
    const pods = await release.kubectl('get', 'pods', '--output=wide')
    const warnings = await release.kubectl('events', '--types=Warning')
    return { ok: false, text: [inspect(error), pods, warnings, logs.since(startMs)].join('\n') }
  }
}
