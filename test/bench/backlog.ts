/**
 * Cached records that nobody has read or written recently. A broker may skip the checksums of recent records, so reading
 * one topic over and over would not measure their verification. A backlog has several topics, and reads them in rotation.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { syncDisks } from '../rig/system.ts'
import { type Broker, BROKER_PARTITIONS, type BrokerLoad, measureBroker } from './broker-load.ts'
import type { Figures } from './samples.ts'

/** Longer than a broker trusts the records that it has written or verified, which is 30 s at most. */
export const BACKLOG_AGE_MS = 32_000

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
      // This brings the topic into the page cache, if writing did not.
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
    cacheSegments(this.#broker.pid, this.#topics.at(-1)!.load.topic)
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

/** Reads a topic's open segments past the broker. Some virtual machines evict idle pages although memory is free. */
function cacheSegments(pid: number, topic: string): void {
  const segments = [`/proc/${pid}/fd`, '-lname', `*/${topic}-*.log`]
  spawnSync('find', [...segments, '-exec', 'cat', '{}', '+'], { stdio: 'ignore' })
}

/** The bytes that a process has read, and that were not in the page cache. */
function diskBytesOf(pid: number): number {
  return Number(/^read_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1])
}
