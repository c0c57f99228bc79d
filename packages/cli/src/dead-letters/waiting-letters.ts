/** The dead letters that `group describe` mentions. They are an extra, so a failure to count them fails no command. */
import { ConfigError, MillraceError } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'

export interface WaitingLetters {
  readonly topic: string
  /** Null if they could not be counted. */
  readonly waiting: number | null
  /** Why they could not be counted. */
  readonly problem: string | null
}

const TIMEOUT_MS_MAX = 3000

/** @returns null if the group has no topic `dlq.<group>` that this client may see */
export async function waitingLetters(
  consumer: Consumer,
  group: string,
  timeoutMs: number,
): Promise<WaitingLetters | null> {
  let topic = ''
  try {
    const letters = consumer.deadLetters({ group })
    topic = letters.topic
    const count = await letters.count({ timeoutMs: Math.min(timeoutMs, TIMEOUT_MS_MAX) })
    return count && { topic, waiting: count.waiting, problem: null }
  } catch (error) {
    if (!(error instanceof MillraceError)) throw error
    // No topic can have such a name, or the broker won't say whether it exists.
    if (error instanceof ConfigError || error.code === 'TOPIC_AUTHORIZATION_FAILED') return null
    return { topic, waiting: null, problem: error.message }
  }
}
