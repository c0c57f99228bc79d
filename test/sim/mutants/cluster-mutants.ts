/** Bugs of the active controller and of brokers. */
import type { Mutant } from './mutant.ts'

export const clusterMutants: readonly Mutant[] = [
  {
    id: 'sessions-on-wall-clock',
    trap: 37,
    foundBy: 'scenario wall-clock-jumps',
    title: 'Sessions of brokers are kept by the wall clock',
    edits: [
      {
        file: 'packages/server/src/controller/broker-session-monitor.ts',
        find: 'this.#options = options\n',
        replace:
          'const { clock } = options.env\n    const wall = { monoMs: () => clock.wallMs(), wallMs: () => clock.wallMs() }\n    this.#options = { ...options, env: { ...options.env, clock: wall } }\n',
      },
    ],
  },
  {
    id: 'session-of-unstored-registration',
    trap: 34,
    foundBy: 'scenario full-controller',
    title: 'A registration that could not be stored still starts a session',
    edits: [
      {
        file: 'packages/server/src/controller/active-controller.ts',
        find: 'if (registered?.epoch === brokerEpoch) {',
        replace: 'if (brokerEpoch >= 0) {',
      },
    ],
  },
  {
    id: 'probe-ignores-replicas',
    trap: 0,
    foundBy: 'scenario rolling-restart',
    title: 'The probe passes while replicas are still out of sync',
    edits: [
      {
        file: 'packages/server/src/node/sync-probe.ts',
        find: 'if (count === undefined) return null',
        replace: 'if (count !== 0) return null',
      },
    ],
  },
  {
    id: 'leaderships-stay-away',
    trap: 0,
    foundBy: 'scenario rolling-restart',
    title: 'A broker that is back in sync waits for the periodic check to lead again',
    edits: [
      {
        file: 'packages/server/src/controller/leader-balancer.ts',
        find: 'this.#returning.onRecords(records, image)',
        replace: '',
      },
    ],
  },
  {
    id: 'fenced-broker-leads',
    trap: 21,
    foundBy: 'seed 1',
    title: 'A broker that is fenced keeps its leaderships',
    edits: [
      {
        file: 'packages/controller/src/fence-broker.ts',
        find: 'changesForFencedBroker(context, brokerId)',
        replace: '{ records: [], uncleanElections: [] }',
      },
    ],
  },
  {
    id: 'answer-before-commit',
    trap: 10,
    foundBy: 'seed 1',
    title: 'A change of the metadata is answered before it is committed (barrier: metadata commit)',
    edits: [
      {
        file: 'packages/server/src/controller/active-controller.ts',
        find: 'const lastOffset = await this.#append(decision)\n        if (propagationMs !== null) {',
        replace:
          'const lastOffset = quorum.latestImage.position.lastOffset\n        void this.#append(decision).catch(() => {})\n        if (propagationMs === Infinity) {',
      },
    ],
  },
  {
    id: 'reader-keeps-its-history',
    trap: 16,
    foundBy: 'scenario reader-of-another-history',
    title: 'A reader does not send the epoch of its last record, and reads on where the log has diverged',
    edits: [
      {
        file: 'packages/reader/src/fetch/fetch-request.ts',
        find: '    lastFetchedEpoch,\n',
        replace: '    lastFetchedEpoch: NO_LEADER_EPOCH,\n',
      },
    ],
  },
  {
    id: 'metadata-goes-back',
    trap: 16,
    foundBy: 'scenario metadata-of-replaced-leader',
    title: 'A client accepts an older leader epoch than it knows, and a replaced leader still names itself',
    edits: [
      {
        file: 'packages/client/src/cluster/metadata-cache.ts',
        find: 'if (known !== undefined && leaderEpoch >= 0 && leaderEpoch < known.leaderEpoch) continue\n',
        replace: '',
      },
      {
        file: 'packages/broker/src/view/cluster-view.ts',
        find: "this.sessionState === 'replaced' &&",
        replace: 'replicas.length === 0 &&',
      },
    ],
  },
  {
    id: 'lossy-replica-trusted',
    trap: 22,
    foundBy: 'scenario last-replica-standing',
    title: 'The last replica in sync is trusted although the crash may have taken its tail',
    edits: [
      {
        file: 'packages/controller/src/register-broker.ts',
        find: '(!hadCleanShutdown(request, registered) && mayLoseAckedRecords(image, topic.name, crashed)),',
        replace: 'false,',
      },
    ],
  },
  {
    id: 'unclean-by-default',
    trap: 24,
    foundBy: 'seed 13',
    title: 'A replica that may lack acknowledged records is elected, although unclean elections are off',
    edits: [
      {
        file: 'packages/controller/src/partition-changes.ts',
        find: "allowsUncleanElection: unclean?.trim().toLowerCase() === 'true',",
        replace: "allowsUncleanElection: unclean?.trim().toLowerCase() !== 'false',",
      },
    ],
  },
  {
    id: 'unclean-election-silent',
    trap: 24,
    foundBy: 'scenario unclean-election-told',
    title: 'An unclean election is neither logged nor counted',
    edits: [
      {
        file: 'packages/controller/src/partition-change.ts',
        find: 'isUncleanElection: isUnclean }',
        replace: 'isUncleanElection: false }',
      },
    ],
  },
  {
    id: 'reassignment-keeps-epoch',
    trap: 28,
    foundBy: 'scenario reassigned-and-back',
    title: 'The leader epoch stays when a replica is taken away',
    edits: [
      {
        file: 'packages/controller/src/partition-change.ts',
        find: 'hasNewLeader || removesReplica ||',
        replace: 'hasNewLeader ||',
      },
    ],
  },
  {
    id: 'reassigned-without-the-rest',
    trap: 0,
    foundBy: 'scenario reassigned-while-one-is-down',
    title:
      'A reassignment completes, and removes old replicas, as soon as only the added replicas are in sync',
    edits: [
      {
        file: 'packages/controller/src/partition-change.ts',
        find: 'target.every((id) => isr.includes(id))',
        replace: 'target.some((id) => isr.includes(id)) && addingReplicas.every((id) => isr.includes(id))',
      },
    ],
  },
  {
    id: 'session-ends-by-timer',
    trap: 0,
    foundBy: 'scenario frozen-leader',
    title: 'A broker trusts its session until a timer tells it otherwise',
    edits: [
      {
        file: 'packages/broker/src/view/cluster-view.ts',
        find: ' || this.isLeaseOver()',
        replace: '',
      },
    ],
  },
  {
    id: 'lease-before-metadata',
    trap: 0,
    foundBy: 'scenario frozen-leader',
    title: 'An answered heartbeat gives a lease before the broker has learnt that it was fenced',
    edits: [
      {
        file: 'packages/broker/src/lifecycle/leader-lease.ts',
        find: 'decidedOffset <= this.#appliedOffset',
        replace: 'decidedOffset >= -1',
      },
    ],
  },
  {
    id: 'old-fetch-is-following',
    trap: 0,
    foundBy: 'scenario frozen-with-waiting-fetches',
    title: 'A request that waited in a socket during a freeze counts as a live follower',
    edits: [
      {
        file: 'packages/broker/src/replica-fetch/replica-serving.ts',
        find: 'const ACTIVE_MIN_MS = 250',
        replace: 'const ACTIVE_MIN_MS = 0',
      },
      // The follower's flag would hide the bug.
      {
        file: 'packages/partition/src/replica/fetcher/leader-link.ts',
        find: 'this.#options.reachesController?.()',
        replace: 'false',
      },
    ],
  },
  {
    id: 'follower-with-controller-trusted',
    trap: 0,
    foundBy: 'scenario fenced-leader-with-recent-fetches',
    title: 'A leader without a session trusts followers that reach a controller',
    edits: [
      {
        file: 'packages/broker/src/replica-fetch/replica-serving.ts',
        find: 'activity.reachesController &&',
        replace: 'false &&',
      },
    ],
  },
  {
    id: 'any-fetch-is-following',
    trap: 0,
    foundBy: 'scenario leader-misses-last-election',
    title: 'Fetches of one partition confirm the leadership of all',
    edits: [
      {
        file: 'packages/broker/src/replica-fetch/replica-serving.ts',
        find: 'if (partition === undefined) return true',
        replace: 'return true',
      },
    ],
  },
  {
    id: 'one-absent-follower-stops-groups',
    trap: 0,
    foundBy: 'scenario outage-classic-group',
    title: 'A leader fears a successor that has too few replicas to commit',
    edits: [
      {
        file: 'packages/broker/src/view/cluster-view.ts',
        find: 'Math.min(...minimums)',
        replace: '1',
      },
    ],
  },
  {
    id: 'frozen-controller-trusted',
    trap: 0,
    foundBy: 'scenario frozen-combined-node',
    title: 'The controller of a process that was frozen gives its broker a lease',
    edits: [
      {
        file: 'packages/broker/src/lifecycle/leader-lease.ts',
        find: 'if (sentAtMs < this.#trustedFromMs) return\n',
        replace: '',
      },
    ],
  },
  {
    id: 'replaced-coordinator-answers',
    trap: 0,
    foundBy: 'scenario frozen-leader',
    title: 'A coordinator that may have been replaced answers from its old state',
    edits: [
      {
        file: 'packages/broker/src/coordinator/shard-coordinators.ts',
        find: 'cluster.mayHaveNewLeader.bind(cluster)',
        replace: '() => false',
      },
    ],
  },
]
