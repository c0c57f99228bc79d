/** Gives a command access to a group's dead-letter queue, and adds hints to the resulting errors. */
import { OPTION_PHRASES, shellWord } from '@millrace/base'
import type { DeadLetters } from '@millrace/consumer-client'
import type { CliErrorCode } from '../program/cli-error-codes.ts'
import { withConsumer } from '../connection/consumer-session.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'
import type { DeadLetterTopicOptions } from './dead-letter-options.ts'

const REDRIVE_TO_SOURCE_HINT = 'Redrive to the source instead, with --to source'
const HINTS: ReadonlyMap<CliErrorCode, string> = new Map([
  [
    'NO_DEAD_LETTER_TOPIC',
    '`millrace dead-letters list` shows the groups that have dead letters; --topic names another topic.',
  ],
  [
    'NO_DEAD_LETTER',
    '`millrace dead-letters list GROUP --include-redriven --include-discarded` shows where the dead letters are.',
  ],
])

/** @throws CliError */
export async function withDeadLetters<Result>(
  group: string,
  options: DeadLetterTopicOptions,
  output: Output,
  work: (deadLetters: DeadLetters) => Promise<Result>,
): Promise<Result> {
  if (group === '') throw usageError("the group's name is empty")
  // Pass a logger. Otherwise the client would emit Node process warnings, even in the middle of JSON output.
  const logToOutput = (fields: object, message: string): void =>
    output.info(secondTopicHint(fields) ?? message)
  const log = { debug: () => undefined, info: () => undefined, warn: logToOutput, error: logToOutput }
  try {
    return await withConsumer(
      options,
      (consumer) => work(consumer.deadLetters({ group, topic: options.topic })),
      { log },
    )
  } catch (error) {
    if (error instanceof CliError && ['GROUP_HAS_STATE', 'GROUP_HAS_NO_WORKER'].includes(error.code))
      throw new CliError(
        error.code,
        error.message.replace(OPTION_PHRASES.redriveToSource, REDRIVE_TO_SOURCE_HINT),
      )
    if (!(error instanceof CliError) || !HINTS.has(error.code)) throw error
    throw new CliError(error.code, error.message, HINTS.get(error.code))
  }
}

/** Rewords the client's warning that `dlq.GROUP` hides the topic to which the brokers write. @returns null for other warnings */
function secondTopicHint({ topic, otherTopic }: { topic?: string; otherTopic?: string }): string | null {
  if (otherTopic === undefined) return null
  return `the brokers write this group's dead letters to another topic than ${topic}: to select those, add --topic ${shellWord(otherTopic)}`
}
