/** Planted bugs in what the shards of a broker tell each other. */
import type { Mutant } from './mutant.ts'

const DELAYED_FETCH = 'packages/broker/src/fetch/delayed-fetch.ts'

export const shardMutants: readonly Mutant[] = [
  {
    id: 'cached-end-is-stale',
    trap: 0,
    foundBy: 'scenario shards-wake-fetches',
    title: "A fetch trusts its session while another shard's change is on its way",
    edits: [{ file: DELAYED_FETCH, find: 'source === undefined || source.isCurrent', replace: 'true' }],
  },
  {
    id: 'change-during-read-missed',
    trap: 0,
    foundBy: 'scenario shards-wake-fetches',
    title: 'A fetch forgets a record that became readable while it waited for other shards',
    edits: [
      {
        file: DELAYED_FETCH,
        find: 'this.#onReadable(availableBytes)',
        replace: 'this.#missingBytes = this.#minBytes - availableBytes',
      },
    ],
  },
  {
    id: 'dead-shard-still-watched',
    trap: 0,
    foundBy: 'scenario shards-die-under-fetches',
    title: 'A fetch keeps waiting for changes from a shard that has died',
    edits: [
      {
        file: 'packages/broker/src/forwarding/shard-peers.ts',
        find: 'watches.onShardLost(shard)',
        replace: '',
      },
    ],
  },
  {
    id: 'lent-range-not-recalled',
    trap: 0,
    foundBy: 'scenario shards-answer-outlasts-truncation',
    title: 'A shard truncates a segment while another shard still sends from it',
    edits: [
      {
        file: 'packages/broker/src/forwarding/fetch-lender.ts',
        find: 'records.onKept = () => this.#recall(id, at, records)',
        replace: '',
      },
    ],
  },
  {
    id: 'move-holds-nothing',
    trap: 0,
    foundBy: 'scenario shards-move-under-writes',
    title: 'A shard passes on requests for a partition that is moving',
    edits: [
      {
        file: 'packages/broker/src/shard/shard.ts',
        find: 'this.#requests.gate.hold(partitions)',
        replace: '',
      },
    ],
  },
  {
    id: 'held-request-overtaken',
    trap: 0,
    foundBy: 'scenario shards-move-under-writes',
    title: "A Produce request overtakes one that is held for another partition's move",
    edits: [
      {
        file: 'packages/broker/src/shard/request-gate.ts',
        find: 'return producers.has(connection)',
        replace: "return namesPartition('Produce', request, this.#topics, this.#isMoving)",
      },
    ],
  },
  {
    id: 'move-fails-waits',
    trap: 0,
    foundBy: 'scenario shards-move-with-slow-follower',
    title: 'A partition moves while appends wait for its followers',
    edits: [
      {
        file: 'packages/broker/src/shard/partition-handover.ts',
        find: "return all.includes('busy') ? 'busy' : 'ready'",
        replace: "return 'ready'",
      },
    ],
  },
  {
    id: 'follower-has-no-fallback',
    trap: 0,
    foundBy: 'scenario shards-behind-firewall',
    title: "A follower keeps trying a shard's port that a firewall blocks",
    edits: [
      {
        file: 'packages/partition/src/replica/fetcher/leader-link.ts',
        find: 'this.#route.onDialFailed()',
        replace: '',
      },
    ],
  },
  {
    id: 'move-restarts-timeouts',
    trap: 0,
    foundBy: 'scenario consumer-group-moving-coordinator',
    title: "A moved group coordinator starts its members' timeouts again",
    edits: [
      {
        file: 'packages/broker/src/coordinator/group-kind.ts',
        find: 'shardFill, cluster, carried',
        replace: 'shardFill, cluster',
      },
    ],
  },
  {
    id: 'move-ends-epoch',
    trap: 0,
    foundBy: 'scenario shards-move-under-writes',
    title: "A moved leader takes its own epoch for another process's",
    edits: [
      {
        file: 'packages/broker/src/shard/partition-host.ts',
        find: 'this.#settingsOf(topic), resumesEpochs: true',
        replace: 'this.#settingsOf(topic), resumesEpochs: false',
      },
    ],
  },
]
