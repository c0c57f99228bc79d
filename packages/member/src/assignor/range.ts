/**
 * `range`: every subscriber gets a contiguous range of each topic, and the first subscribers get the remainder. Topics
 * of equal size are assigned alike, so that applications can join them by key.
 */
import { AssignmentBuilder, inAssignmentOrder } from './assignor.ts'
import type { Assignor } from './assignor.ts'

export const rangeAssignor: Assignor = {
  name: 'range',
  rebalance: 'eager',
  assign(members, partitionCounts) {
    const assignment = new AssignmentBuilder(members)
    const ordered = inAssignmentOrder(members)
    for (const [topic, count] of partitionCounts) {
      const subscribers = ordered.filter(({ topics }) => topics.includes(topic))
      const share = Math.floor(count / subscribers.length)
      const extra = count % subscribers.length
      let partition = 0
      subscribers.forEach(({ memberId }, index) => {
        const end = partition + share + (index < extra ? 1 : 0)
        for (; partition < end; partition++) assignment.add(memberId, topic, partition)
      })
    }
    return assignment.build()
  },
}
