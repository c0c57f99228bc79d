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
    id: 'fetch-limit-for-each-shard',
    trap: 0,
    foundBy: 'scenario shards-fetch-limit-seven',
    title: 'A fetch keeps what each shard has read, although the shards together have exceeded its limit',
    edits: [
      {
        file: 'packages/broker/src/fetch/response-plan.ts',
        find: "if (extent.bytes > limitBytes) return limitBytes === 0 && !mayExceed ? 'drop' : 'read'",
        replace: "if (extent.bytes > limitBytes) return 'keep'",
      },
    ],
  },
  {
    id: 'served-partition-stays-first',
    trap: 0,
    foundBy: 'scenario shards-fetch-limit-seven',
    title: "A session's first partition keeps its turn, and starves the others",
    edits: [{ file: DELAYED_FETCH, find: 'this.#session.moveToEnd(partition)', replace: '' }],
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
    id: 'unended-shard-unseen',
    trap: 0,
    foundBy: 'scenario stall-in-kill',
    title: "A shard whose thread can't end is no fault",
    edits: [
      {
        file: 'packages/broker/src/supervisor/health-monitor.ts',
        find: 'shard === null ? killedAtMs',
        replace: 'shard === null ? null',
      },
    ],
  },
  {
    id: 'hung-shard-counts-as-clean',
    trap: 0,
    foundBy: 'scenario stall-stop-in-close',
    title: 'A shutdown that has given up a shard is marked as clean',
    edits: [
      {
        file: 'packages/broker/src/supervisor/shard-shutdown.ts',
        find: 'clean: false',
        replace: 'clean: true',
      },
    ],
  },
  {
    id: 'slow-shutdown-given-up',
    trap: 0,
    foundBy: 'scenario stall-stop-slow-disk',
    title: 'A shutdown gives up a step that makes progress',
    edits: [
      {
        file: 'packages/broker/src/lifecycle/shutdown-watch.ts',
        find: 'value !== null && value !== lastProgress',
        replace: 'false',
      },
    ],
  },
]
