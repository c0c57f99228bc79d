/** The available assignors, by their names on the wire. */
import { assignRange, assignRoundRobin } from '@millrace/assignor'
import { assigneeOf, type Assignor } from './assignor.ts'
import { cooperativeStickyAssignor } from './cooperative-sticky.ts'

/** Kafka's names of the strategies. `RoundRobinAssigner` is kafkajs's name for `roundrobin`. */
export type AssignorName = 'cooperative-sticky' | 'range' | 'roundrobin' | 'RoundRobinAssigner'

export const assignors: Readonly<Record<AssignorName, Assignor>> = {
  'cooperative-sticky': cooperativeStickyAssignor,
  range: eager('range', assignRange),
  roundrobin: eager('roundrobin', assignRoundRobin),
  RoundRobinAssigner: eager('RoundRobinAssigner', assignRoundRobin),
}

function eager(name: AssignorName, assign: typeof assignRange): Assignor {
  return {
    name,
    rebalance: 'eager',
    assign(members, partitionCounts) {
      const assignments = assign(
        members.map((member) => assigneeOf(member)),
        partitionCounts,
      )
      return new Map(members.map(({ memberId }, index) => [memberId, assignments[index]!]))
    },
  }
}
