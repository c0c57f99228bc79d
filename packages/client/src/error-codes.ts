/**
 * Declares the codes of the clients' errors. docs/reference/errors.md is generated from the table, so links are relative to
 * that page. Import only types from here, which keeps the texts out of the bundles.
 */
import type { ErrorInfo } from '@millrace/protocol'

/** The meaning and remedy of each Millrace error code, and of the Kafka error codes that need advice. */
export const CLIENT_ERROR_CODES = {
  BAD_ANSWER: ['The broker violated the protocol.', "Report it, with the broker's version."],
  BAD_EVENT_TIME: [
    'A message has no valid [event time](../build/event-time.md), or one too far ahead of the clock.',
    'Correct the option `time` or the producer, or let `onFailure` skip or dead-letter such messages.',
  ],
  BUFFER_FULL: [
    'Too many records or transactions wait in the producer.',
    'Await earlier calls, or use `sendMany`.',
  ],
  CLOSED: ['The client or table was closed before or during the call.', 'Create a new one.'],
  CONFIG: ['An option or argument is invalid.', 'Correct the one that the message names.'],
  CONNECTION: [
    'No connection could be made, or it broke.',
    'Check `bootstrap` and the addresses that the brokers advertise. Raise `noBrokerTimeoutMs` if your program starts before the brokers.',
  ],
  CORRUPT_MESSAGE: [
    'A batch does not match its checksum, or is malformed.',
    "In a consumer, seek to the error's `nextOffset` to skip the batch.",
  ],
  CREATE_FAILED: [
    "A [run](../build/consuming.md) or a redrive can't create a topic that it needs.",
    'Create it yourself, or allow the client to.',
  ],
  DECODE: [
    'A stored key or value does not fit its serde.',
    'Catch it where you read `message.key` or `message.value`; `message.raw` has the bytes. A table throws it only when you look up the affected key.',
  ],
  ENCODE: ['A key or value does not fit its serde, and was not sent.', 'Correct the value.'],
  FENCED_INSTANCE_ID: [
    'Another member with the same instance id has taken over.',
    'Give each running member its own `groupInstanceId`.',
  ],
  GROUP_AUTHORIZATION_FAILED: [
    'The user may not use the group.',
    '[Grant access](../operate/permissions.md).',
  ],
  GROUP_HAS_NO_WORKER: [
    "A [redrive](../build/dead-letters.md#dead-letters-from-the-broker) would go to a retry topic, which only `consumer.work` reads, and the share group has no such worker. The broker's dead letters were not sent.",
    'Redrive to the source, or start a worker.',
  ],
  GROUP_HAS_STATE: [
    'A [redrive](../build/dead-letters.md) would go to a retry topic, which a run with state does not read. Nothing was sent.',
    'Redrive to the source.',
  ],
  HANDLER_CRASHED: [
    'A message, timer or window keeps killing the process. The error is in the dead letter or the late topic, or is the `cause` of the one that stops the run.',
    'Fix the [handler](../build/consuming.md).',
  ],
  HANDLER_FAILED: [
    'A run has stopped at a message, which is not committed.',
    "Read `cause`: the handler's error, or the reason why the message could not be moved to a retry or dead-letter topic.",
  ],
  INCONSISTENT_GROUP_PROTOCOL: [
    'The member and its group have no assignor in common, or the group is a share group.',
    'Add the assignor that the other members use to `assignors`, or choose another group.',
  ],
  INCONSISTENT_TOPIC_ID: [
    'The topic was deleted and created again.',
    'Start a new reader, or set `offsetReset`. Groups and tables continue automatically.',
  ],
  KEYS_WOULD_MOVE: [
    '`createPartitions` was called for a [compacted topic](../build/compaction.md) that has records, or without the permission to read its configs. No partition was added.',
    'Copy the records into a new topic, or pass `force: true`.',
  ],
  LETTERS_HELD: [
    'A [redrive to the source](../build/dead-letters.md) has left the dead letters in `held`, because the group is not known to read their topics. It has sent the others.',
    'Check those topics; the message says how to send the rest.',
  ],
  LOCK_LOST: [
    "A [worker](../build/queues.md) no longer has the lock on a job, so another worker may get it. This is the reason of the attempt's `signal`.",
    'End the handler. If locks expire, stop blocking the event loop, or raise `share.record.lock.duration.ms`.',
  ],
  MESSAGE_TOO_LARGE: [
    'A record or batch is over a size limit.',
    "Raise `requestBytesMax` and the topic's `max.message.bytes`.",
  ],
  MISSING_KEY: [
    'A message of a run with [state](../build/state.md) has no key, or `by` or `keyBy` has returned no string.',
    'Send it with a key, or let `onFailure` skip or dead-letter such messages.',
  ],
  NO_DEAD_LETTER: [
    'The group has no dead letter at that partition and offset.',
    'List the dead letters to find its position.',
  ],
  NO_DEAD_LETTER_TOPIC: [
    "The group's dead-letter topic does not exist.",
    "Check the group's name, or name the topic if the group uses another one.",
  ],
  NO_HANDLER: [
    'A retry topic holds a message for which this consumer has no run. No other member has taken it within a day, or it cannot be passed on. It is reported like `HANDLER_CRASHED`, but never skipped.',
    'Start the same runs in all members, or give each service a group of its own.',
  ],
  OFFSET_OUT_OF_RANGE: [
    'The offset is before the start or after the end of the partition, or tombstones after it have expired.',
    "Reset the group's offsets, seek, or set `offsetReset`.",
  ],
  OUT_OF_ORDER_SEQUENCE_NUMBER: [
    'The broker is missing an earlier batch. The record may or may not be stored.',
    'Send it again if a duplicate does no harm; the producer stays usable.',
  ],
  OUTBOX_BLOCKED: [
    'The brokers reject a row of an [outbox](../build/outbox.md#rejected-rows), so the rows after it wait. The relay keeps trying. On a standby: rows have waited for a minute.',
    "Correct what `cause` names, or delete the row. On a standby, read the active relay's log.",
  ],
  OUTBOX_DATABASE: [
    "A relay can't read or change its [outbox](../build/outbox.md) table.",
    'Read the message. A missing table needs the SQL of `outbox.ddl()`.',
  ],
  OUTBOX_MISMATCH: [
    "A relay has stopped, because its checkpoint topic belongs to another database's outbox.",
    'Give each database its own outbox name. If the other database is gone, delete the topic.',
  ],
  OUTPUT_ENDED: [
    'A transform called `output.send` after its handler had ended.',
    'Await the work that sends.',
  ],
  OUTPUT_REFUSED: [
    "A transform's output can't be written, so its input message has failed.",
    "Read `cause`, and correct the record or the topic's limits.",
  ],
  PARTIAL_FAILURE: [
    'Some items of a call have failed. The others succeeded.',
    "Read each item's error in `failures`.",
  ],
  PARTITIONS_DIFFER: [
    'The topics of a join, a merge or a transform with state have different numbers of partitions.',
    "Copy one into a topic with the other's partition count. In a pipeline, add `keyBy`.",
  ],
  PARTITION_LOST: [
    'The member no longer has the partition. The commit was not stored, and the next owner gets the messages again.',
    '[Catch it and continue](../build/loops.md). Raise `maxPollIntervalMs` if your work took too long.',
  ],
  PRODUCER_FENCED: [
    'Another producer has started with this transactional id, or an operator has fenced it.',
    'Close this producer. Give each running instance its own `transactionalId`.',
  ],
  READ_ONLY: [
    'The serde that a table reads with was asked to encode.',
    'Send with a producer and your own topic.',
  ],
  REDRIVE_PROGRESS_LOST: [
    'It is not known which dead letters were redriven.',
    "Delete the topic that the message names. All of the group's dead letters then count as waiting.",
  ],
  REGISTRY_REFUSED: [
    'The schema registry rejects a schema, or does not have it.',
    'Read the message. `millrace schema check` finds an incompatible schema before a deploy.',
  ],
  REGISTRY_UNAVAILABLE: [
    "The schema registry can't be reached, or rejects the credentials. Consumers wait, and no message fails for it.",
    "Check the registry, its `url` and the user's permissions.",
  ],
  SASL: [
    'SASL authentication has failed.',
    'Correct the credentials, the mechanism or the port. Trying again does not help.',
  ],
  SEND_MANY: [
    '`sendMany` was stopped by an error that is not a `MillraceError`.',
    'Read `cause`; `stored` says which records were acknowledged.',
  ],
  SCHEDULE_EXPOSED: [
    "A [scheduler](../build/scheduling.md#acls) does not start, or ACLs were not changed, because someone who may not write to a topic could write to its scheduler's topics.",
    'Add the deny ACL that the message names.',
  ],
  STATE_DISK: [
    "A run can't write its state files.",
    'Free disk space, or set another `stateDirectory`. No state is lost.',
  ],
  STATE_ENDED: [
    'A handler used `state`, `timers` or `emit` after it had ended.',
    'Await the work that uses them.',
  ],
  STATE_MISMATCH: [
    "A run's [state](../build/state.md#state-mismatches-and-application-reset) does not fit its input, its offsets or its options, or retention has deleted unread input.",
    'Follow the message, or start over with `millrace group reset`.',
  ],
  STATE_TOO_LARGE: [
    "A value is too large for its store's changelog topic, or a key has too many timers.",
    "Store less state per key, or raise the topic's `max.message.bytes`.",
  ],
  SUPERSEDED: [
    'A newer subscription has replaced this reader.',
    'Use the newer subscription, or subscribe only once, with the option `unfinished`.',
  ],
  TIMEOUT: [
    'The call did not finish in time, retries included.',
    'Read `cause` for the last failure. The call may have taken effect, so a record that you send again may be stored twice.',
  ],
  TIMER_FAILED: [
    "A run has stopped, because a timer or a window's result keeps failing. The next run gets it again.",
    'Read `cause`, and fix the handler.',
  ],
  TLS: [
    'A certificate was rejected, or only one side speaks TLS.',
    'Correct the certificate or the port. Trying again does not help.',
  ],
  TOPIC_AUTHORIZATION_FAILED: [
    'The user may not use the topic.',
    '[Grant access](../operate/permissions.md).',
  ],
  TRANSACTION_ABORTED: [
    'The [transaction](../build/transactions.md) is aborted; `cause` says why.',
    'Try it again.',
  ],
  TRANSACTION_ENDED: ['`tx` was used after its function had ended.', 'Await all work inside the function.'],
  TRANSACTION_NESTED: [
    'A transaction was started inside another one of the same producer.',
    'Pass `tx` on instead.',
  ],
  TRANSACTION_TIMED_OUT: [
    'The transaction took too long, and is aborted.',
    'Try again, do less in it, or raise `transactionTimeoutMs`.',
  ],
  TRANSACTION_UNKNOWN: [
    'The commit was sent but not confirmed. This is the only error after which the transaction may have been committed.',
    'Find out whether it was committed before you retry it.',
  ],
  UNKNOWN_TOPIC_OR_PARTITION: [
    'There is no such topic or partition.',
    'Check the name, or create the topic.',
  ],
  UNSUPPORTED_COMPRESSION_TYPE: [
    "The client or the broker lacks the batch's codec.",
    'In a consumer, upgrade Node or the client. The records are intact.',
  ],
  UNSUPPORTED_FOR_MESSAGE_FORMAT: [
    "The batch's format is not supported.",
    'In a consumer, upgrade the client. The records are intact.',
  ],
  UNSUPPORTED_VERSION: [
    "The broker is too old for this call, or the cluster's feature level is too low.",
    'Upgrade the broker, or run `millrace feature upgrade`.',
  ],
  WEBHOOK_FAILED: [
    'The receiver of a [webhook](../build/webhooks.md) has responded with an error that the message may have caused.',
    "See the receiver's log. Then fix it, and redrive the dead letters.",
  ],
  WEBHOOK_GONE: [
    'The receiver of a webhook has responded with 410, which stops the run.',
    'Remove the webhook, or give it another URL.',
  ],
  WEBHOOK_UNAVAILABLE: [
    'The receiver of a webhook is down, overloaded or misconfigured.',
    'Check the URL, the secret and the receiver. Delivery resumes by itself.',
  ],
  WRITE_FAILED: [
    'A topic rejects the copy of a message. In a run, this is the `cause` of a `HandlerError`.',
    "Raise the topic's `max.message.bytes`, or allow the client to write; the error says which.",
  ],
} satisfies Record<string, [meaning: string, remedy: string]>

/** Every code that the clients give to a `MillraceError`: their own, and Kafka's error names. See docs/reference/errors.md. */
export type MillraceErrorCode = keyof typeof CLIENT_ERROR_CODES | ErrorInfo['name']

declare global {
  /** Add `errorCodes: true` to this interface, and a misspelt code of a `MillraceError` no longer compiles. */
  interface MillraceChecks {}
}

/** The type of an error's `code`. It is any string unless `MillraceChecks` opts in, because programs may add codes. */
export type CheckedErrorCode = MillraceChecks extends { errorCodes: true } ? MillraceErrorCode : string
