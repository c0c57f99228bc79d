/**
 * The memory and the lateness of one worker that holds many scheduled messages, on one Millrace broker.
 *
 *   node --conditions=source test/bench/schedules.ts [--messages 1000000] [--rate 1000] [--seconds 30] [--bytes 100]
 *
 * The worker first reads `--messages` calls with scattered ids. Then `--rate` of them are due each second, while as many new ones
 * are scheduled. Lateness runs from the due time until the worker's handler has the message. Last, a worker without a disk restores.
 * Exits with 1 if a message is early, missing or sent twice.
 */
import { mkdtempDisposableSync } from 'node:fs'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { BrokerProcess } from '../rig/broker-process.ts'
import { compiledCheckout } from '../rig/installed-main.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { requireLinux } from '../rig/system.ts'
import { Application } from './state/application.ts'
import { check } from './verdict.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    messages: { type: 'string', default: '1000000' },
    rate: { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '30' },
    bytes: { type: 'string', default: '100' },
  },
})
const [messages, rate, seconds, bytes] = (['messages', 'rate', 'seconds', 'bytes'] as const).map((flag) =>
  /^[1-9]\d*$/.test(flags[flag])
    ? Number(flags[flag])
    : refuseArguments(import.meta.filename, `--${flag} takes a whole number from 1 on, not '${flags[flag]}'`),
) as [number, number, number, number]
const dueCount = rate * seconds
if (dueCount > messages)
  refuseArguments(import.meta.filename, '--messages must be at least --rate times --seconds')

const NAME = 'reminders'
const DAY_MS = 86_400_000
const CALLS_AT_ONCE = 5000
const LAST_COUNT = 40
const TICKS_PER_SECOND = 10

requireLinux()
compiledCheckout()
console.log(
  `One Millrace broker, flush policy os, RF 1, acks=all, no compression, values of ${bytes} bytes; ` +
    `${cpus().length} cores shared by all processes; Node ${process.versions.node}`,
)
await using broker = await BrokerProcess.start({ flush: 'os', config: QUICK_COORDINATORS })
const { bootstrap } = broker
await using admin = new Admin({ bootstrap })
await using producer = new Producer({ bootstrap })
await using consumer = new Consumer({ bootstrap })
using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-schedules-'))
await admin.createTopics([{ name: NAME, partitions: 4 }])

const value = 'x'.repeat(bytes)
/** Multiplying by an odd number scatters the ids without collisions. */
const idOf = (index: number): string => `reminder-${(Math.imul(index, 0x9e3779b1) >>> 0).toString(16)}`
const laterMs = (): number => Date.now() + DAY_MS * (1 + Math.random())

async function schedule(from: number, count: number, atMs: (index: number) => number): Promise<void> {
  for (let start = from; start < from + count; start += CALLS_AT_ONCE) {
    const indexes = Array.from(
      { length: Math.min(CALLS_AT_ONCE, from + count - start) },
      (_, at) => start + at,
    )
    await Promise.all(
      indexes.map((index) =>
        producer.schedule(NAME, { key: idOf(index), value }, { id: idOf(index), at: atMs(index) }),
      ),
    )
  }
}

function startWorker(disk: string, count: number): Application {
  const settings = { bootstrap, name: NAME, count, stateDirectory: join(directory.path, disk) }
  const program = join(import.meta.dirname, 'state/schedule-worker.mjs')
  return new Application([process.execPath, program, JSON.stringify(settings)])
}

const hasReadAll = async (): Promise<boolean> => {
  await delay(1000)
  return (await consumer.scheduled(NAME).status()).unread === 0
}
const perSecond = (count: number, ms: number): string => `${Math.round((count / ms) * 1000)} a second`

const startedMs = performance.now()
await schedule(0, messages, laterMs)
console.log(`scheduled ${messages} messages, ${perSecond(messages, performance.now() - startedMs)}`)
await using worker = startWorker('first', dueCount)
await worker.until(hasReadAll)
const readMs = worker.sinceStartMs
console.log(
  `the worker read them, ${perSecond(messages, readMs)}, with a peak of ${Math.round(worker.usage.peakMb)} MB`,
)

// Leave the worker three times as long as it should need to read these replacements.
const firstDueMs = Date.now() + 3000 + (3 * readMs * dueCount) / messages
await schedule(0, dueCount, (index) => firstDueMs + (1000 * index) / rate)
const perTick = Math.ceil(rate / TICKS_PER_SECOND)
for (let tick = 0; tick < seconds * TICKS_PER_SECOND; tick++) {
  await delay(Math.max(0, firstDueMs + (1000 * tick) / TICKS_PER_SECOND - Date.now()))
  await schedule(messages + tick * perTick, perTick, laterMs)
}
const { minMs, p50Ms, p99Ms, maxMs } = await worker.report('handled')
console.log(
  `lateness at ${rate} a second: p50 ${p50Ms} ms, p99 ${p99Ms} ms, max ${maxMs} ms; peak ${Math.round(worker.usage.peakMb)} MB`,
)
check(minMs! >= 0, `a message was ${-minMs!} ms early`)
await worker.until(hasReadAll)
await worker.stop()

const statusMs = performance.now()
const { count } = await consumer.scheduled(NAME).status()
console.log(`status of ${count} messages: ${Math.round(performance.now() - statusMs)} ms`)
check(count === messages - dueCount + perTick * seconds * TICKS_PER_SECOND, 'the count is wrong')

// Each partition sends its share of these messages once it is restored.
await schedule(0, LAST_COUNT, () => Date.now())
await using successor = startWorker('second', LAST_COUNT)
await successor.report('handled')
console.log(
  `a worker without the disk restored in ${(successor.sinceStartMs / 1000).toFixed(1)} s, with a peak of ${Math.round(successor.usage.peakMb)} MB`,
)
await successor.stop()

const keys: string[] = []
for await (const { key } of consumer.read(NAME, { from: 'earliest', until: 'end' })) keys.push(String(key))
const expected = [dueCount, LAST_COUNT].flatMap((length) => Array.from({ length }, (_, index) => idOf(index)))
check(keys.sort().join() === expected.sort().join(), 'a message is missing, or was sent twice')
