/** The part `count` of state.ts: each system counts the same records in tumbling windows, one system after another. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { Samples, short } from '../samples.ts'
import { Application, committedOffsets, totalOf } from './application.ts'
import { installCounter, type System } from './counters.ts'

const INPUT = 'events'
const WINDOW_MS = 60_000
const VALUE_BYTES = 32

interface CountPlan {
  readonly bootstrap: string
  readonly partitions: number
  readonly commitIntervalMs: number
  readonly systems: readonly System[]
  readonly records: number
  /** The longest run of one system, from its first commit. */
  readonly seconds: number
  readonly keys: number
  readonly rounds: number
  readonly javaHeapMb: number
}

/** The input. Record `index` is in partition `index % partitions`, and its time is `index` ms after the first window's start. */
class Events {
  readonly #plan: CountPlan
  readonly #startMs: number
  /** The records in each window and key, at `window * keys + key`. */
  readonly #counts: Uint32Array

  constructor(plan: CountPlan) {
    const windows = Math.ceil(plan.records / WINDOW_MS)
    assert(plan.keys >= plan.partitions, 'each partition needs a key')
    this.#plan = plan
    this.#startMs = (Math.floor(Date.now() / WINDOW_MS) - windows) * WINDOW_MS
    this.#counts = new Uint32Array(windows * plan.keys)
  }

  *records() {
    const { records, keys, partitions } = this.#plan
    const value = Buffer.alloc(VALUE_BYTES, 'x')
    let random = 1
    for (let index = 0; index < records; index++) {
      random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0
      const partition = index % partitions
      const key =
        partition + partitions * Math.floor((random / 2 ** 32) * Math.ceil((keys - partition) / partitions))
      this.#counts[Math.floor(index / WINDOW_MS) * keys + key]! += 1
      yield { key: `key-${key}`, value, partition, timestamp: this.#startMs + index }
    }
  }

  /** Each result must be right and unique, and each window that the committed records have closed must be there. */
  async check(output: string, committed: ReadonlyMap<number, number>): Promise<number> {
    const { bootstrap, keys, partitions } = this.#plan
    const missing = this.#counts.slice()
    const results = topic(output, {
      key: string(),
      value: json<{ start: number; end: number; value: number }>(),
    })
    await using consumer = new Consumer({ bootstrap })
    let checked = 0
    for await (const { key, value } of consumer.read(results, { from: 'earliest', until: 'end' })) {
      const cell = ((value.start - this.#startMs) / WINDOW_MS) * keys + Number(key.slice('key-'.length))
      if (value.value !== missing[cell] || value.end !== value.start + WINDOW_MS)
        assert.fail(`${output} has a wrong or repeated result for ${key}: ${JSON.stringify(value)}`)
      missing[cell] = 0
      checked += 1
    }
    for (const [cell, count] of missing.entries()) {
      const [window, key] = [Math.floor(cell / keys), cell % keys]
      const newestIndex = ((committed.get(key % partitions) ?? 0) - 1) * partitions
      // One window of slack, because a system may write a result in a later transaction than the record that closed it.
      if (count > 0 && (window + 2) * WINDOW_MS <= newestIndex)
        assert.fail(`${output} lacks window ${window} of key-${key}`)
    }
    assert(checked > 0, `${output} is empty: raise --records or --seconds`)
    return checked
  }
}

/** Runs the application. Rate and CPU are those of the second half of the records that it commits. */
async function measure(command: readonly string[], group: string, admin: Admin, plan: CountPlan) {
  await using application = new Application(command)
  const commits: { records: number; seconds: number; cpuSeconds: number }[] = []
  let committed = new Map<number, number>()
  await application.until(async () => {
    committed = await committedOffsets(admin, group, INPUT)
    const [records, seconds] = [totalOf(committed), application.sinceStartMs / 1000]
    const { userSeconds, systemSeconds } = application.usage
    if (records > (commits.at(-1)?.records ?? 0))
      commits.push({ records, seconds, cpuSeconds: userSeconds + systemSeconds })
    return records === plan.records || seconds - (commits[0]?.seconds ?? seconds) >= plan.seconds
  })
  const last = commits.at(-1)!
  const middle = commits.findLast(({ records }) => records <= last.records / 2)
  assert(middle !== undefined, `${group} has made too few commits: raise --records or --seconds`)
  const records = last.records - middle.records
  const figures = {
    'records/s': records / (last.seconds - middle.seconds),
    'CPU µs/record': (1e6 * (last.cpuSeconds - middle.cpuSeconds)) / records,
    'peak RSS MB': application.usage.peakMb,
    'warm-up s': middle.seconds,
    'measured s': last.seconds - middle.seconds,
  }
  return { figures, committed }
}

function printRatios(samples: Samples): void {
  const pairs = [
    ['millrace', 'kafka-streams', 'records/s'],
    ['millrace', 'quix-streams', 'records/s'],
    ['millrace', 'kafka-streams', 'peak RSS MB'],
    ['millrace-small', 'kafka-streams-small', 'records/s'],
    ['millrace-small', 'kafka-streams-small', 'peak RSS MB'],
  ] as const
  for (const [ours, other, column] of pairs) {
    const ratio = samples.median(ours, column) / samples.median(other, column)
    if (!Number.isNaN(ratio)) console.log(`  ${column}, ${ours} ÷ ${other}: ${short(ratio)}×`)
  }
}

export async function measureWindowedCounts(plan: CountPlan): Promise<void> {
  const { bootstrap, partitions, commitIntervalMs } = plan
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-bench-'))
  const counters = plan.systems.map((system) => ({
    system,
    ...installCounter(system, folder.path, plan.javaHeapMb),
  }))
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  const events = new Events(plan)
  await admin.createTopics([{ name: INPUT, partitions }])
  await producer.sendMany(INPUT, events.records())

  const samples = new Samples()
  for (let round = 1; round <= plan.rounds; round++) {
    for (const { system, command } of counters) {
      const group = `${system}-${round}`
      const output = `${group}-counts`
      await admin.createTopics([{ name: output, partitions }])
      const args = [bootstrap, group, INPUT, output, join(folder.path, group), commitIntervalMs, WINDOW_MS]
      const { figures, committed } = await measure([...command, ...args.map(String)], group, admin, plan)
      samples.add(system, { ...figures, 'right results': await events.check(output, committed) })
    }
  }
  samples.print(
    [
      `Windowed count: ${plan.records} records of ${VALUE_BYTES} B over ${plan.keys} keys in random order, ${WINDOW_MS} records in each window, final results`,
      `Each system runs to the end, or for ${plan.seconds} s. Rate and CPU are of the second half of its records, and without the broker. Rounds: ${plan.rounds}`,
      ...counters.map(({ system, conditions }) => `${system}: ${conditions}`),
    ].join('\n'),
  )
  printRatios(samples)
}
