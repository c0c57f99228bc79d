/** Bugs of the consumer, one for each promise that `rude/judge.ts` lists. Applications that misbehave find them. */
import type { Mutant } from './mutant.ts'

export const consumerMutants: readonly Mutant[] = [
  {
    id: 'commit-passes-unfinished',
    trap: 0,
    foundBy: 'rude seed 114',
    title: 'C1: A commit passes a message that a loop has not finished',
    edits: [
      {
        file: 'packages/member/src/owned-partition.ts',
        find: 'Math.min(wanted, this.#unfinishedOffset)',
        replace: 'wanted',
      },
    ],
  },
  {
    id: 'handover-without-commit',
    trap: 0,
    foundBy: 'rude seed 1',
    title: 'C2: A partition is handed over without a last commit',
    edits: [
      {
        file: 'packages/member/src/ownership.ts',
        find: "partition.scheduleCommit(outbox.config.commit === 'processed')",
        replace: 'partition.scheduleCommit(false)',
      },
    ],
  },
  {
    id: 'commit-resolves-unsent',
    trap: 0,
    foundBy: 'rude seed 3',
    title: 'C3: A commit resolves before the group has stored it',
    edits: [
      {
        file: 'packages/member/src/commits.ts',
        find: 'if (needs.size === 0) this.#settle',
        replace: 'if (needs.size >= 0) this.#settle',
      },
    ],
  },
  {
    id: 'cut-off-member-delivers',
    trap: 0,
    foundBy: 'rude seed 67',
    title: 'C4: A member that gets no response for a whole session keeps delivering',
    edits: [
      {
        file: 'packages/member/src/member.ts',
        find: 'const isInDoubt =\n      this.#owned.size > 0 &&',
        replace: 'const isInDoubt = this.#owned.size < 0 &&',
      },
    ],
  },
  {
    id: 'new-partitions-unowned',
    trap: 0,
    foundBy: 'rude seed 3',
    title: 'C5: Partitions that are added get no owner until a member comes or goes',
    edits: [
      {
        file: 'packages/member/src/classic/classic-protocol.ts',
        find: 'topics.partitionCount(topic) !== count',
        replace: 'topics.partitionCount(topic) < count',
      },
    ],
  },
  {
    id: 'close-awaits-own-callback',
    trap: 0,
    foundBy: 'rude seed 1',
    title: 'C6: A `close()` inside a callback waits for that callback',
    edits: [
      {
        file: 'packages/reader/src/group/group-reader.ts',
        find: 'if (!this.#member.driver.callback.isInsideCallback) {',
        replace: 'if (closing !== null) {',
      },
    ],
  },
  {
    id: 'outage-ends-reader',
    trap: 0,
    foundBy: 'rude seed 10',
    title: 'C7: A minute without a broker ends an endless reader',
    edits: [
      {
        file: 'packages/reader/src/wait-timeout.ts',
        find: 'this.giveUpMs = giveUpMs',
        replace: 'this.giveUpMs = Math.min(giveUpMs, 60_000)',
      },
    ],
  },
  {
    id: 'impossible-topic-awaited',
    trap: 0,
    foundBy: 'rude seed 8',
    title: 'C8: A subscription waits for a topic with a name that no topic can have',
    edits: [
      {
        file: 'packages/member/src/topic-watch.ts',
        find: 'errorCode !== ErrorCode.NONE && !isRetriableCode(errorCode)',
        replace: 'errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED',
      },
    ],
  },
  {
    id: 'paused-lag-stands-still',
    trap: 0,
    foundBy: 'rude seed 1',
    title: 'C9: The lag of a paused partition stays what it was before the pause',
    edits: [
      {
        file: 'packages/reader/src/fetch/end-offset-poller.ts',
        find: 'cursor.onReadableEnd(ends[index]!.offset, askedAtMs)',
        replace: 'cursor.onReadableEnd(Math.min(cursor.readableEnd, ends[index]!.offset), askedAtMs)',
      },
    ],
  },
]
