/** The coordinator of share groups in whole clusters, in virtual time. */
import { Cluster } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { simulate } from '../../src/index.ts'

it('under latest, a member gets a partition only once its end is stored as the start offset', () =>
  simulate({ seed: 1, brokers: 3, controllers: 1 }, async (sim) => {
    await sim.createTopic('jobs', { partitions: 3 })
    await using producer = new Producer({ bootstrap: sim.bootstrap })
    const cluster = new Cluster({ bootstrap: sim.bootstrap })
    const produceToAll = () =>
      Promise.all([0, 1, 2].map((partition) => producer.send('jobs', { partition, value: 'job' })))
    try {
      await produceToAll()
      const heartbeat = { groupId: 'g', memberId: 'm', memberEpoch: 0, subscribedTopicNames: ['jobs'] }
      let coordinator = { nodeId: -1, host: '', port: 0 }
      await sim.waitFor(async () => {
        const { coordinators } = await cluster.requestAny('FindCoordinator', { coordinatorKeys: ['g'] })
        coordinator = coordinators[0]
        if (coordinator.nodeId < 0) return false
        const { errorCode, memberEpoch, assignment } = await cluster.request(
          coordinator,
          'ShareGroupHeartbeat',
          heartbeat,
        )
        if (errorCode === ErrorCode.NONE) heartbeat.memberEpoch = memberEpoch
        return assignment?.topicPartitions[0]?.partitions.length === 3
      })
      await produceToAll()
      const { groups } = await cluster.request(coordinator, 'DescribeShareGroupOffsets', {
        groups: [{ groupId: 'g', topics: null }],
      })
      expect(groups[0].topics[0].partitions.map(({ startOffset }) => startOffset)).toEqual([1, 1, 1])
    } finally {
      cluster.close()
    }
  }))
