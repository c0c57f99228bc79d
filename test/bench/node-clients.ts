/**
 * Node's Kafka clients and librdkafka against the same broker, one after the other, each in a process of its own.
 *
 *   node --conditions=source test/bench/node-clients.ts [--rounds 3] [--broker millrace|kafka] [--flush os] [--scale 1] [--baseline COMMIT] [--only REGEXP]
 *
 * 2 partitions, acks=1, no compression; broker and client share the machine's cores. `--baseline` runs our clients of
 * an older commit as well, and exits with 1 if today's clearly take more CPU. kafkajs and @platformatic/kafka get a
 * quarter of the records, and still take longer than the others need for all. What each client does: client-loads.ts,
 * load.c.
 *
 * `--save` stores the results, from which `pnpm docs:generate` makes the manual's table and chart.
 */
import { Admin } from '@millrace/client'
import { root } from '../rig/broker-process.ts'
import { compiledCheckout } from '../rig/installed-main.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { compiled, jsonOf, millrace, requireLinux, systemsNamed, touchFreeMemory } from '../rig/system.ts'
import { CLIENTS, PARTITIONS, type Load } from './client-loads.ts'
import { type ClientResult, runClient } from './client-process.ts'
import { NODE_CLIENTS } from './results/comparisons.ts'
import { requireStoredArguments, saveResults } from './results/stored-results.ts'
import { Samples, short } from './samples.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '3' },
    save: { type: 'boolean', default: false },
    broker: { type: 'string', default: 'millrace' },
    flush: { type: 'string', default: 'os' },
    scale: { type: 'string', default: '1' },
    baseline: { type: 'string' },
    only: { type: 'string', default: '' },
  },
})

const SIZES = [
  { bytes: 100, records: 4_000_000 },
  { bytes: 1024, records: 800_000 },
]

interface Contender {
  /** Begins with `produce` or `consume`. */
  readonly name: string
  run(load: Load): Promise<ClientResult>
}

function librdkafka(direction: 'produce' | 'consume'): Contender {
  const program = compiled('load')
  return {
    name: `${direction} librdkafka`,
    run: ({ bootstrap, topic, records, bytes }) =>
      jsonOf([program, direction, bootstrap, topic, ...[records, bytes, PARTITIONS].map(String)]),
  }
}

function nodeClient(client: string, commit?: string): Contender {
  const checkout = compiledCheckout(commit)
  const share = client.includes('millrace') ? 1 : 0.25
  return {
    name: commit === undefined ? client : `${client}@${commit}`,
    run: (load) => runClient(client, { ...load, checkout, records: load.records * share }),
  }
}

function contenders(): Contender[] {
  const ofNode = Object.keys(CLIENTS).flatMap((client) =>
    flags.baseline !== undefined && client.includes('millrace ')
      ? [nodeClient(client), nodeClient(client, flags.baseline)]
      : [nodeClient(client)],
  )
  const wanted = new RegExp(flags.only)
  return [librdkafka('produce'), librdkafka('consume'), ...ofNode].filter(({ name }) => wanted.test(name))
}

/** Brings the topic into the page cache: the first consumer behind the producers would read it from the disk. */
async function readThrough({ bootstrap, topic, records, bytes }: Load): Promise<void> {
  await jsonOf([compiled('light'), 'consume', bootstrap, topic, ...[records, bytes, PARTITIONS].map(String)])
}

/** Consumers read what librdkafka wrote; each producer writes a new topic, so that none finds more on the disk than another. */
async function measure(all: readonly Contender[], load: Load, samples: Samples): Promise<void> {
  await using admin = new Admin({ bootstrap: load.bootstrap })
  await admin.createTopics([{ name: load.topic, partitions: PARTITIONS }])
  await librdkafka('produce').run(load)
  for (let round = 0; round < Number(flags.rounds); round++) {
    for (const [index, contender] of all.entries()) {
      const isProducer = contender.name.startsWith('produce')
      const topic = isProducer ? `${load.topic}-${round}-${index}` : load.topic
      const configs = { 'file.delete.delay.ms': '0' }
      if (isProducer) await admin.createTopics([{ name: topic, partitions: PARTITIONS, configs }])
      await (isProducer ? touchFreeMemory(3 * load.records * load.bytes) : readThrough(load))
      const { records, seconds, clientCpuSeconds, majorCollections } = await contender.run({ ...load, topic })
      if (isProducer) await admin.deleteTopics([topic])
      samples.add(`${contender.name}, ${load.bytes} B`, {
        'records/s': records / seconds,
        'MB/s': (records * load.bytes) / 1e6 / seconds,
        'CPU s/GB': clientCpuSeconds / ((records * load.bytes) / 1e9),
        'major collections': majorCollections ?? 0,
      })
    }
  }
}

function printRatios(names: readonly string[], samples: Samples): void {
  console.log('\nrate, and CPU of the client')
  for (const { bytes } of SIZES) {
    for (const name of names.filter((candidate) => /millrace [^@]+$/.test(candidate))) {
      const ratio = (other: string, column: string): string =>
        short(samples.median(`${name}, ${bytes} B`, column) / samples.median(`${other}, ${bytes} B`, column))
      const ratios = [`${name.split(' ')[0]} librdkafka`, `${name}@${flags.baseline}`]
        .filter((other) => names.includes(other))
        .map(
          (other) =>
            `÷ ${other.split(/[ @]/).at(-1)} ${ratio(other, 'records/s')}×, ${ratio(other, 'CPU s/GB')}×`,
        )
      console.log(`  ${`${name}, ${bytes} B`.padEnd(36)}${ratios.join('   ')}`)
      samples.checkCost(`${name}, ${bytes} B`, `${name}@${flags.baseline}, ${bytes} B`, 'CPU s/GB')
    }
  }
}

async function main(): Promise<void> {
  requireLinux()
  if (flags.save) requireStoredArguments(NODE_CLIENTS)
  const samples = new Samples()
  const all = contenders()
  const system = flags.flush === 'commit' ? millrace('commit') : systemsNamed(flags.broker)[0]!
  const running = await system.start()
  try {
    for (const { bytes, records } of SIZES) {
      const load = { checkout: root, bootstrap: running.bootstrap, topic: `bench-${bytes}`, bytes }
      await measure(all, { ...load, records: records * Number(flags.scale) }, samples)
    }
  } finally {
    await running.stop()
  }
  samples.print(`Clients against ${system.name}, acks=1, ${PARTITIONS} partitions`)
  const names = all.map(({ name }) => name)
  printRatios(names, samples)
  if (flags.save) saveResults(NODE_CLIENTS, samples)
}

await main()
