/** The options and topic setup that the `perf` commands share. */
import type { Command } from 'commander'
import { CliError } from '../program/cli-error.ts'
import { withAdmin } from '../connection/client-session.ts'
import { type ConnectionOptions, integerParser } from '../options/options.ts'

export interface PerfOptions extends ConnectionOptions {
  readonly brokerPid?: number
  readonly createPartitions?: number
  readonly replicationFactor?: number
}

export function addPerfOptions(command: Command): Command {
  return command
    .option(
      '--create-partitions <count>',
      'create the topic with this many partitions if it is missing',
      integerParser(1, 100_000),
    )
    .option(
      '--replication-factor <n>',
      "replicas of each partition that --create-partitions creates (default: the cluster's default.replication.factor)",
      integerParser(1, 32_767),
    )
    .option('--broker-pid <pid>', 'report CPU seconds of this process too (Linux only)', integerParser(1))
}

/** @throws CliError if the topic does not exist and --create-partitions was not given */
export async function ensureTopic(name: string, options: PerfOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const topics = await admin.listTopics()
    if (topics.some((topic) => topic.name === name)) return
    if (options.createPartitions === undefined) {
      throw new CliError(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `topic ${name} does not exist`,
        'Add --create-partitions 2 to create it.',
      )
    }
    const { createPartitions: partitions, replicationFactor } = options
    await admin.createTopics([{ name, partitions, replicationFactor }])
  })
}
