import type { Assignment } from '@millrace/consumer-client'
import { withAdmin } from '../connection/client-session.ts'
import { defineCommand } from '../program/command.ts'
import { withConsumer } from '../connection/consumer-session.ts'
import { addConnectionOptions, integerParser } from '../options/options.ts'
import { LatencyRun, TIMESTAMP_BYTES } from '../perf/latency-run.ts'
import { addPerfOptions, ensureTopic, type PerfOptions } from '../perf/perf-options.ts'
import { Measurement, printPerfResult } from '../perf/perf-report.ts'
import {
  addProducerOptions,
  type ProducerCommandOptions,
  withProducer,
} from '../connection/producer-session.ts'
import { ProgressBar } from '../terminal/progress-bar.ts'
import { formatMs } from '../terminal/units.ts'

interface Options extends ProducerCommandOptions, PerfOptions {
  readonly rate: number
  readonly duration: number
  readonly size: number
}

const WARM_UP_S = 1

export default defineCommand<Options>({
  examples: [
    'millrace perf latency bench --rate 1000 --duration 10',
    'millrace perf latency bench --rate 10000 --linger-ms 0 --create-partitions 2',
  ],

  interruptible: true,

  configure(command) {
    command
      .argument('<topic>', 'topic to write to and read from')
      .option('--rate <records/s>', 'records per second', integerParser(1, 10_000_000), 1000)
      .option(
        '--duration <seconds>',
        'how long to measure, after one second of warming up',
        integerParser(1, 86_400),
        10,
      )
      .option('--size <bytes>', 'size of a value', integerParser(TIMESTAMP_BYTES, 100_000_000), 100)
    addProducerOptions(command)
    addPerfOptions(command)
    addConnectionOptions(command)
  },

  async run({ args: [topic = ''], options, output, signal }) {
    const { acks, compression, lingerMs, rate, size, duration } = options
    await ensureTopic(topic, options)
    const ends = await fetchEndOffsets(topic, options)
    using progress = new ProgressBar('measuring', output.format === 'text')
    const records = rate * (duration + WARM_UP_S)
    const run = new LatencyRun({
      topic,
      recordsPerSecond: rate,
      valueBytes: size,
      records,
      warmUpRecords: rate * WARM_UP_S,
      signal,
      onProgress: (fraction) =>
        progress.update(fraction, () => `p99 ${formatMs(run.endToEnd.summary().p99Ms)}`),
    })
    const measurement = new Measurement(options.brokerPid)
    await withProducer(options, options.size, (producer) =>
      withConsumer(options, (consumer) => run.run(producer, consumer, ends)),
    )
    progress.clear()
    const endToEnd = run.endToEnd.summary()
    const setting = { topic, size, rate, acks, compression, 'linger-ms': lingerMs }
    printPerfResult(output, 'latency', setting, measurement.finish(records, records * size, endToEnd))
    const { p50Ms, p99Ms, p999Ms } = run.acknowledged.summary()
    output.info(
      `acknowledged after p50 ${formatMs(p50Ms)}, p99 ${formatMs(p99Ms)}, p99.9 ${formatMs(p999Ms)}`,
    )
  },
})

/** Called before anything is produced, so that the consumer's start offsets precede every benchmark record. */
async function fetchEndOffsets(topic: string, options: Options): Promise<Assignment[]> {
  return await withAdmin(options, async (admin) => {
    const [description] = await admin.describeTopics([topic])
    const queries = description!.partitions.map(({ partition }) => ({
      topic,
      partition,
      at: 'latest' as const,
    }))
    const found = await admin.listOffsets(queries)
    return found.map(({ partition, offset }) => ({ topic, partition, from: { offset } }))
  })
}
