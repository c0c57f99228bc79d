/**
 * Puts known bugs back, one at a time, and prints a table of the runs that find them. Exit code 1: a bug was missed.
 *
 *   pnpm sim:mutants [--only ID,ID]    runs all of the first `--counted` seeds, and searches on if none finds the bug
 *   pnpm sim:mutants --pinned          tries only each bug's `foundBy` run; part of the check's third tier
 *   pnpm sim:mutants --quick           tries that run first. If it passes, searches on, and prints the new `foundBy`
 *   pnpm sim:mutants --sample          a few bugs that their pinned seed or the first seeds must find; part of the third tier
 *   with FILE…                         only the bugs that patch these files, or are listed in them
 *
 * A run finds a bug if it fails with the bug and passes without it. The bugs are in test/sim/mutants; mutant.ts explains
 * the kinds of runs.
 */
import { relative } from 'node:path'
import type { Mutant } from '../test/sim/mutants/mutant.ts'
import { catalogue, mutantsOf, SAMPLE } from '../test/sim/mutants/catalogue.ts'
import { scriptArguments } from '../test/rig/script-arguments.ts'
import { countOf, usageError } from './sim/arguments.ts'
import { type Finding, huntAll } from './sim/hunt.ts'
import { mutantTable } from './sim/mutant-table.ts'

const { values, positionals } = scriptArguments(import.meta.filename, {
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '2000' },
    counted: { type: 'string', default: '40' },
    only: { type: 'string' },
    workers: { type: 'string', default: '2' },
    quick: { type: 'boolean', default: false },
    pinned: { type: 'boolean', default: false },
    sample: { type: 'boolean', default: false },
  },
})

process.exitCode = (await main()) ? 0 : 1

async function main(): Promise<boolean> {
  const mode = (['pinned', 'quick', 'sample'] as const).find((flag) => values[flag]) ?? 'count'
  const counted = countOf('--counted', values.counted)
  const seeds = countOf('--seeds', values.seeds)
  const workers = countOf('--workers', values.workers)
  const findings = await huntAll(chosen(), { mode, counted, seeds }, workers, printProgress)
  console.log(`\n${mutantTable(findings, mode === 'count' ? counted : null)}\n`)
  for (const { mutant, found } of mode === 'quick' ? findings : []) {
    if (found !== null && found.run !== mutant.foundBy)
      console.log(`${mutant.id}: ${mutant.foundBy} no longer finds it. Write foundBy: '${found.run}'`)
  }
  const missed = findings.filter(({ found }) => found === null).map(({ mutant }) => mutant.id)
  if (missed.length > 0 && mode === 'pinned')
    console.log(`Search for new runs with: pnpm sim:mutants --quick --only ${missed.join()}`)
  console.log(`${findings.length} bugs put back, ${missed.length} missed`)
  return missed.length === 0
}

function chosen(): readonly Mutant[] {
  const root = `${import.meta.dirname}/..`
  const files = positionals.map((path) => relative(root, path).replaceAll('\\', '/'))
  const candidates = files.length === 0 ? catalogue : mutantsOf(files)
  if (candidates.length === 0) usageError(`no planted bug patches ${files.join(' or ')}`)
  const ids = values.sample ? SAMPLE : values.only?.split(',')
  const find = (id: string): Mutant =>
    candidates.find((mutant) => mutant.id === id) ?? usageError(`--only ${id}: there is no such mutant`)
  return ids?.map(find) ?? candidates
}

function printProgress({ mutant, found, runs }: Finding): void {
  console.log(
    `${mutant.id}: ${found === null ? `MISSED in ${runs} runs` : `${found.run} (${found.invariant})`}`,
  )
}
