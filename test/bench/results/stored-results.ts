/** Reads and writes the JSON files of this directory, which hold the medians of each comparison's last saved run. */
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { join } from 'node:path'
import { refuseArguments } from '../../rig/script-arguments.ts'
import type { Samples } from '../samples.ts'
import { commandOf, type Comparison, unitOf } from './comparisons.ts'

/** Has `cpu`, the two ratios, or both. A reference cell needs only `rate`. */
export interface Cell {
  /** In the unit that `unitOf` gives. */
  readonly rate: number
  /** Seconds per GB. */
  readonly cpu?: number
  /** Relative to the reference cell, and computed before rounding. */
  readonly rateRatio?: number
  readonly cpuRatio?: number
}

export interface Results {
  readonly machine: string
  /** A sentence about the variation between rounds. */
  readonly spread: string
  readonly cells: Readonly<Record<string, Cell>>
}

export function readResults({ program }: Comparison, directory = import.meta.dirname): Results {
  return JSON.parse(readFileSync(join(directory, `${program}.json`), 'utf8')) as Results
}

/** Ends the process if its arguments would measure something other than what the manual describes. */
export function requireStoredArguments(comparison: Comparison): void {
  const args = process.argv.slice(2).filter((arg) => arg !== '--save')
  if (args.join(' ') !== comparison.args.join(' '))
    refuseArguments(
      `${comparison.program}.ts`,
      `--save needs exactly this command: ${commandOf(comparison)} --save`,
    )
}

/** @throws if the run lacks a cell; the stored results then stay as they are */
export function saveResults(comparison: Comparison, samples: Samples, directory = import.meta.dirname): void {
  const { program, rows, columns } = comparison
  const keys = Object.keys(rows).flatMap((row) => Object.keys(columns).map((column) => `${row}, ${column}`))
  const spread = Math.max(...keys.map((key) => samples.spread(key, 'MB/s')))
  const results: Results = {
    machine: machineName(),
    spread: `Rates differ by up to ${spread.toFixed(1)}× between rounds.`,
    cells: Object.fromEntries(keys.map((key) => [key, cellOf(comparison, samples, key)])),
  }
  writeFileSync(join(directory, `${program}.json`), `${JSON.stringify(results, null, 2)}\n`)
}

export function machineName(): string {
  return `${availableParallelism()} cores of ${cpus()[0]!.model.trim()}, Node ${process.versions.node}`
}

function cellOf(comparison: Comparison, samples: Samples, key: string): Cell {
  const reference = comparison.referenceOf(key)
  const median = (column: string, divisor = 1): number => {
    const value = samples.median(key, column) / divisor
    if (!Number.isFinite(value)) throw new Error(`the run has no ${column} for '${key}'`)
    return Number(value.toPrecision(3))
  }
  const ratio = (column: string): number => median(column, samples.median(reference, column))
  return {
    rate: unitOf(key) === 'M/s' ? median('records/s', 1e6) : median('MB/s'),
    cpu: median(comparison.cpuColumn),
    ...(key !== reference && { rateRatio: ratio('MB/s'), cpuRatio: ratio(comparison.cpuColumn) }),
  }
}
