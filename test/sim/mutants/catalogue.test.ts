import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { coreScenarios } from '../../../scripts/sim/core-run.ts'
import { nameOf, pinnedRun } from '../../../scripts/sim/run.ts'
import { scriptedScenarios } from '../scripted/scenarios.ts'
import { mutate } from './mutant.ts'
import { catalogue } from './catalogue.ts'

const root = new URL('../../../', import.meta.url)

describe('the catalogue of mutants', () => {
  it.each(catalogue)('$id fits exactly the places that it names', (mutant) => {
    for (const file of new Set(mutant.edits.map((edit) => edit.file))) {
      const source = readFileSync(new URL(file, root), 'utf8')
      expect(mutate(mutant, file, source)).not.toBe(source)
    }
  })

  it('names only runs that exist', () => {
    for (const mutant of catalogue) {
      const run = pinnedRun(mutant)
      expect(nameOf(run), mutant.id).toBe(mutant.foundBy)
      if (run.type === 'scenario')
        expect(
          scriptedScenarios.map(({ id }) => id),
          mutant.id,
        ).toContain(run.id)
      if (run.type === 'core scenario') expect(coreScenarios(run.core), mutant.id).toContain(run.id)
    }
  })

  it('names each mutant once', () => {
    expect(new Set(catalogue.map(({ id }) => id)).size).toBe(catalogue.length)
  })
})
