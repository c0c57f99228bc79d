import { formatCount } from '@millrace/base'
import type { Consumer } from '@millrace/consumer-client'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { withConsumer } from '../connection/consumer-session.ts'
import { addConnectionOptions, type ConnectionOptions, integerParser } from '../options/options.ts'
import { Measurement, type PerfResult, printPerfResult } from '../perf/perf-report.ts'
import { ProgressBar } from '../terminal/progress-bar.ts'
import { formatRate } from '../terminal/units.ts'

interface Options extends ConnectionOptions {
  readonly records?: number
  readonly brokerPid?: number
}

export default defineCommand<Options>({
  examples: [
    'millrace perf consume bench',
    'millrace perf consume bench --records 2000000 --broker-pid 4711',
  ],

  interruptible: true,

  configure(command) {
    command
      .argument('<topic>', 'topic to read from its beginning')
      .option('--records <count>', 'stop after this many (default: all that are there)', integerParser(1))
      .option('--broker-pid <pid>', 'report CPU seconds of this process too (Linux only)', integerParser(1))
    addConnectionOptions(command)
  },

  async run({ args: [topic = ''], options, output, signal }) {
    using progress = new ProgressBar('consuming', output.format === 'text')
    const result = await withConsumer(options, (consumer) =>
      runBenchmark(consumer, topic, options, progress, signal),
    )
    progress.clear()
    if (result.records === 0)
      throw new CliError('EMPTY', `topic ${topic} has no records`, 'Write some with `millrace perf produce`.')
    printPerfResult(output, 'consume', { topic }, result)
  },
})

async function runBenchmark(
  consumer: Consumer,
  topic: string,
  { records: wanted = Infinity, brokerPid }: Options,
  progress: ProgressBar,
  signal: AbortSignal,
): Promise<PerfResult> {
  const measurement = new Measurement(brokerPid)
  const reader = consumer.read(topic, { from: 'earliest', until: 'end', signal })
  let records = 0
  let bytes = 0
  for await (const batch of reader.batches()) {
    // Decode every value, as an application would. Only counting them would be unrealistically fast.
    for (const { value } of batch) {
      bytes += value?.length ?? 0
      if (++records === wanted) break
    }
    if (records === wanted) break
    const total = Math.min(wanted, records + (reader.lag() ?? 0))
    progress.update(records / total, () => {
      const seconds = measurement.elapsedMs / 1000
      return `${formatCount(records / seconds)} records/s, ${formatRate(bytes / seconds)}`
    })
  }
  return measurement.finish(records, bytes, null)
}
