/** Checks that a queue exists, and pauses or resumes it. */
import { withAdmin } from '../connection/client-session.ts'
import { withConsumer } from '../connection/consumer-session.ts'
import type { ConnectionOptions } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'

interface QueueName {
  readonly group: string
  readonly topic: string
}

/** A command for a misspelled queue would report success, or list every record as waiting. @throws CliError */
export async function requireQueue(
  options: ConnectionOptions,
  { group, topic }: QueueName,
  output: Output,
): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [[described]] = await Promise.all([admin.describeGroups([group]), admin.describeTopics([topic])])
    if (described!.type !== 'share')
      throw new CliError(
        'GROUP_ID_NOT_FOUND',
        `group ${group} is not a share group`,
        '`millrace queue list` shows the queues.',
      )
    const offsets = await admin.listGroupOffsets(group, { type: 'share', includeNegative: true })
    if (offsets.every((each) => each.topic !== topic)) output.warn(`group ${group} has never read ${topic}`)
  })
}

export async function setPaused(
  options: ConnectionOptions,
  { group, topic, isPaused }: QueueName & { readonly isPaused: boolean },
  output: Output,
  signal: AbortSignal,
): Promise<void> {
  await requireQueue(options, { group, topic }, output)
  await withConsumer(options, (consumer) =>
    consumer.jobs(topic, { group })[isPaused ? 'pause' : 'resume']({ signal }),
  )
  output.printResult({ group, topic, isPaused }, () =>
    isPaused
      ? `paused ${topic} for group ${group}; its active jobs will finish`
      : `resumed ${topic} for group ${group}`,
  )
}
