import type { Command } from 'commander'
import { expect, test } from 'vitest'
import { loadFullProgram } from '../../src/program/program.ts'
import { SHORT_FLAGS } from '../../src/program/short-flags.ts'

const below = (command: Command): Command[] => [command, ...command.commands.flatMap(below)]
const commands = below(await loadFullProgram())

test('a letter has the same meaning in all commands, and each declared one is in use', () => {
  const options = commands.flatMap((command) => command.options).filter(({ short }) => short !== undefined)
  const used = new Set(options.map(({ short, long }) => `${short} ${long}`))
  const declared = [...SHORT_FLAGS].flatMap(([short, names]) =>
    names.map((name) => `${short} ${name.split(' ')[0]}`),
  )
  expect([...used].toSorted()).toEqual(declared.toSorted())
})

test('no command has a letter twice, or one that its parent would take', () => {
  for (const command of commands) {
    const letters = [
      '-h',
      ...[...command.options, ...(command.parent?.options ?? [])].flatMap(({ short }) => short ?? []),
    ]
    expect(letters, command.name()).toEqual([...new Set(letters)])
  }
})

test("a flag's line in the help begins with its letter", () => {
  const create = commands.find((command) => command.name() === 'create' && command.parent?.name() === 'topic')
  expect(create!.helpInformation()).toMatch(/^ {2}-p, --partitions <count> /m)
})
