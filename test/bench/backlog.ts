/**
 * Cached records that nobody has read or written recently. A broker may skip the checksums of recent records, so reading
 * one topic over and over would not measure their verification. A backlog has several topics, and reads them in rotation.
 */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { syncDisks } from '../rig/system.ts'
import { type Broker, BROKER_PARTITIONS, type BrokerLoad, measureBroker } from './broker-load.ts'
import type { Figures } from './samples.ts'

/** Longer than a broker trusts the records that it has written or verified, which is two seconds. */
export const BACKLOG_AGE_MS = 3000

interface Topic {
  readonly load: BrokerLoad
  usedAtMs: number
}

export class Backlog {
  readonly #broker: Broker
  /** The least recently used topic comes first. */
  readonly #topics: Topic[] = []

  private constructor(broker: Broker) {
    this.#broker = broker
  }

  /** @param each the records of one topic */
  static async write(
    broker: Broker & { createTopic(name: string, partitions: number): Promise<unknown> },
    topics: number,
    each: Omit<BrokerLoad, 'topic'>,
  ): Promise<Backlog> {
    const backlog = new Backlog(broker)
    for (let index = 0; index < topics; index++) {
      const load = { ...each, topic: `backlog-${index}` }
      await broker.createTopic(load.topic, BROKER_PARTITIONS)
      await measureBroker(broker, 'produce', load)
      backlog.#topics.push({ load, usedAtMs: 0 })
      // This starts the topic's age, and warms up the broker.
      await backlog.readAgain()
    }
    await syncDisks()
    return backlog
  }

  /** How long `readFirst` would wait now. */
  get waitMs(): number {
    return Math.max(0, this.#topics[0]!.usedAtMs + BACKLOG_AGE_MS - performance.now())
  }

  /** Reads the least recently used topic, as soon as it is old enough. */
  async readFirst(): Promise<Figures> {
    await delay(this.waitMs)
    this.#topics.push(this.#topics.shift()!)
    cacheFiles(this.#broker.data, this.#topics.at(-1)!.load.topic)
    return await this.readAgain()
  }

  /** Reads the most recently used topic. */
  async readAgain(): Promise<Figures> {
    const topic = this.#topics.at(-1)!
    const before = diskBytesOf(this.#broker.pid)
    const figures = await measureBroker(this.#broker, 'consume', topic.load)
    topic.usedAtMs = performance.now()
    const fromDisk = (diskBytesOf(this.#broker.pid) - before) / (topic.load.records * topic.load.bytes)
    return { ...figures, '% from disk': 100 * fromDisk }
  }
}

/** Reads a topic's segments without the broker, because some machines evict pages that have been idle for half a minute. */
function cacheFiles(data: string, topic: string): void {
  const segments = globSync(`**/${topic}-*/*.log`, { cwd: data })
  if (segments.length === 0) throw new Error(`${data} has no segments of ${topic}`)
  execFileSync('cat', segments, { cwd: data, stdio: ['ignore', 'ignore', 'inherit'] })
}

/** The bytes that a process has read, and that were not in the page cache. */
function diskBytesOf(pid: number): number {
  return Number(/^read_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1])
}
