/** `aggregate` and `join` beside Kafka Streams, over the real flights. `FlightWindows.java` has the same five jobs. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, onTestFinished } from 'vitest'
import { startKafka, startMillrace } from '../integration/flight-windows/brokers.ts'
import { runJobsWithCrashes } from '../integration/flight-windows/crashes.ts'
import { assertSameLines, FlightTopics } from '../integration/flight-windows/flight-topics.ts'
import { JOBS } from '../integration/flight-windows/jobs.ts'
import { JavaProgram, kafkaClassPath } from './java-program.ts'

const classPath = kafkaClassPath(['kafka-streams'])

/**
 * With records out of order, Kafka Streams's left join writes a few departures without a partner, and also with one.
 * Millrace must write only the pair.
 */
function withoutEarlyNulls(lines: readonly string[]): string[] {
  const early = new Set(
    lines.filter((line) => /arrival \d+$/.test(line)).map((line) => line.replace(/\d+$/, 'null')),
  )
  return lines.filter((line) => !early.has(line))
}

it.for([
  ['Millrace', startMillrace],
  ['Apache Kafka', startKafka],
] as const)(
  'on %s, windows and joins write what Kafka Streams writes, although workers and brokers were killed',
  async ([, start], { skip }) => {
    if (classPath === null) return skip('Java or Maven is not installed')
    const folder = mkdtempSync(join(tmpdir(), 'millrace-streams-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    await using brokers = await start()
    await using topics = new FlightTopics(brokers.bootstrap)
    // With so little memory, the state moves to the disk.
    await runJobsWithCrashes(brokers, topics, {
      restarts: JOBS,
      brokerKills: ['hopping', 'left'],
      stateBytesMax: 65_536,
    })

    await topics.create(JOBS.map((job) => `streams-${job}`))
    const source = join(import.meta.dirname, 'FlightWindows.java')
    const quiet = '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'
    const streams = new JavaProgram(classPath, folder, [
      quiet,
      source,
      brokers.bootstrap,
      join(folder, 'state'),
    ])
    const ours = await Promise.all(JOBS.map((job) => topics.results(job)))
    const compare = async (): Promise<void> => {
      for (const [index, job] of JOBS.entries())
        assertSameLines(
          `${job} in Kafka Streams`,
          withoutEarlyNulls(await topics.results(`streams-${job}`)),
          ours[index]!,
        )
    }
    await streams.until(compare)
    await streams.stop()
    await compare()
  },
)
