/** The two rules of plain English that a program can check; CONTRIBUTING.md has the others. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { filesBelow, root } from './sources.ts'

const comments = ['packages', 'scripts', 'test']
  .flatMap((folder) => filesBelow(folder, '.ts'))
  .filter((path) => !path.endsWith('.d.ts'))
  .flatMap((path) =>
    [...readFileSync(join(root, path), 'utf8').matchAll(/(?:^\s*\/?\*+|(?:^|\s)\/\/) (.*)/gm)].map(
      ([line, text]) => ({ place: `${path}: ${line.trim()}`, text }),
    ),
  )

it('there are comments to check', () => expect(comments.length).toBeGreaterThan(5000))

it('no comment begins with "Of"', () => {
  expect(comments.filter(({ text }) => text.startsWith('Of ')).map(({ place }) => place)).toEqual([])
})

it('no comment calls a thing "who"', () => {
  expect(comments.filter(({ text }) => /\bwho(m|se|ever)?\b/i.test(text)).map(({ place }) => place)).toEqual(
    [],
  )
})
