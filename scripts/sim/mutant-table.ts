/** The table that `pnpm sim:mutants` prints: which run found each planted bug. */
import type { Finding } from './hunt.ts'

/** @param counted how many seeds were counted; null leaves that column out */
export function mutantTable(findings: readonly Finding[], counted: number | null): string {
  const rows = findings
    .toSorted((a, b) => a.mutant.trap - b.mutant.trap || a.mutant.id.localeCompare(b.mutant.id))
    .map(({ mutant, found, count, runs }) => [
      String(mutant.trap || '-'),
      mutant.id,
      found?.run ?? `MISSED in ${runs} runs`,
      found?.invariant ?? '-',
      ...(counted === null ? [] : [`${count} of ${counted}`]),
      mutant.title,
    ])
  const header = ['trap', 'id', 'found by', 'what breaks', ...(counted === null ? [] : ['seeds']), 'bug']
  const table = [header, ...rows]
  const widths = header.map((_, column) => Math.max(...table.map((row) => row[column]!.length)))
  const format = (row: readonly string[]): string => row.map((cell, i) => cell.padEnd(widths[i]!)).join('  ')
  return table.map((row) => format(row).trimEnd()).join('\n')
}
