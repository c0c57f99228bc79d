/**
 * `roundrobin`: assigns the partitions of all topics to the members in turn, skipping members that don't subscribe to
 * the topic.
 */
import { AssignmentBuilder, compareText, inAssignmentOrder } from './assignor.ts'
import type { Assignor } from './assignor.ts'

export const roundRobinAssignor: Assignor = {
  name: 'roundrobin',
  rebalance: 'eager',
  assign(members, partitionCounts) {
    const assignment = new AssignmentBuilder(members)
    const ordered = inAssignmentOrder(members).map(({ memberId, topics }) => ({
      memberId,
      topics: new Set(topics),
    }))
    let turn = 0
    for (const topic of [...partitionCounts.keys()].sort(compareText)) {
      if (!ordered.some(({ topics }) => topics.has(topic))) continue
      for (let partition = 0; partition < partitionCounts.get(topic)!; partition++) {
        while (!ordered[turn % ordered.length]!.topics.has(topic)) turn++
        assignment.add(ordered[turn++ % ordered.length]!.memberId, topic, partition)
      }
    }
    return assignment.build()
  },
}
