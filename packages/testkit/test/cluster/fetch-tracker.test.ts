import { requestChannel } from '@millrace/net'
import { expect, it, onTestFinished } from 'vitest'
import { FetchTracker } from '../../src/cluster/fetch-tracker.ts'

const requester = {
  clientId: 'reader',
  wire: 'native',
  local: { host: 'broker', port: 1 },
  remote: { host: 'client', port: 2 },
}

function fetch(
  sessionId: number,
  sessionEpoch: number,
  named: number[] = [],
  forgotten: number[] = [],
): void {
  const topics = [{ topic: 't', partitions: named.map((partition) => ({ partition })) }]
  const body = {
    sessionId,
    sessionEpoch,
    topics,
    forgottenTopicsData: [{ topic: 't', partitions: forgotten }],
  }
  requestChannel.publish({ request: { api: 'Fetch', body }, requester })
}

it("follows each of a connection's fetch sessions through a rebalance", () => {
  const tracker = new FetchTracker('broker:1')
  onTestFinished(() => tracker.close())
  fetch(0, 0, [0, 1])
  fetch(0, 0, [2, 3])
  // Partition 3 moves to the first session, and partition 1 is revoked.
  fetch(7, 1, [3], [1])
  fetch(8, 1, [], [3])
  requestChannel.publish({ request: { api: 'SyncGroup', body: { groupId: 'g' } }, requester })
  fetch(7, 2)
  const hasFetched = (partition: number) =>
    tracker.hasFetched('g', 'reader', { topic: 't', topicId: '', partition })
  expect([0, 1, 3].map(hasFetched)).toEqual([true, false, true])
})
