/** Damage to the files of a data folder, as disks, tools and people do it, and what comes of a start with it. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import type { Logger } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { Admin } from '../../../client/src/index.ts'
import { Consumer } from '../../../consumer-client/src/index.ts'
import { Producer } from '../../../producer-client/src/index.ts'

const TOPIC = 'trips'
const SEGMENT_MS = 1000
const RECORDS = 100
const RECORDS_PER_SEGMENT = 40

/** 100 in three segments, with what makes entries in their indexes. */
export const VALUES: readonly string[] = Array.from(
  { length: RECORDS },
  (_, index) => `${index} ${'.'.repeat(500)}`,
)

/** In place, and back to what it was. */
export const DAMAGES = {
  empty: (path: string) => writeFileSync(path, ''),
  cut: (path: string) => {
    const bytes = readFileSync(path)
    writeFileSync(path, bytes.subarray(0, bytes.length >> 1))
  },
  'full of NULs': (path: string) => writeFileSync(path, Buffer.alloc(readFileSync(path).length)),
  missing: (path: string) => rmSync(path),
} as const
export type Damage = keyof typeof DAMAGES

/** Files of no use to a process that does not run. */
const OF_A_PROCESS = /\.(lock(\.socket|\.kernel)?|reserve)$/

/** Relative paths, with slashes. */
export function filesIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && !OF_A_PROCESS.test(entry.name))
    .map((entry) =>
      join(entry.parentPath, entry.name)
        .slice(folder.length + 1)
        .replaceAll(sep, '/'),
    )
    .toSorted()
}

export function copyFolder(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true })
  cpSync(from, to, { recursive: true, filter: (path) => !OF_A_PROCESS.test(path) })
}

export async function fill(bootstrap: string, replicationFactor: number): Promise<void> {
  await using admin = new Admin({ bootstrap })
  const configs = { 'segment.ms': String(SEGMENT_MS), 'retention.ms': '-1' }
  await admin.createTopics([{ name: TOPIC, partitions: 1, replicationFactor, configs }])
  await using producer = new Producer({ bootstrap })
  for (const [index, value] of VALUES.entries()) {
    const timestamp = 1 + 2 * SEGMENT_MS * Math.floor(index / RECORDS_PER_SEGMENT)
    await producer.send(TOPIC, { value, timestamp })
  }
}

export async function readAll(bootstrap: string, signal?: AbortSignal): Promise<string[]> {
  await using consumer = new Consumer({ bootstrap })
  const read: string[] = []
  for await (const { value } of consumer.read(TOPIC, { from: 'earliest', until: 'end', signal })) {
    read.push(String(value))
  }
  return read
}

/** Everything that is logged with a level that people look at. */
export class Complaints {
  readonly lines: string[] = []
  readonly log: Logger = {
    ...silentLog,
    warn: (fields, message) => void this.lines.push(lineOf(fields, message)),
    error: (fields, message) => this.#onError(lineOf(fields, message)),
    child: () => this.log,
  }
  readonly #errors: string[] = []
  readonly #waiting: (() => void)[] = []

  /** Resolves when an error has named the file. */
  async refusalOf(file: string): Promise<null> {
    while (!this.#errors.some((line) => names(line, file)))
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    return null
  }

  #onError(line: string): void {
    this.lines.push(line)
    this.#errors.push(line)
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}

/** A text may name the folder, and then the file in it. */
export function names(text: string, file: string): boolean {
  return file.split('/').every((part) => text.includes(part))
}

function lineOf(fields: object, message: string): string {
  const told = Object.values(fields).map((value) =>
    value instanceof Error ? value.message : JSON.stringify(value),
  )
  return `${message}: ${told.join(' ')}`
}
