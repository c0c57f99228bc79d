/** Reads input as `produce` does, without a cluster. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { addCsvOptions } from '../../src/csv/csv-options.ts'
import { type InputOptions, RecordInput } from '../../src/records/record-input.ts'
import type { LineRecord } from '../../src/records/record-line.ts'

interface Reading {
  readonly records: LineRecord[]
  readonly values: string[]
  readonly remarks: string
}

/** @throws Error with the message and the hint */
export async function readInput(content: string | Uint8Array, options: InputOptions): Promise<Reading> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-csv-'))
  const file = join(directory.path, 'input')
  writeFileSync(file, content)
  const remarks: string[] = []
  const input = new RecordInput({ ...options, file }, (remark) => remarks.push(remark))
  await input.validateFile(new AbortController().signal).catch((error: Error & { hint?: string }) => {
    throw new Error(`${error.message} ${error.hint}`, { cause: error })
  })
  const records = await Array.fromAsync(input.records())
  return { records, values: records.map(({ value }) => String(value)), remarks: remarks.join('\n') }
}

function csvOptionsOf(flags: string): InputOptions {
  const command = new Command().option('--encoding <name>').option('--null <text>')
  addCsvOptions(command)
  return { csv: true, ...command.parse(flags.split(' ').filter(Boolean), { from: 'user' }).opts() }
}

export function readCsv(content: string | Uint8Array, flags = ''): Promise<Reading> {
  return readInput(content, csvOptionsOf(flags))
}
