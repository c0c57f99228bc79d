import { Admin } from '@millrace/client'
import { startEmbeddedServer } from '@millrace/server'
import { expect, test } from 'vitest'
import type { ClusterReport } from '../../src/dev/cluster-view.ts'
import { watchCluster } from '../../src/dev/cluster-watch.ts'

test("the status counts only the user's own topics, and the leaders of all", async () => {
  await using server = await startEmbeddedServer()
  await using admin = new Admin({ bootstrap: server.bootstrap })
  const names = ['orders', 'retry.billing.500', 'store.billing._checkpoint', 'store.billing.sums']
  await admin.createTopics(names.map((name) => ({ name, partitions: 2 })))
  await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 0 }])
  const abort = new AbortController()
  const reports: ClusterReport[] = []
  const watching = watchCluster({ bootstrap: server.bootstrap }, abort.signal, (report) =>
    reports.push(report),
  )
  try {
    await expect.poll(() => reports.at(-1)?.partitions).toMatchObject({ topics: 1, partitions: 2 })
  } finally {
    abort.abort()
    await watching
  }
  const { byBroker } = reports.findLast(({ partitions }) => partitions !== null)!.partitions!
  expect(byBroker.get(server.nodeId)!.leads).toBeGreaterThan(8)
})
