/** Bugs in reads from followers (KIP-392). */
import type { Mutant } from './mutant.ts'

const FETCH = 'packages/broker/src/fetch/fetch-read.ts'
const READER = 'packages/broker/src/fetch/replica-selector.ts'
const REDIRECTIONS = 'packages/broker/src/fetch/redirections.ts'
const REPLICA = 'packages/replication/src/partition-replica.ts'
const LEADER = 'packages/replication/src/roles/leader.ts'

export const rackMutants: readonly Mutant[] = [
  {
    id: 'follower-serves-its-tail',
    trap: 0,
    foundBy: 'scenario rack-uncommitted',
    title: 'A follower serves records above its high watermark',
    edits: [
      {
        file: FETCH,
        find: 'partition.lastStableOffset : partition.highWatermark',
        replace:
          'partition.lastStableOffset : partition.isLed ? partition.highWatermark : partition.log.logEndOffset',
      },
    ],
  },
  {
    id: 'follower-names-old-end',
    trap: 0,
    foundBy: 'scenario rack-uncommitted',
    title: 'A follower names an end below records that may be committed',
    edits: [{ file: FETCH, find: '!partition.replica.awaitsHighWatermark', replace: 'true' }],
  },
  {
    id: 'follower-ignores-transactions',
    trap: 0,
    foundBy: 'scenario rack-transactions',
    title: 'A follower serves an open transaction to a reader of committed records',
    edits: [
      {
        file: FETCH,
        find: 'return this.#isCommittedOnly ? partition',
        replace: 'return partition.isLed && this.#isCommittedOnly ? partition',
      },
    ],
  },
  {
    id: 'follower-resets-reader',
    trap: 0,
    foundBy: 'scenario rack-no-reset',
    title: "A follower's OFFSET_OUT_OF_RANGE makes a reader give up its offset",
    edits: [
      {
        file: FETCH,
        find: 'if (positionError !== null || request.fetchOffset',
        replace: 'if (positionError !== null) return positionError\n      if (request.fetchOffset',
      },
    ],
  },
  {
    id: 'follower-serves-outside-isr',
    trap: 0,
    foundBy: 'scenario rack-unclean',
    title: 'A restarted follower serves its log before it has compared it with that of an unclean leader',
    edits: [{ file: REPLICA, find: 'this.isr.includes(id) && ', replace: '' }],
  },
  {
    id: 'follower-keeps-readers-behind',
    trap: 0,
    foundBy: 'scenario rack-lagging',
    title: 'A follower with a hanging disk keeps its readers',
    edits: [{ file: REPLICA, find: ' || this.#follower.isLeftBehind', replace: '' }],
  },
  {
    id: 'follower-serves-without-leader',
    trap: 0,
    foundBy: 'scenario rack-cut-off',
    title: 'A follower that is cut off from its leader keeps its readers',
    edits: [{ file: READER, find: ' && this.#cluster.isConnectedTo(partition.image.leader)', replace: '' }],
  },
  {
    id: 'leader-names-unwilling-follower',
    trap: 0,
    foundBy: 'scenario rack-turned-off',
    title: 'A leader sends readers to a follower that sends them back',
    edits: [{ file: READER, find: ' && cluster.takesReaders(id)', replace: '' }],
  },
  {
    id: 'routine-return-kept-at-leader',
    trap: 0,
    foundBy: 'scenario rack-returning-reader',
    title: 'A leader keeps a reader that comes back from a healthy follower',
    edits: [{ file: REDIRECTIONS, find: ' && last.fetchOffset === fetchOffset', replace: '' }],
  },
  {
    id: 'stuck-reader-sent-away',
    trap: 0,
    foundBy: 'scenario rack-returning-reader',
    title: "A leader sends a reader to a follower that it can't reach, again and again",
    edits: [{ file: REDIRECTIONS, find: '(hasRecords || ', replace: '(' }],
  },
  {
    id: 'reader-left-at-dead-follower',
    trap: 0,
    foundBy: 'scenario rack-sticky-reader',
    title: 'The leader epoch stays the same when the follower of an old franz-go dies',
    edits: [
      {
        file: 'packages/controller/src/partition-change.ts',
        find: ' || wanted.bumpsLeaderEpoch === true',
        replace: '',
      },
    ],
  },
  {
    id: 'readers-wait-for-tick',
    trap: 0,
    foundBy: 'scenario rack-reads',
    title: "A follower's readers get a record only with the next tick",
    edits: [{ file: LEADER, find: 'hasReaders &&', replace: 'false &&' }],
  },
]
