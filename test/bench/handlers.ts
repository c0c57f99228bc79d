/**
 * `consumer.run` on one partition, beside the plain loop, kafkajs and BullMQ, each in a process of its own.
 *
 *   node --conditions=source test/bench/handlers.ts [--rounds 3] [--only REGEXP]
 *
 * One Millrace broker without flushes; 10 million records of 100 B over 1,000 keys. BullMQ needs `redis-server`, which
 * runs without persistence. What each contender does: handler-loads.ts.
 */
import { scriptArguments } from '../rig/script-arguments.ts'
import { jsonOf, millrace, requireLinux } from '../rig/system.ts'
import { CONCURRENCY, HANDLER_MS, LOADS } from './handler-loads.ts'
import { startRedis } from './redis.ts'
import { Samples, short } from './samples.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '3' },
    only: { type: 'string', default: '' },
    /** A load as JSON: does one run and prints its result; how this program calls itself. */
    run: { type: 'string' },
  },
})

const RECORDS = 10_000_001
const TOPICS = {
  orders: { keys: 1000, compression: 'none' },
  zstd: { keys: 1000, compression: 'zstd' },
  'one-key': { keys: 1, compression: 'none' },
}

async function fill(broker, topic) {
  const { keys, compression } = TOPICS[topic]
  const value = Buffer.alloc(100, 'x')
  function* records() {
    for (let index = 0; index < RECORDS; index++) yield { key: `key-${index % keys}`, value }
  }
  await broker.createTopic(topic, 1)
  const { Producer } = await import('@millrace/producer-client')
  await using producer = new Producer({ bootstrap: broker.bootstrap, acks: 1, compression })
  await producer.sendMany(topic, records())
}

function printRatio(what: string, ratio: number): void {
  if (!Number.isNaN(ratio)) console.log(`  ${what}: ${short(ratio)}`)
}

function printRatios(samples: Samples): void {
  const rate = (name) => samples.median(name, 'messages/s')
  const ideal = (CONCURRENCY * 1000) / HANDLER_MS
  const slow = rate('10 ms, run by key')
  console.log()
  printRatio(`10 ms, run ÷ the ideal ${ideal}/s`, slow / ideal)
  for (const other of ['timers alone', 'kafkajs'])
    printRatio(`10 ms, run ÷ ${other}`, slow / rate(`10 ms, ${other}`))
  for (const name of ['empty, run', 'empty, run by key']) {
    printRatio(`${name} ÷ the plain loop`, rate(name) / rate('empty, plain loop'))
    printRatio(`${name} ÷ BullMQ`, rate(name) / rate('empty, BullMQ'))
  }
}

async function main() {
  requireLinux()
  const names = Object.keys(LOADS).filter((name) => new RegExp(flags.only).test(name))
  const topicOf = (name) => LOADS[name].topic ?? 'orders'
  const samples = new Samples()
  const redis = names.includes('empty, BullMQ') ? await startRedis() : null
  let broker = null
  try {
    broker = await millrace('os').start()
    for (const topic of new Set(names.map(topicOf))) await fill(broker, topic)
    for (let round = 0; round < Number(flags.rounds); round++) {
      for (const name of names) {
        const load = { name, bootstrap: broker.bootstrap, topic: topicOf(name), redisPort: redis?.port }
        samples.add(
          name,
          await jsonOf([process.execPath, import.meta.filename, '--run', JSON.stringify(load)]),
        )
      }
    }
  } finally {
    redis?.stop()
    await broker?.stop()
  }
  samples.print(
    `Handlers on one partition, 100 B, RF 1, no flush, concurrency ${CONCURRENCY} ("empty, run": the defaults)`,
  )
  printRatios(samples)
}

if (flags.run === undefined) await main()
else {
  const load = JSON.parse(flags.run)
  console.log(JSON.stringify(await LOADS[load.name].work({ ...load, count: LOADS[load.name].count })))
  // Closing a client is not what is measured.
  process.exit(0)
}
