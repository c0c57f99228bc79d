/** Runs one program with one library against one broker. */
import { setTimeout as delay } from 'node:timers/promises'
import { inspect } from 'node:util'
import type { Admin } from '@millrace/client'
import { PATIENCE } from './brokers.ts'
import { plain } from './observation.ts'
import type { Broker, Programs, Run } from './program.ts'
import type { Client, Surface } from './surface.ts'

/** Longer than `until` waits, because its error says more. */
const PROGRAM_TIMEOUT_MS = PATIENCE.timeout + 60_000

export interface Setting {
  /** For error messages, such as `kafkajs on millrace`. */
  readonly title: string
  readonly surface: Surface
  readonly broker: Broker
  /** Connected to the broker. */
  readonly admin: Admin
}

let runs = 0

/** @returns the observations by label */
export async function runProgram(program: Programs[string], setting: Setting): Promise<object> {
  const clients: Client[] = []
  const seen = new Map<string, unknown>()
  const limit = new AbortController()
  const timeout = delay(PROGRAM_TIMEOUT_MS, null, { signal: limit.signal }).then(() => {
    throw new Error('the program does not end')
  })
  const run = async (): Promise<void> => {
    try {
      await program(newRun(setting, clients, seen))
    } finally {
      await Promise.all(clients.map((client) => client.disconnect()))
    }
  }
  try {
    await Promise.race([run(), timeout])
  } catch (cause) {
    // Adds which of the runs failed, and how far it came.
    const last = [...seen.keys()].at(-1) ?? 'its start'
    throw new Error(`${setting.title}, after ${last}: ${inspect(cause)}`, { cause })
  } finally {
    limit.abort()
  }
  if (seen.size === 0) throw new Error('the program observes nothing: call see or attempt')
  return Object.fromEntries(seen)
}

function newRun({ surface, broker, admin }: Setting, clients: Client[], seen: Map<string, unknown>): Run {
  const lib = surface.library(clients)
  // All prefixes are equally long, so sizes in bytes are comparable.
  const prefix = `run${String(++runs).padStart(4, '0')}-`
  const ports = Object.values(broker.address).map((address) => Number(address.split(':')[1]))
  const see: Run['see'] = (label, value) => {
    if (seen.has(label)) throw new Error(`the label "${label}" occurs twice`)
    seen.set(label, plain(value, { prefix, ports }))
  }
  return {
    lib,
    broker,
    see,
    until,
    name: (name) => prefix + name,
    attempt: async (label, action) => see(label, await outcomeOf(action)),
    kafka: (config) =>
      new lib.Kafka({
        brokers: [broker.address.PLAINTEXT],
        logLevel: lib.logLevel.NOTHING,
        connectionTimeout: 30_000,
        authenticationTimeout: 30_000,
        ...config,
      }),
    topic: async (shortName, partitions = 1, configs = {}) => {
      const name = prefix + shortName
      await admin.createTopics([{ name, partitions, configs }])
      // Kafka names a leader a moment before that leader has its log. This call retries until then.
      await admin.listOffsets(
        Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition, at: 'latest' })),
      )
      return name
    },
  }
}

async function outcomeOf(action: () => unknown): Promise<object> {
  let result: unknown
  try {
    result = action()
  } catch (error) {
    // The error is the observation.
    return { throws: error }
  }
  if (!(result instanceof Promise)) return { returns: result === undefined ? '<undefined>' : result }
  return result.then(
    (value: unknown) => ({ resolves: value === undefined ? '<undefined>' : value }),
    (error: unknown) => ({ rejects: error }),
  )
}

async function until<T>(condition: () => T | Promise<T>): Promise<NonNullable<T>> {
  const deadline = performance.now() + PATIENCE.timeout
  for (;;) {
    const value = await condition()
    if (value) return value
    if (performance.now() > deadline) throw new Error(`never true: ${String(condition)}`)
    await delay(PATIENCE.interval)
  }
}
