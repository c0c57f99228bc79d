/** Bugs in the group coordinator and its driver. */
import type { Mutant } from './mutant.ts'

const COORDINATOR = 'packages/broker/src/coordinator/runtime'

export const groupMutants: readonly Mutant[] = [
  {
    id: 'commit-answered-at-append',
    trap: 0,
    foundBy: 'scenario commit-outlives-coordinator',
    title: 'A commit is acknowledged before the other replicas have it',
    edits: [
      {
        file: `${COORDINATOR}/partition-coordinator.ts`,
        find: '|| committedOffset <= partition.highWatermark',
        replace: '|| committedOffset <= partition.log.logEndOffset',
      },
    ],
  },
  {
    id: 'groups-served-unloaded',
    trap: 55,
    foundBy: 'seed 2',
    title: 'A new coordinator serves groups before it has read what they committed',
    edits: [
      {
        file: `${COORDINATOR}/coordinator-load.ts`,
        find: 'if (this.#offset >= this.#endOffset) {',
        replace: 'if (this.#offset >= 0) {',
      },
    ],
  },
  {
    id: 'deletion-brings-group-back',
    trap: 52,
    foundBy: 'core seed 3',
    title: 'A deletion that compaction left without the commit that it deletes makes an empty group',
    edits: [
      {
        file: 'packages/coordinator/src/group-store.ts',
        find: '? this.#groups.get(groupId) : this.#getOrCreate(groupId)\n    if (group === undefined) return\n    group.endOffset = this.#endOffset\n    if (value === null) {',
        replace:
          '? this.#getOrCreate(groupId) : this.#getOrCreate(groupId)\n    group.endOffset = this.#endOffset\n    if (value === null) {\n      if (group.offsets.size === 0 && !this.#pending.hasGroup(groupId)) return',
      },
    ],
  },
  {
    id: 'deletion-needs-its-group',
    trap: 0,
    foundBy: 'core seed 3',
    title: 'A coordinator can not load a log in which compaction left a deletion without what it deletes',
    edits: [
      {
        file: 'packages/coordinator/src/group-store.ts',
        find: 'if (group === undefined) return\n    group.endOffset = this.#endOffset\n    if (group.metadata',
        replace: 'group.endOffset = this.#endOffset\n    if (group.metadata',
      },
    ],
  },
  {
    id: 'group-owner-not-loaded',
    trap: 0,
    foundBy: 'core seed 1',
    title: "A failover forgets a group's owner, who can then fill the reserve of memory too",
    edits: [
      {
        file: 'packages/coordinator/src/group-owners.ts',
        find: 'if (owner !== null || account.isStored) this.#transfer',
        replace: 'if (owner === null && account.isStored) this.#transfer',
      },
    ],
  },
  {
    id: 'member-timers-lost',
    trap: 0,
    foundBy: 'seed 5',
    title: 'A coordinator ignores a new deadline while its timer is set, so members expire late',
    edits: [
      {
        file: `${COORDINATOR}/partition-coordinator.ts`,
        find: 'return this.#setTimer(effect.atMonoMs)',
        replace: 'return this.#timer === null ? this.#setTimer(effect.atMonoMs) : undefined',
      },
    ],
  },
  {
    id: 'member-replaced-before-write',
    trap: 52,
    foundBy: 'core seed 26',
    title: 'A static member takes the place of its former self although the log has refused it',
    edits: [
      {
        file: 'packages/coordinator/src/classic/join-group.ts',
        find: '    onRefused: (nextTurn, errorCode) =>\n      nextTurn.respond(',
        replace:
          '    onRefused: (nextTurn, errorCode) =>\n      (live.replaceMember(group, former, member), nextTurn).respond(',
      },
    ],
  },
  {
    id: 'assignment-of-another-generation',
    trap: 53,
    foundBy: 'scenario late-sync',
    title: 'A late member gets the assignment of the next generation',
    edits: [
      {
        file: 'packages/coordinator/src/classic/sync-group.ts',
        find: 'if (request.generationId !== generationId) return ErrorCode.ILLEGAL_GENERATION\n',
        replace: '',
      },
    ],
  },
  {
    id: 'offsets-expire-in-use',
    trap: 51,
    foundBy: 'core seed 3',
    title: 'Committed offsets expire whatever their group does, by the wall clock alone',
    edits: [
      {
        file: 'packages/coordinator/src/offsets/offset-expiry.ts',
        find: '    if (group === undefined) {\n',
        replace: '    if (group !== null) {\n',
      },
      {
        file: 'packages/coordinator/src/offsets/offset-expiry.ts',
        find: 'const { wallMs, settledMs = wallMs, monoMs } = turn.now',
        replace: 'const { wallMs: settledMs, monoMs } = turn.now',
      },
    ],
  },
  {
    id: 'unused-member-ids-stay',
    trap: 0,
    foundBy: 'core seed 5',
    title: 'Member ids that were given out and never used are kept, and waited for',
    edits: [
      {
        file: 'packages/coordinator/src/classic/expire-members.ts',
        find: 'if (monoMs >= sessionDeadlineMonoMs) live.removePendingMember(group, memberId)',
        replace: 'if (monoMs < 0) live.removePendingMember(group, memberId)',
      },
    ],
  },
]
