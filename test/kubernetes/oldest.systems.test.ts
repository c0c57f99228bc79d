/** Rollouts on the oldest Kubernetes, which ignores minReadySeconds. rollout-steps.ts has the steps. */
import { OLDEST } from './oldest-version.ts'
import { describe, expect, it } from 'vitest'
import { inKubernetes } from '../rig/kubernetes.ts'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { IN_ORDER, useCluster } from './cluster-suite.ts'
import { syncLikeArgo } from './gitops.ts'

const { installed, currentImage } = useCluster()

it(`runs Kubernetes ${OLDEST}`, async () => {
  expect(await inKubernetes(['kubectl', 'get', 'nodes'])).toContain(OLDEST)
})

// The releases mostly wait for pods, so they run side by side.
describe.concurrent(`a release of the chart of ${LAST_RELEASE.version}`, () => {
  const run = installed('upgraded', 'released chart')
  it('is not upgraded while a pod is down', IN_ORDER, () => run('refused upgrade'))
  it('is upgraded with a pause between pods, and rotates its CA', IN_ORDER, async () => {
    await run('new chart')
    await run('new CA')
  })
  it('has lost nothing', IN_ORDER, () => run('verdict'))
})

describe.concurrent('a release of this checkout', () => {
  const run = installed('held')
  it('keeps two replicas in sync in a rolling restart with one pod down', IN_ORDER, () => run('held rollout'))
  it('has lost nothing', IN_ORDER, () => run('verdict'))
  it('stops when all pods are told to', IN_ORDER, () => run('stop all pods'))
})

describe.concurrent('a release that is only rendered, as by Argo CD', () => {
  it('starts with its Secrets in the same sync, and scales in repeated syncs', () =>
    syncLikeArgo(currentImage()))
})
