/** Brokers hide the topics that a user may not describe. A verdict on a whole broker would be wrong without them. */
import { randomUUID } from 'node:crypto'
import { type Admin, BrokerError, type CallOptions } from '@millrace/client'
import { CliError } from '../program/cli-error.ts'

/**
 * Asks for a made-up name, which only a right to all topics covers. That does not reveal a rule that denies a topic.
 * @throws CliError TOPIC_AUTHORIZATION_FAILED
 */
export async function requireAllTopicsVisible(admin: Admin, call: CallOptions = {}): Promise<void> {
  try {
    await admin.describeTopics([`any-topic-${randomUUID()}`], call)
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error
    if (error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return
    if (error.code !== 'TOPIC_AUTHORIZATION_FAILED') throw error
    throw new CliError(
      error.code,
      'this user may not describe all topics, so the command would overlook some',
      "Log in as a super user, or allow Describe and DescribeConfigs on the topic '*'.",
    )
  }
}
