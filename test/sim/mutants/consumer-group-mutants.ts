/** Bugs on both sides of the consumer protocol (KIP-848). */
import type { Mutant } from './mutant.ts'

const COORDINATOR = 'packages/coordinator/src'
const MEMBER = 'packages/member/src'

export const consumerGroupMutants: readonly Mutant[] = [
  {
    id: 'revoking-counts-as-free',
    trap: 53,
    foundBy: 'scenario consumer-group-handover',
    title: 'A partition goes to its next owner while the last one is still giving it up',
    edits: [
      {
        file: `${COORDINATOR}/consumer/stored-consumer-group.ts`,
        find: 'of [...assigned, ...revoking])',
        replace: 'of assigned)',
      },
    ],
  },
  {
    id: 'revocation-not-awaited',
    trap: 53,
    foundBy: 'scenario consumer-group-handover',
    title: "The coordinator takes a member's next heartbeat as proof that it has given up its partitions",
    edits: [
      {
        file: `${COORDINATOR}/consumer/reconcile.ts`,
        find: 'if (isRevocationPending(owned, current.revoking)) return current',
        replace: '',
      },
    ],
  },
  {
    id: 'former-owner-commits',
    trap: 53,
    foundBy: 'scenario consumer-group-handover',
    title: 'A commit with an old epoch passes for a partition that has moved',
    edits: [{ file: `${COORDINATOR}/consumer/offset-fencing.ts`, find: '?? Infinity', replace: '?? 0' }],
  },
  {
    id: 'assignment-answered-at-append',
    trap: 53,
    foundBy: 'scenario consumer-group-handover',
    title: 'A member hears of its partitions before the other replicas have the record',
    edits: [
      {
        file: `${COORDINATOR}/consumer/consumer-group-heartbeat.ts`,
        find: 'turn.respond(requestId, response, endOffset)',
        replace: 'turn.respond(requestId, response)',
      },
    ],
  },
  {
    id: 'replaced-records-stay-counted',
    trap: 52,
    foundBy: 'scenario consumer-group-handover',
    title: "A member's new record adds to the counted bytes of its old one",
    edits: [
      {
        file: `${COORDINATOR}/consumer/stored-consumer-group.ts`,
        find: 'if (before !== undefined) this.#tableBytes',
        replace: 'if (before !== undefined && value === null) this.#tableBytes',
      },
    ],
  },
  {
    id: 'assignment-needs-its-member',
    trap: 52,
    foundBy: 'scenario consumer-group-reordered-records',
    title: "A load drops a member's partitions if compaction has left them before the member's own record",
    edits: [
      {
        file: `${COORDINATOR}/consumer/stored-consumer-group.ts`,
        find: 'this.#updateOwnerCounts(key.memberId, -1)',
        replace: 'if (!this.#members.has(key.memberId)) return\nthis.#updateOwnerCounts(key.memberId, -1)',
      },
    ],
  },
  {
    id: 'no-sessions-after-load',
    trap: 0,
    foundBy: 'scenario consumer-group-silent-owner',
    title: 'A new coordinator starts no session for a member until it hears from it',
    edits: [
      {
        file: `${COORDINATOR}/heartbeat-group.ts`,
        find: 'countBytes(this.groupId, SESSION_BYTES)\n    this.renewSession(session, nowMonoMs)',
        replace: 'countBytes(this.groupId, SESSION_BYTES)',
      },
    ],
  },
  {
    id: 'revocation-never-times-out',
    trap: 0,
    foundBy: 'scenario consumer-group-stubborn-owner',
    title: 'A member that sends heartbeats can keep a revoked partition for ever',
    edits: [
      {
        file: `${COORDINATOR}/consumer/consumer-group.ts`,
        find: '(awaitedSinceMonoMs ?? Infinity) + rebalanceTimeoutMs',
        replace: 'Infinity',
      },
    ],
  },
  {
    id: 'lost-answer-fences',
    trap: 0,
    foundBy: 'scenario consumer-group-lost-answer',
    title: 'A member loses its partitions because one answer was lost',
    edits: [
      {
        file: `${COORDINATOR}/consumer/validate-heartbeat.ts`,
        find: 'if (hasLostResponse) return null',
        replace: '',
      },
    ],
  },
  {
    id: 'target-ignores-new-partitions',
    trap: 0,
    foundBy: 'scenario consumer-group-grown-topic',
    title: 'A group at rest does not notice that its topic has grown',
    edits: [
      {
        file: `${COORDINATOR}/consumer/consumer-group.ts`,
        find: 'topics === this.#checkedTopics',
        replace: 'topics !== null',
      },
    ],
  },
  {
    id: 'upgrade-forgets-owners',
    trap: 53,
    foundBy: 'scenario consumer-group-changes-protocol',
    title:
      'A group that changes to the consumer protocol treats the partitions of its classic members as free',
    edits: [
      {
        file: `${COORDINATOR}/mixed/upgrade.ts`,
        find: '      assigned,\n      revoking,',
        replace: '      assigned: new Map(),\n      revoking,',
      },
    ],
  },
  {
    id: 'removed-member-rejected-forever',
    trap: 0,
    foundBy: 'scenario consumer-group-removed-classic-member',
    title:
      'A mixed group rejects a removed member for as long as it claims partitions, so it reads them forever',
    edits: [
      {
        file: `${COORDINATOR}/mixed/classic-join.ts`,
        find: ' && requester.dropsPartitionsIfUnknown === true',
        replace: '',
      },
    ],
  },
  {
    id: 'removed-member-not-told',
    trap: 0,
    foundBy: 'scenario consumer-group-removed-own-member',
    title: "Millrace's member returns to a mixed group without learning that it has lost its partitions",
    edits: [{ file: `${COORDINATOR}/mixed/classic-join.ts`, find: ' || mustDropPartitions', replace: '' }],
  },
  {
    id: 'dropped-topic-stays-assigned',
    trap: 0,
    foundBy: 'scenario consumer-group-dropped-topic',
    title: 'A member that drops a topic during a handover is still assigned that topic',
    edits: [
      {
        file: `${COORDINATOR}/consumer/reconcile.ts`,
        find: 'dropped.length === 0',
        replace: 'dropped.length >= 0',
      },
    ],
  },
  {
    id: 'release-reported-early',
    trap: 53,
    foundBy: 'scenario consumer-group-changes-protocol',
    title: 'A member reports a partition as given up while its application still works on it',
    edits: [
      {
        file: `${MEMBER}/consumer/claimed-partitions.ts`,
        find: 'if (revoked !== null && owned.has(partitionName(revoked))) return',
        replace: '',
      },
    ],
  },
  {
    id: 'unanswered-heartbeat-renews',
    trap: 53,
    foundBy: 'scenario consumer-group-cut-off-member',
    title: 'A member that is cut off counts its session from the last heartbeat that it sent',
    edits: [
      {
        file: `${MEMBER}/consumer/consumer-protocol.ts`,
        find: '?? config.newMemberId()',
        replace: '?? config.newMemberId()\nthis.renewedAtMs = nowMs',
      },
    ],
  },
]
