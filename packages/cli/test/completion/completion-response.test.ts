import { Admin } from '@millrace/client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { commandTable } from '../../src/program/command-table.ts'
import { callCli } from '../run-cli.ts'

const server = await startEmbeddedServer({ settings: PATIENT })
const { bootstrap } = server
afterAll(() => server.close())
beforeAll(async () => {
  await using admin = new Admin({ bootstrap })
  await admin.createTopics(['orders', 'refunds'].map((name) => ({ name, partitions: 1 })))
  for (const group of ['billing', 'x $(y)', 'x\ny', 'x\u001b[2J'])
    await admin.alterGroupOffsets(group, [{ topic: 'orders', partition: 0, offset: 0 }])
})

/** @returns the lines of the response, without descriptions */
async function complete(
  line: string,
  { shell = 'fish', address = bootstrap, word = '' } = {},
): Promise<string[]> {
  const { code, stdout, stderr } = await callCli([
    '__complete',
    shell,
    `millrace ${line}`,
    ` -b ${address}`,
    word,
  ])
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
  return stdout
    .trimEnd()
    .split('\n')
    .map((each) => each.split('\t')[0]!)
}

test('every command and subcommand of the table is offered', async () => {
  expect(await complete('')).toEqual(['words', ...commandTable.map(({ name }) => name)])
  for (const entry of commandTable.filter((each) => 'commands' in each))
    expect(await complete(`${entry.name} `)).toEqual(['words', ...entry.commands.map(({ name }) => name)])
})

test.each([
  ['help topic pu', ['purge']],
  ['--output json topics pu', ['purge']],
  ['consume orders --fo', ['--follow', '--format']],
  ['consume orders -f k', ['key-value']],
  ['consume orders --from=', ['--from=earliest', '--from=latest']],
  ['consume orders --max ', []],
  ['consume -e -n 5 ', ['orders', 'refunds']],
  ['consume orders -g b', ['billing']],
  ['topic describe --topic r', ['refunds']],
  ['topic create ', []],
  ['topic delete orders ', ['refunds']],
  ['queue pause billing o', ['orders']],
  ['group reset-offsets billing --topic orders r', ['refunds']],
  ['completion ', ['bash', 'zsh', 'fish']],
])('%j is completed with %j', async (line, words) => {
  expect(await complete(line)).toEqual(['words', ...words])
})

test('files and directories are left to the shell', async () => {
  expect(await complete('produce orders --file ')).toEqual(['files'])
  expect(await complete('cluster apply ')).toEqual(['files'])
  expect(await complete('dev --data ')).toEqual(['directories'])
})

test('a name is quoted for bash, and one with control characters is left out', async () => {
  expect(await complete('group describe x', { shell: 'bash', word: 'x' })).toEqual([
    'words',
    String.raw`x\ \$\(y\)`,
  ])
  expect(await complete('group describe "x', { shell: 'bash', word: 'x' })).toEqual([
    'words',
    String.raw`x \$(y)`,
  ])
})

test('a cluster that does not respond, or wrong settings, give no names and no message', async () => {
  expect(await complete('consume ', { address: '127.0.0.1:1' })).toEqual(['words'])
  expect(await complete('consume --config no-such-file ')).toEqual(['words'])
  expect(await complete('consume --timeout soon ')).toEqual(['words'])
})
