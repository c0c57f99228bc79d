/** Bugs of transactions, in brokers and clients. The runs of `--transactions` find all but the rarest. */
import type { Mutant } from './mutant.ts'

const COORDINATOR = 'packages/coordinator/src/transactions/transaction-coordinator.ts'
const PARTITION = 'packages/partition/src/partition-transactions.ts'

export const transactionMutants: readonly Mutant[] = [
  {
    id: 'aborted-keys-mapped',
    trap: 0,
    foundBy: 'transactions seed 6',
    title: 'Compaction lets an aborted record replace the committed one (KAFKA-14055)',
    edits: [
      { file: 'packages/storage/src/compaction/map-keys.ts', find: ' || aborted.has(batch))', replace: ')' },
    ],
  },
  {
    id: 'repeated-marker-refused',
    trap: 0,
    foundBy: 'transactions seed 11',
    title: 'A partition refuses a repeated marker, so its transaction never completes (KAFKA-19999)',
    edits: [
      {
        file: PARTITION,
        find: '    // A marker is late if it ends',
        replace:
          '    if (endedEpochOf(marker) < entry.producerEpoch) return ErrorCode.INVALID_TXN_STATE\n    // A marker is late if it ends',
      },
    ],
  },
  {
    id: 'markers-before-prepare',
    trap: 0,
    foundBy: 'transactions seed 1',
    title: 'Markers leave before the Prepare record is committed',
    edits: [
      {
        file: COORDINATOR,
        find: 'markers, committedOffset })',
        replace: 'markers, committedOffset: NO_COMMIT_WAIT })',
      },
    ],
  },
  {
    id: 'complete-before-markers',
    trap: 0,
    foundBy: 'transactions seed 15',
    title: 'The Complete record is written while a marker is still missing',
    edits: [
      {
        file: 'packages/broker/src/transactions/marker-sender.ts',
        find: 'if (errorCode === ErrorCode.NONE) marked',
        replace: 'if (errorCode === ErrorCode.NONE || job.lacking === 1) marked',
      },
    ],
  },
  {
    id: 'end-keeps-epoch',
    trap: 47,
    foundBy: 'transactions seed 1',
    title: 'EndTxn 5 does not raise the epoch, so a late request hits the next transaction',
    edits: [
      {
        file: 'packages/coordinator/src/transactions/end-txn.ts',
        find: '{ ...toPreparedWithEpochBump(state, body.committed, wallMs), nextProducerId }',
        replace: '{ ...toPrepared(state, body.committed, wallMs), nextProducerId }',
      },
    ],
  },
  {
    id: 'batch-not-verified',
    trap: 46,
    foundBy: 'transactions seed 4',
    title: "An old client's batch is taken although its partition is not in a transaction (KAFKA-14402)",
    edits: [
      {
        file: 'packages/coordinator/src/transactions/add-partitions.ts',
        find: '=== true ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE',
        replace: '=== true ? ErrorCode.NONE : ErrorCode.NONE',
      },
    ],
  },
  {
    id: 'guard-outlives-marker',
    trap: 46,
    foundBy: 'scenario marker-during-verification',
    title: "A verification still counts after the transaction's marker",
    edits: [
      { file: PARTITION, find: 'if (guard.producerEpoch <= endedEpochOf(marker))', replace: 'if (false)' },
    ],
  },
  {
    id: 'stable-at-uncommitted-marker',
    trap: 0,
    foundBy: 'transactions seed 3',
    title: 'The last stable offset passes a transaction before its marker is committed',
    edits: [
      {
        file: 'packages/storage/src/transaction/transaction-table.ts',
        find: '    this.#addEnded({ firstOffset, markerOffset: offset })\n',
        replace: '',
      },
    ],
  },
  {
    id: 'txnindex-not-cut',
    trap: 0,
    foundBy: 'transactions seed 14',
    title: 'A truncation leaves its aborted transactions in the `.txnindex`',
    edits: [
      {
        file: 'packages/storage/src/transaction/log-transactions.ts',
        find: '    this.aborted.truncateTo(endOffset)\n',
        replace: '',
      },
    ],
  },
  {
    id: 'prepare-not-resumed',
    trap: 0,
    foundBy: 'scenario prepared-at-failover',
    title: 'A new coordinator does not send the markers of a Prepare record',
    edits: [
      {
        file: COORDINATOR,
        find: 'for (const { transactionalId } of this.store.all()) this.#onStateChanged',
        replace:
          'for (const { transactionalId, state } of this.store.all()) if (!isPrepared(state)) this.#onStateChanged',
      },
    ],
  },
  {
    id: 'wait-at-committed-end',
    trap: 0,
    foundBy: 'transactions seed 15',
    title: 'A wait for a log that is committed already never ends, so markers are not sent',
    edits: [
      {
        file: 'packages/partition/src/internal-appends.ts',
        find: 'replica.highWatermark >= replica.log.logEndOffset',
        replace: 'false',
      },
    ],
  },
  {
    id: 'open-id-dropped',
    trap: 0,
    foundBy: 'scenario short-heap',
    title: 'A transactional id is dropped to make room although its transaction is open',
    edits: [
      {
        file: 'packages/coordinator/src/transactions/transaction-store.ts',
        find: '    if (isOpen(value)) return\n',
        replace: '',
      },
    ],
  },
  {
    id: 'open-producer-dropped',
    trap: 0,
    foundBy: 'scenario short-heap',
    title: 'A partition forgets a producer to make room although its transaction is open',
    edits: [
      {
        file: 'packages/storage/src/producer/producer-table.ts',
        find: 'batch.isControl ? next : null',
        replace: 'next',
      },
    ],
  },
  {
    id: 'sent-commit-aborted',
    trap: 0,
    foundBy: 'scenario unanswered-commit',
    title: 'The producer reports an abort for a commit that it has sent',
    edits: [
      {
        file: 'packages/producer-client/src/transaction/transactional-session.ts',
        find: '      if (this.#isEndTxnInDoubt) throw createUnknownOutcomeError(this.transactionalId, cause)\n',
        replace: '',
      },
    ],
  },
  {
    id: 'offsets-outside-transaction',
    trap: 0,
    foundBy: 'scenario killed-at-offsets',
    title: 'A transform commits its offsets before its transaction',
    edits: [
      {
        file: 'packages/reader/src/group/member-driver.ts',
        find: '(work.commitSink ?? this.#link).commit({\n        ...effect.commit,\n        ...this.createEpochRefresher(effect.commit),\n      })',
        replace:
          'this.#link.commit(effect.commit).then((codes) => work.commitSink?.commit(effect.commit) ?? codes)',
      },
    ],
  },
  {
    id: 'transaction-offset-by-name',
    trap: 0,
    foundBy: 'scenario offset-of-recreated-topic',
    title: "A transaction's offset goes to the newest topic of its name",
    edits: [
      {
        file: 'packages/coordinator/src/offsets/txn-offset-commit.ts',
        find: 'requestedTopic(commit.topics, topic, version, TOPIC_ID_VERSION)',
        replace: 'commit.topics.byName(topic.name)',
      },
    ],
  },
]
