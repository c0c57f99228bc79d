import { expect, test } from 'vitest'
import { loadFullProgram } from '../../src/program/program.ts'
import { rewriteCommandNames, rewriteFlags } from '../../src/program/synonyms.ts'

const program = await loadFullProgram()

test.each([
  ['topics ls', 'topic list'],
  ['groups rm ls', 'group delete ls'],
  ['consume ls', 'consume ls'],
  ['help topics ls', 'topic list --help'],
])('the command %s means %s', (typed, meant) => {
  expect(rewriteCommandNames(typed.split(' ')).join(' ')).toBe(meant)
})

test.each([
  [
    'consume',
    '--bootstrap-server h:1 --topic a --from-beginning --max-messages=3',
    '--bootstrap h:1 a --from earliest --max=3',
  ],
  ['consume', '-t=a -g=b --partition 1', 'a --group=b --partitions 1'],
  ['consume', '--group --topic -- --from-beginning', '--group --topic -- --from-beginning'],
  ['consume', '--from-beginning=false', '--from-beginning=false'],
  ['topic create', '--topic a --replicas 3', 'a --replication-factor 3'],
  ['partition reassign', '--topic a --replicas 3', '--topic a --replicas 3'],
  ['group reset-offsets', '--group a --topic b c --to-latest', 'a --topic b c --to latest'],
  ['find', '--topic a text', '--topic a text'],
  [
    'kafka-tool',
    'kafka-topics --bootstrap-server h:1 --topic a',
    'kafka-topics --bootstrap-server h:1 --topic a',
  ],
])('in %s, %s means %s', (path, typed, meant) => {
  const command = path
    .split(' ')
    .reduce((parent, name) => parent.commands.find((each) => each.name() === name)!, program)
  expect(rewriteFlags(command, typed.split(' ')).join(' ')).toBe(meant)
})
