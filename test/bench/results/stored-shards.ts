/** Reads and writes shards.json, which holds the medians of the last saved run of each part of test/bench/shards.ts. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Samples } from '../samples.ts'
import { machineName } from './stored-results.ts'

export type Medians = Readonly<Record<string, number>>

export interface StoredPart {
  readonly command: string
  readonly machine: string
  /** By row of `Samples`: `LOAD, CLIENT, SYSTEM`, or `LOAD, SYSTEM` without a Kafka client. */
  readonly rows: Readonly<Record<string, Medians>>
}

export type StoredShards = Readonly<Record<string, StoredPart>>

const FILE = join(import.meta.dirname, 'shards.json')

export function readShards(file = FILE): StoredShards {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as StoredShards) : {}
}

/** Keeps the other parts. Leaves out older commits, because the manual describes only this one. */
export function savePart(part: string, command: string, samples: Samples, file = FILE): void {
  const mediansOf = (row: string): Medians =>
    Object.fromEntries(
      samples.columns(row).map((column) => [column, Number(samples.median(row, column).toPrecision(3))]),
    )
  const current = samples.rows().filter((row) => !row.includes('@'))
  const rows = Object.fromEntries(current.map((row) => [row, mediansOf(row)]))
  const parts = { ...readShards(file), [part]: { command, machine: machineName(), rows } }
  writeFileSync(file, `${JSON.stringify(parts, null, 2)}\n`)
}
