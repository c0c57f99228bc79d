import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { describe, expect, it } from 'vitest'
import { coreScenarios, loadCore } from '../../../scripts/sim/core-run.ts'
import { coreOf } from '../../../scripts/sim/hunt.ts'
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

  it('names only runs that exist', async () => {
    for (const mutant of catalogue) {
      const { id, foundBy } = mutant
      if (foundBy.startsWith('scenario '))
        expect(
          scriptedScenarios.map((scenario) => `scenario ${scenario.id}`),
          id,
        ).toContain(foundBy)
      if (foundBy.startsWith('core ')) expect(coreOf(mutant), id).toBeDefined()
      if (!foundBy.startsWith('core scenario ')) continue
      const { promised, recorded } = await loadCore(coreOf(mutant)!)
      const paths = [promised, recorded].flatMap(coreScenarios)
      expect(
        paths.map((path) => `core scenario ${basename(path, '.txt')}`),
        id,
      ).toContain(foundBy)
    }
  })

  it('names each mutant once', () => {
    expect(new Set(catalogue.map(({ id }) => id)).size).toBe(catalogue.length)
  })
})
