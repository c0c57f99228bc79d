/** What replicas without peers need: nobody is asked for anything. */
import { replicationArea } from '@millrace/replication'
import type { Clock, Timers } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import type { Deadlines } from '../../src/deadlines.ts'
import { ReplicaClock } from '../../src/replica/replica-clock.ts'
import type { ReplicaDependencies } from '../../src/replica/replica-dependencies.ts'
import { NODE } from './node.ts'

export function replicaDependencies(time: Clock & Timers, deadlines: Deadlines): ReplicaDependencies {
  const unexpected = (): never => {
    throw new Error('a replica without peers asked for something')
  }
  return {
    nodeId: NODE,
    brokerEpoch: () => 1,
    brokers: { brokerEpoch: () => 1, eligibleEpoch: () => 1, isOwnSessionExpired: () => false },
    clock: time,
    deadlines,
    logger: silentLog,
    fetches: {
      fetch: unexpected,
      reportFlush: unexpected,
      cancel: unexpected,
      onImage: unexpected,
      close: unexpected,
    },
    proposals: { alterPartition: unexpected, declineLeadership: unexpected },
    ticks: new ReplicaClock(time, time),
    onLeadershipInDoubt: () => {},
    config: replicationArea.defaults,
    saveCheckpoint: unexpected,
  }
}
