/** An upgrade from a cluster that still holds a feature level that this release no longer has, and its rollback. */
import { expect, it } from 'vitest'
import { runMillrace } from '../rig/millrace-run.ts'
import { CURRENT, PATIENCE, RELEASED, UpgradedCluster } from './upgraded-cluster.ts'

it('a node rejects a hold of level 4, and without the hold the upgrade and its rollback lose nothing', async () => {
  await using upgraded = await UpgradedCluster.start({ 'feature.level.hold': 4 })
  const { controllers, brokers, nodes, bootstrap } = upgraded.cluster
  const level = (): Promise<number> => upgraded.featureLevel()
  await upgraded.writeStep()

  // Brokers go first, so that they have to serve under a controller that still holds level 4.
  for (const node of [...brokers, ...controllers]) {
    if (node.role === 'broker') expect(await level()).toBe(4)
    expect(await node.stop(), node.output).toBe(0)
    node.main = CURRENT
    await node.spawn()
    await expect.poll(() => node.alive, PATIENCE).toBe(false)
    await expect
      .poll(() => node.output, PATIENCE)
      .toMatch(/feature\.level\.hold.*Remove the key.*feature upgrade/)
    node.moreArgs = ['--set', 'feature.level.hold=5']
    await upgraded.resume(node, CURRENT)
  }
  await expect.poll(level, PATIENCE).toBe(5)
  expect((await runMillrace(['feature', 'upgrade', '--bootstrap', bootstrap])).output).toContain('is at 5')

  for (const node of nodes.toReversed()) {
    if (node !== nodes[0] && node !== nodes.at(-1)) await upgraded.restart(node, RELEASED)
    else {
      // The last release has to recover this one's logs and flush journal.
      await node.kill()
      await upgraded.resume(node, RELEASED)
    }
  }
  await upgraded.expectNothingLostOrDuplicated()
})
