/** The files of a package import each other without a cycle, so there is an order in which to read them. Types count too. */
import { dirname, join } from 'node:path/posix'
import { expect, it } from 'vitest'
import { importsOf, packages, type Source, sourcesBelow, sourcesOf } from './sources.ts'

/** @returns one cycle, as `a → b → a`, for each import that closes one */
function cyclesOf(sources: readonly Source[]): string[] {
  const imports = new Map(
    sources.map((source) => {
      const relative = importsOf(source).filter((specifier) => specifier.startsWith('.'))
      return [source.path, new Set(relative.map((specifier) => join(dirname(source.path), specifier)))]
    }),
  )
  const cycles: string[] = []
  const done = new Set<string>()
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file].join(' → '))
    else if (!done.has(file)) {
      for (const next of imports.get(file) ?? []) visit(next, [...path, file])
      done.add(file)
    }
  }
  for (const file of imports.keys()) visit(file, [])
  return cycles
}

it.each(packages)('the files of $folder import each other without a cycle', ({ folder }) => {
  expect(cyclesOf(sourcesOf(folder))).toEqual([])
})

it('the scripts import each other without a cycle', () => {
  expect(cyclesOf(sourcesBelow('scripts'))).toEqual([])
})

it('finds a cycle of types, re-exports and dynamic imports', () => {
  const texts = {
    'a.ts': "import type { B } from './inner/b.ts'",
    'inner/b.ts': "export { c } from '../c.ts'",
    'c.ts': "await import('./a.ts')",
  }
  const sources = Object.entries(texts).map(([path, text]) => ({ path, text, lines: [text] }))
  expect(cyclesOf(sources)).toEqual(['a.ts → inner/b.ts → c.ts → a.ts'])
})
