/**
 * Writes to a compacted topic, and commits offsets of groups. Each key and group is overwritten for a while and then
 * left alone, so that old segments keep records that matter. The checker judges the commits. It does not know
 * compaction, so this class judges the keys.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { HistoryRecorder } from '@millrace/checker'
import { type Admin, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import type { Writer } from '../writer.ts'

export const COMPACTED_TOPIC = 'compacted'
const PARTITION = `${COMPACTED_TOPIC}-0`
const VALUES_PER_KEY = 3
const COMMITS_PER_GROUP = 10
const PAUSE_MS = 60

export class KeyedWriter implements Writer {
  readonly #bootstrap: string
  readonly #admin: Admin
  readonly #recorder: HistoryRecorder
  /** The last acknowledged value of each key. */
  readonly #values = new Map<string, number>()
  readonly #groups = new Set<string>()
  #isRunning = true

  constructor(bootstrap: string, admin: Admin, recorder: HistoryRecorder) {
    this.#bootstrap = bootstrap
    this.#admin = admin
    this.#recorder = recorder
  }

  async run(): Promise<void> {
    await using producer = new Producer({ bootstrap: this.#bootstrap, lingerMs: 0 })
    let next = 0
    while (this.#isRunning) {
      const value = next++
      const key = keyOf(value)
      const sent = producer.send(COMPACTED_TOPIC, { key, value: String(value) })
      if ((await outcomeOf(sent)) === 'ok') this.#values.set(key, value)
      await this.#commit(`keyed-${Math.floor(value / COMMITS_PER_GROUP)}`, value)
      await delay(PAUSE_MS)
    }
  }

  stop(): void {
    this.#isRunning = false
  }

  /** Records the groups' offsets in the history. @returns the keys that have lost their last value */
  async readAll(): Promise<string[]> {
    for (const group of this.#groups) {
      const line = { proc: 'keyed', f: 'committed' } as const
      this.#recorder.record({ ...line, type: 'invoke', mops: [['g', group, PARTITION, null]] })
      const [found] = await this.#admin.listGroupOffsets(group)
      this.#recorder.record({ ...line, type: 'ok', mops: [['g', group, PARTITION, found?.offset ?? null]] })
    }
    await using consumer = new Consumer({ bootstrap: this.#bootstrap })
    const read = new Map<string, number>()
    const signal = AbortSignal.timeout(WAIT_MS)
    for await (const { key, value } of consumer.read(COMPACTED_TOPIC, {
      from: 'earliest',
      until: 'end',
      signal,
    }))
      read.set(String(key), Number(String(value)))
    if (this.#values.size === 0) return [`${COMPACTED_TOPIC} took no write`]
    return [...this.#values]
      .filter(([key, value]) => keyOf(read.get(key) ?? -1) !== key || read.get(key)! < value)
      .map(
        ([key, value]) => `${COMPACTED_TOPIC}: ${key} has ${read.get(key) ?? 'no value'} instead of ${value}`,
      )
  }

  async #commit(group: string, offset: number): Promise<void> {
    const line = { proc: 'keyed', f: 'commit', mops: [['c', group, PARTITION, offset]] } as const
    this.#recorder.record({ ...line, type: 'invoke' })
    const type = await outcomeOf(
      this.#admin.alterGroupOffsets(group, [{ topic: COMPACTED_TOPIC, partition: 0, offset }]),
    )
    this.#recorder.record({ ...line, type })
    if (type === 'ok') this.#groups.add(group)
  }
}

function keyOf(value: number): string {
  return `key-${Math.floor(value / VALUES_PER_KEY)}`
}

async function outcomeOf(request: Promise<unknown>): Promise<'ok' | 'info'> {
  try {
    await request
    return 'ok'
  } catch (error) {
    // A request that failed during a fault may still have been applied.
    if (error instanceof MillraceError) return 'info'
    throw error
  }
}
