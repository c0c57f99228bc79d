/** The generated part of a comparison in docs/reference/benchmarks.md: its chart, table and command. */
import { table } from '../../../docs/.tools/markdown.ts'
import { commandOf, type Comparison, unitOf } from './comparisons.ts'
import type { Cell, Results } from './stored-results.ts'

export function sectionOf(comparison: Comparison, { machine, spread, cells }: Results): string {
  const { program, title, rows, columns } = comparison
  const body = Object.entries(rows).map(([row, label]) => [
    label,
    ...Object.keys(columns)
      .map((column) => `${row}, ${column}`)
      .map((key) => textOf(cells[key]!, unitOf(key))),
  ])
  return [
    `![${title}](../pictures/${program}.svg)`,
    table(['', ...Object.values(columns)], body),
    `\`${commandOf(comparison)}\` (*${machine}*). ${spread}`,
  ].join('\n\n')
}

function textOf({ rate, cpu, rateRatio, cpuRatio }: Cell, unit: string): string {
  const cost = cpu === undefined ? '' : `, ${figure(cpu)} s/GB`
  const ratios = rateRatio === undefined ? '' : ` (${rateRatio.toFixed(2)}×, ${cpuRatio!.toFixed(2)}×)`
  return `${figure(rate)} ${unit}${cost}${ratios}`
}

export function figure(value: number): string {
  return value < 1 ? value.toFixed(2) : value.toLocaleString('en-US')
}
