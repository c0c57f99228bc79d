import { spawnSync } from 'node:child_process'
import { closeSync, existsSync, openSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { shellWord } from '@millrace/base'
import { describe, expect, test } from 'vitest'
import { commandTable } from '../../src/program/command-table.ts'
import { callCli, MAIN, runCli } from '../run-cli.ts'

describe('the command line', () => {
  test('prints its version, as text or JSON', async () => {
    expect(await runCli(['--version'])).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^millrace \d+\.\d+\.\d+ /),
    })
    const { stdout } = await runCli(['topic', 'list', '--version', '--output', 'json'])
    expect(JSON.parse(stdout)).toMatchObject({ name: 'millrace', version: expect.any(String) })
  })

  test.runIf(process.platform === 'linux')('has help that fits a terminal of 60 columns', () => {
    const line = `stty cols 60; ${shellWord(process.execPath)} --conditions=source ${shellWord(MAIN)} topic create --help`
    const { stdout } = spawnSync('script', ['-qec', line, '/dev/null'], { encoding: 'utf8' })
    const [options = ''] = stripVTControlCharacters(stdout).split('Examples:')
    expect(options).toContain('--if-not-exists')
    expect(options.split('\r\n').filter((text) => text.length > 60)).toEqual([])
  })

  test('without a command prints its help and says that this was no proper call', async () => {
    const { code, stderr } = await runCli([])
    expect(code).toBe(2)
    expect(stderr).toContain('Usage: millrace')
  })

  test.each([
    [['topic', 'crate', 'x'], "error: unknown command 'crate'\nDid you mean create?\n"],
    [['topic', 'create'], "error: missing required argument 'topic'\nSee `millrace topic create --help`.\n"],
    [
      ['topic', 'create', 'x', '--partition', '3'],
      "error: unknown option '--partition'\nDid you mean --partitions?\n",
    ],
    [['consume', 'x', '-o', '-5'], expect.stringContaining('`millrace consume TOPIC --last 5`')],
    [['consume', 'x', '-o', 'json'], expect.stringContaining('`--output json`')],
    [['consume', 'x', '--last', '5', '--from-beginning'], expect.stringContaining('cannot be used with')],
    [['consume', 'x', '--last', '5', '-g', 'a'], expect.stringContaining('cannot start with --last')],
    [['topic', 'consume', 'x'], expect.stringContaining('`millrace consume TOPIC`')],
    [['kafka-topics.sh', '--list'], expect.stringContaining('`millrace kafka-tool kafka-topics`')],
    [['-b', 'x:1', 'topic', 'list'], expect.stringContaining('The command comes before its options')],
    [
      ['topic', '--create', '--topic', 'x'],
      "error: unknown option '--create'\nIt is a command here: `millrace topic create`.\n",
    ],
    [['find', '--topic', 'x', 'text'], expect.stringContaining('`millrace find TOPIC FILTER`')],
    [
      ['broker', 'lisst'],
      "error: unknown command 'lisst'\n`millrace broker` has list, can-stop, cordon, uncordon, decommission. See `millrace broker --help`.\n",
    ],
    [
      ['cluster', 'status'],
      "error: unknown command 'status'\n`millrace cluster` has describe, health, rebalance, resize, apply, restore. See `millrace cluster --help`.\n",
    ],
    [
      ['create', 'topic', 'x'],
      "error: unknown command 'create'\nThe noun comes first: `millrace topic create`.\n",
    ],
    [
      ['produce', 'x', 'lines.txt'],
      expect.stringMatching(/\nName a file with --file; .*standard input\.\n$/),
    ],
    [
      ['produce', './lines.txt'],
      'error: ./lines.txt is not a topic name\nName the topic first, and a file with --file.\n',
    ],
    [
      ['topic', 'list', '--password=secret'],
      expect.stringMatching(
        /^error: unknown option '--password'\nConfigure TLS and authentication with --config/,
      ),
    ],
    [['broker', '--port', '9092'], expect.stringContaining('`--listen 127.0.0.1:9092`')],
    [
      ['broker', 'decommission', 'one'],
      expect.stringMatching(/^error: .*Give a whole number.*\n.*millrace broker decommission --help/),
    ],
    [
      ['consume', 'x', '--value-format', 'json'],
      'error: --value-format json is for JSON output\nAdd --output json.\n',
    ],
    [['topic', 'alter', 'x'], 'error: nothing to change\nGive --partitions, --set or --unset.\n'],
  ])('answers %j with one error, one hint and exit code 2', async (args, message) => {
    expect(await callCli(args)).toEqual({ code: 2, stdout: '', stderr: message })
  })

  test('prints errors as JSON when asked to', async () => {
    const { code, stderr } = await runCli(['topic', 'create', 'x', '--partitions', '0', '--output', 'json'])
    expect(code).toBe(2)
    expect(JSON.parse(stderr)).toEqual({
      error: {
        code: 'USAGE',
        message: expect.stringContaining('Give a whole number'),
        hint: expect.any(String),
      },
    })
  })

  test.runIf(existsSync('/dev/full'))('says without a stack that its output has no room', async () => {
    const full = openSync('/dev/full', 'w')
    const child = spawnSync(process.execPath, ['--conditions=source', MAIN, '--version'], {
      stdio: ['ignore', full, 'pipe'],
    })
    closeSync(full)
    expect([child.status, child.stderr.toString()]).toEqual([
      1,
      "error: the output can't be written: ENOSPC: no space left on device, write\n",
    ])
  })

  test('takes an address that can not be read for a mistake of its caller', async () => {
    expect(await callCli(['topic', 'list', '--bootstrap', 'http://127.0.0.1:9092'])).toEqual({
      code: 1,
      stdout: '',
      stderr: 'error: cannot read the bootstrap address "http://127.0.0.1:9092": write it as host:port\n',
    })
  })

  test('says what to do when no broker answers, without a stack', async () => {
    const { code, stderr } = await runCli(['topic', 'list', '--bootstrap', '127.0.0.1:1', '--timeout', '300'])
    expect(code).toBe(1)
    expect(stderr).toMatch(/^error: .*\nStart a broker there .* than 127\.0\.0\.1:1 with --bootstrap\.\n$/)
  })
})

describe('every command', () => {
  const paths = commandTable.flatMap((entry) =>
    'commands' in entry
      ? [[entry.name], ...entry.commands.map(({ name }) => [entry.name, name])]
      : [[entry.name]],
  )

  test.each(paths.map((path) => path.join(' ')))(
    '%s has help with an example, and --output and --version',
    async (path) => {
      const { code, stdout } = await callCli([...path.split(' '), '--help'])
      expect(code).toBe(0)
      expect(stdout).toMatch(/\nExamples?:\n {2}.*\bmillrace /)
      expect(stdout).toContain('--output <format>')
      expect(stdout).toContain('--version')
    },
  )
})
