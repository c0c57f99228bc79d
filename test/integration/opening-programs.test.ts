/** The programs with which the pages of docs/build begin run as they are printed, and do what their pages say. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startCluster } from '@millrace/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { codeBlocksOf } from '../../docs/.tools/markdown.ts'
import { root } from '../rig/broker-process.ts'
import { freePort } from '../rig/free-port.ts'
import { GroupMember } from '../rig/group-member.ts'
import { hasPosixShell } from '../rig/machine-features.ts'
import { runTool } from '../rig/tool.ts'

const BOOTSTRAP = '127.0.0.1:9092'

/** Inside the repository, so that the programs' imports resolve. */
let folder: string
beforeAll(() => {
  mkdirSync(join(root, '.cache'), { recursive: true })
  folder = mkdtempSync(join(root, '.cache/opening-programs-'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** @param place a page's name, or `PAGE#HEADING` @returns the first program there, and the lines of the block after it */
function programAt(place: string): { code: string; output: string[] } {
  const [page, heading = ''] = place.split('#')
  const text = readFileSync(join(root, `docs/build/${page}.md`), 'utf8')
  const [program, next] = codeBlocksOf(text.slice(text.indexOf(`# ${heading}`)))
  return { code: program!.code, output: next?.code.trimEnd().split('\n') ?? [] }
}

/** Fails if the page lacks a text, so that a program never uses the page's own addresses. */
function commandFor(code: string, replacements: Record<string, string>): [string, ...string[]] {
  let replaced = code
  for (const [text, by] of Object.entries(replacements)) {
    expect(code).toContain(text)
    replaced = replaced.replaceAll(text, by)
  }
  const file = join(mkdtempSync(join(folder, 'program-')), 'main.mts')
  writeFileSync(file, replaced)
  return [process.execPath, '--conditions=source', file]
}

it.each([
  'pipelines',
  'state',
  'transactions',
  'schemas',
  'event-time#Recipe: a backfill',
  'event-time#Recipe: a chain of runs',
])('%s prints what the page shows, and keeps running', async (place) => {
  const { code, output } = programAt(place)
  await using cluster = await startCluster()
  await using program = new GroupMember(commandFor(code, { [BOOTSTRAP]: cluster.bootstrap }))
  // At the end of an hour, the chain of runs prints one more result.
  await expect.poll(() => program.values.slice(0, output.length)).toEqual(output)
})

it.each([
  ['event-time#Recipe: live data', /^\/home \S+Z \d$/m],
  ['ecosystem', /^hello from kafkajs$/m],
  ['tracing', /traceId: '(\w+)'.*'send greetings'.*traceId: '\1'.*'process greetings'/s],
])('%s prints %s', async (place, pattern) => {
  await using cluster = await startCluster()
  await using program = new GroupMember(commandFor(programAt(place).code, { [BOOTSTRAP]: cluster.bootstrap }))
  await expect.poll(() => program.values.join('\n')).toMatch(pattern)
})

it.each(['compaction', 'connecting'])('%s prints what the page shows, and ends', async (place) => {
  const { code, output } = programAt(place)
  await using cluster = await startCluster()
  const [node, ...args] = commandFor(
    code,
    code.includes('startCluster') ? {} : { [BOOTSTRAP]: cluster.bootstrap },
  )
  const result = await runTool(node, args)
  expect(result.stdout.toString().trimEnd().split('\n'), result.stderr).toEqual(output)
  expect(result.code, result.stderr).toBe(0)
})

it('the first test of the page on testing passes', async () => {
  const runner = { '{ expect, test }': "{ test } from 'node:test'\nimport { expect }" }
  const [node, ...args] = commandFor(programAt('testing').code, runner)
  const { stdout, stderr } = await runTool(node, args)
  expect(stdout.toString(), stderr).toMatch(/pass 1\b.*\n.*fail 0/)
})

describe('the web application', () => {
  async function application(bootstrap: string) {
    const port = await freePort()
    const replacements = { [BOOTSTRAP]: bootstrap, 'listen(3000': `listen(${port}` }
    const post = async (body: string) =>
      (await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body })).status
    return { command: commandFor(programAt('web-applications').code, replacements), post }
  }

  it.runIf(hasPosixShell)(
    'finishes its running job at SIGTERM, and does not repeat it after a restart',
    async () => {
      await using cluster = await startCluster()
      const { command, post } = await application(cluster.bootstrap)
      for (const name of ['ada', 'grace']) {
        await using program = new GroupMember(command)
        await expect.poll(() => program.values).toContain('listening')
        expect(await post(name)).toBe(202)
        await expect.poll(() => program.values).toContain(`sending to ${name}`)
        await program.stop()
        await expect
          .poll(() => program.values)
          .toEqual(['listening', `sending to ${name}`, `sent to ${name}`])
      }
    },
  )

  it('responds with 503 while the broker is down, and recovers without a restart', async () => {
    await using cluster = await startCluster()
    const { command, post } = await application(cluster.bootstrap)
    await using program = new GroupMember(command)
    await expect.poll(() => program.values).toContain('listening')
    await cluster.kill(1)
    expect(await post('ada')).toBe(503)
    await cluster.restart(1)
    await expect.poll(() => post('grace')).toBe(202)
    await expect.poll(() => program.values).toContain('sent to grace')
  })

  it('exits without listening if the broker is down at its start', async () => {
    await using cluster = await startCluster()
    await cluster.kill(1)
    const [node, ...args] = (await application(cluster.bootstrap)).command
    const { code, stdout, stderr } = await runTool(node, args)
    expect({ code, stdout: stdout.toString() }).toEqual({ code: 1, stdout: '' })
    expect(stderr).toContain('ConnectionError')
  })
})
