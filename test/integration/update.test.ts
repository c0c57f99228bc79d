/** A cluster of the last release is upgraded node by node, as docs/operate/operations.md says. */
import { it } from 'vitest'
import { CURRENT, UpgradedCluster } from './upgraded-cluster.ts'

it('a rolling upgrade from the last release under traffic loses and duplicates nothing', async () => {
  await using upgraded = await UpgradedCluster.start()
  const { controllers, brokers } = upgraded.cluster
  await upgraded.writeStep()
  for (const [first, ...others] of [controllers, brokers]) {
    // One node of each role is killed, so that this release recovers the last one's logs and flush journal.
    await first!.kill()
    await upgraded.resume(first!, CURRENT)
    for (const node of others) await upgraded.restart(node, CURRENT)
  }
  await upgraded.expectNothingLostOrDuplicated()
})
