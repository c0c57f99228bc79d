import { expect, it } from 'vitest'
import { log, SingleReplica } from './single-replica.ts'

it.each([
  [null, { replicas: [1, 2] }, null],
  [null, { replicas: [1, 2, 3] }, 'NOT_ENOUGH_REPLICAS'],
  [null, { replicas: [1, 2, 3], addingReplicas: [3] }, null],
  [2, { replicas: [1, 2, 3], addingReplicas: [2, 3] }, null],
  [2, { replicas: [1, 2, 3], addingReplicas: [2, 3], eligibleLeaderReplicas: [2] }, 'NOT_ENOUGH_REPLICAS'],
])('a leader alone in the ISR, with min.insync.replicas %s and %j, gives %s', (minimum, partition, error) => {
  const single = new SingleReplica(log(0, []), { minInsyncReplicas: minimum })
  single.metadata({ isr: [1], ...partition })
  expect(single.replica.checkAppend(-1)).toBe(error)
})
