/** Bugs in the demotion of faulty brokers. */
import type { Mutant } from './mutant.ts'

export const demotionMutants: readonly Mutant[] = [
  {
    id: 'pending-flush-unseen',
    trap: 0,
    foundBy: 'scenario demoted-hung-disk',
    title: 'Only flushes that end are measured',
    edits: [
      {
        file: 'packages/storage/src/flush/flush-monitor.ts',
        find: 'stalledMs: nowMs - this.#oldestSinceMs',
        replace: 'stalledMs: 0',
      },
    ],
  },
  {
    id: 'slow-without-comparison',
    trap: 0,
    foundBy: 'scenario demoted-nobody',
    title: 'A slow disk is demoted although all are slow',
    edits: [
      {
        file: 'packages/controller/src/fault-detector.ts',
        find: 'peer.flushMs * SLOW_DISK_FACTOR <= flushMs * margin',
        replace: 'true',
      },
    ],
  },
  {
    id: 'step-down-skips-eligible',
    trap: 0,
    foundBy: 'scenario demoted-last-in-sync',
    title: 'An unreachable leader stays once it is the last in the ISR',
    edits: [
      {
        file: 'packages/controller/src/step-down.ts',
        find: '[...isr, ...eligibleLeaderReplicas]',
        replace: 'isr',
      },
    ],
  },
  {
    id: 'slow-follower-stays',
    trap: 0,
    foundBy: 'scenario demoted-slow-follower',
    title: 'A slow follower stays in the ISR while it keeps up',
    edits: [
      {
        file: 'packages/replication/src/demotion.ts',
        find: 'others.length >= effectiveMinIsr(config, partition)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'needed-follower-excluded',
    trap: 0,
    foundBy: 'scenario demoted-but-in-sync',
    title: 'A slow follower is dropped although min.insync.replicas needs it',
    edits: [
      {
        file: 'packages/replication/src/demotion.ts',
        find: 'others.length >= effectiveMinIsr(config, partition)',
        replace: 'true',
      },
    ],
  },
  {
    id: 'demoted-is-preferred',
    trap: 0,
    foundBy: 'scenario demoted-but-in-sync',
    title: 'Leader balancing elects a demoted broker',
    edits: [
      {
        file: 'packages/controller/src/partition-changes.ts',
        find: 'this.#isDemoted(replicas[0]!)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'demotion-forgotten',
    trap: 0,
    foundBy: 'scenario demoted-slow-follower',
    title: 'A new active controller forgets the demotions',
    edits: [
      {
        file: 'packages/controller/src/fault-detector.ts',
        find: 'of report.demotedBrokers',
        replace: 'of []',
      },
    ],
  },
  {
    id: 'unreachable-recovers-unprobed',
    trap: 0,
    foundBy: 'scenario demoted-isolated',
    title: 'An unreachable broker counts as recovered because nobody fetches from it',
    edits: [
      {
        file: 'packages/broker/src/shard/reachability-probes.ts',
        find: '!this.#reached.has(id)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'hung-leader-takes-writes',
    trap: 0,
    foundBy: 'scenario demoted-keeps-single-replica',
    title: 'A replaced leader with stale metadata takes writes with acks=1',
    edits: [
      {
        file: 'packages/replication/src/demotion.ts',
        find: 'brokers.isMetadataStale?.() !== true',
        replace: 'true',
      },
    ],
  },
  {
    id: 'stalled-metadata-unseen',
    trap: 0,
    foundBy: 'scenario demoted-stalled-metadata',
    title: 'A broker that applies no metadata stays ready',
    edits: [
      {
        file: 'packages/broker/src/supervisor/health-monitor.ts',
        find: 'updates.finished < updates.sent',
        replace: 'false',
      },
    ],
  },
  {
    id: 'busy-shard-is-slow-disk',
    trap: 0,
    foundBy: 'scenario demoted-not-for-busy-shard',
    title: "A shard's late response counts as a slow flush",
    edits: [
      {
        file: 'packages/broker/src/supervisor/health-monitor.ts',
        find: 'stalledMs >= faultTimeoutMs / 4',
        replace: 'stalledMs > 0',
      },
    ],
  },
  {
    id: 'sync-includes-event-loop',
    trap: 0,
    foundBy: 'scenario demoted-not-for-busy-shard',
    title: "A sync's time includes the wait for the event loop",
    edits: [{ file: 'packages/storage/src/flush/flush-monitor.ts', find: 'tookMs ?? ', replace: '' }],
  },
]
