/** The cluster of a test file, and the releases of its suites. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach } from 'vitest'
import { forkInKubernetes, type Kubernetes, openKubernetes } from '../rig/kubernetes.ts'
import { LAST_RELEASE } from '../rig/last-release.ts'
import type { StepAnswer } from './step-runner.ts'
import type { StepName } from './steps.ts'

export const IN_ORDER = { concurrent: false }

interface ClusterSuite {
  /** Installs a release for the tests of a suite, by default from this checkout. @returns runs one step on it */
  readonly installed: (
    name: string,
    from?: 'released image' | 'released chart',
  ) => (step: StepName) => Promise<void>
  readonly currentImage: () => string
}

export function useCluster(): ClusterSuite {
  let cluster: Kubernetes | string = 'the cluster did not start'
  beforeAll(async () => {
    cluster = await openKubernetes(LAST_RELEASE.commit)
    if (typeof cluster === 'string') console.warn(`NOT TESTED: the chart on Kubernetes: ${cluster}`)
  })
  afterAll(async () => {
    if (typeof cluster !== 'string') await cluster[Symbol.asyncDispose]()
  })
  beforeEach(({ skip }) => {
    if (typeof cluster === 'string') skip(cluster)
  })
  return {
    currentImage: () => (cluster as Kubernetes).images[0]!,
    installed: (name, from) =>
      useRunner(() => {
        if (typeof cluster === 'string') return null
        const [current, earlier] = cluster.images as [string, string]
        return [
          name,
          from === undefined ? current : earlier,
          current,
          ...(from === 'released chart' ? [LAST_RELEASE.commit] : []),
        ]
      }),
  }
}

/** @param argumentsOf returns the arguments of step-runner.ts, or null if there is no cluster */
function useRunner(argumentsOf: () => string[] | null): (step: StepName) => Promise<void> {
  let runner: ChildProcess | undefined
  let ended: Promise<[StepAnswer]> | undefined
  const run = async (step: StepName): Promise<void> => {
    runner!.send(step)
    const [{ ok, text }] = (await Promise.race([ended, once(runner!, 'message')])) as [StepAnswer]
    if (!ok) throw new Error(`${step}: ${text}`)
    console.log(`${step}: ${text}`)
  }
  beforeAll(async () => {
    const args = argumentsOf()
    if (args === null) return
    runner = forkInKubernetes(join(import.meta.dirname, 'step-runner.ts'), args)
    ended = once(runner, 'exit').then(([code]) => [
      { ok: false, text: `step-runner.ts has exited with ${code}` },
    ])
    await run('install')
  })
  afterAll(async () => {
    if (runner?.connected === true) runner.disconnect()
    await ended
  })
  return run
}
