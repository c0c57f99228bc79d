/**
 * The secured chart on a real cluster, while producers and a group run. steps.ts has the steps, and installation.ts what
 * must hold after each. Choose steps with `-t`; MILLRACE_IMAGE names an image to use instead of building one.
 */
import { describe, it } from 'vitest'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { IN_ORDER, useCluster } from './cluster-suite.ts'
import { recoverOnlyController } from './lost-controller.ts'

const { installed, currentImage } = useCluster()

// Both releases mostly wait for pods, so they run side by side.
describe.concurrent('a release of this checkout', () => {
  const run = installed('current')
  it('passes strict validation by the API server', IN_ORDER, () => run('validate'))
  it('passes helm test', IN_ORDER, () => run('helm test'))
  it('restarts nothing for the same values', IN_ORDER, () => run('same values'))
  it('serves a changed certificate without a restart', IN_ORDER, () => run('new certificate'))
  it('keeps two replicas in sync in a rolling restart behind a backlog', IN_ORDER, () => run('backlog'))
  it('comes back after all pods are deleted', IN_ORDER, () => run('delete all pods'))
  it('comes back after all pods are killed at once', IN_ORDER, () => run('kill all pods'))
  it('refills an emptied volume, and gets its vote back', IN_ORDER, () => run('empty a volume'))
  it('scales to five even brokers, and back to three while topics are created', IN_ORDER, async () => {
    await run('scale to 5')
    await run('scale to 3')
  })
  it('has lost nothing', IN_ORDER, () => run('verdict'))
  it('serves the schema registry with TLS and logins', IN_ORDER, () => run('schema registry'))
  it('applies a new admin-password, and refuses a new node-password', IN_ORDER, () => run('new passwords'))
})

describe.concurrent(`a release of ${LAST_RELEASE.version}`, () => {
  const run = installed('released', 'released image')
  it('keeps two replicas in sync in an update and its rollback', IN_ORDER, async () => {
    await run('update')
    await run('rollback')
  })
  it('has lost nothing', IN_ORDER, () => run('verdict'))
  it('takes its kept volumes only with the same controllers', IN_ORDER, () => run('kept volumes'))
})

describe('a release with one controller', () => {
  it("keeps its topics when that pod's volume is lost, and recovers as the manual says", () =>
    recoverOnlyController(currentImage()))
})
