/** The TypeScript on the pages that a newcomer reads first does what the pages say. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BrokerProcess, root } from '../rig/broker-process.ts'
import { GroupMember } from '../rig/group-member.ts'
import { runTool } from '../rig/tool.ts'

/** Inside the repository, so that the samples' imports resolve. */
let folder: string
beforeAll(() => {
  mkdirSync(join(root, '.cache'), { recursive: true })
  folder = mkdtempSync(join(root, '.cache/samples-'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function blockList(page: string, language: string): string[] {
  const fenced = readFileSync(join(root, page), 'utf8').matchAll(/^```(\w+)\n(.*?)^```$/gms)
  const found = [...fenced].filter(([, tag]) => tag === language).map(([, , code]) => code!)
  if (found.length === 0) throw new Error(`${page} has no ${language} block`)
  return found
}

function blocks(page: string, language: string): string {
  return blockList(page, language).join('')
}

function save(name: string, text: string): string {
  const path = join(folder, name)
  writeFileSync(path, text)
  return path
}

const concepts = blocks('docs/start/concepts.md', 'ts')
const application = blocks('docs/start/getting-started.md', 'ts')
const guides = [
  { name: 'producing', sample: blocks('docs/build/producing.md', 'ts') },
  { name: 'admin', sample: blocks('docs/build/admin.md', 'ts') },
]
/** The complete programs with which the pages on building begin. Those on choosing.md are one for each method. */
const programs = [
  'docs/build/choosing.md',
  'docs/build/clients.md',
  'docs/build/consuming.md',
  'docs/build/dead-letters.md',
  'docs/build/from-kafkajs.md',
  'docs/build/group-protocols.md',
  'docs/build/loops.md',
  'docs/build/queues.md',
  'docs/build/scheduling.md',
]
  .flatMap((name) => blockList(name, 'ts').map((sample) => ({ name, sample })))
  .filter(({ sample }) => sample.startsWith('import '))
  .concat({
    name: 'docs/build/kafkajs.md',
    sample: blocks('docs/build/kafkajs.md', 'js').replace("'kafkajs'", "'@millrace/kafkajs'"),
  })
const simulations = blockList('docs/build/testing.md', 'ts').filter((code) => code.includes('simulate('))

it('the order arrives, the program ends and no files are left, in the example of README.md', async () => {
  const temporary = mkdtempSync(join(folder, 'tmp-'))
  const example = [process.execPath, '--conditions=source', join(root, 'scripts/example.ts'), 'readme']
  const { code, stdout, stderr } = await runTool('env', [`TMPDIR=${temporary}`, ...example])
  expect(stdout.toString(), stderr).toBe('ada 1200\n')
  expect(code, stderr).toBe(0)
  expect(readdirSync(temporary)).toEqual([])
})

it.each(guides)('the guide $name prints what its comments say', async ({ name, sample }) => {
  await using broker = await BrokerProcess.start({ config: { 'offsets.topic.num.partitions': 1 } })
  const program = save(`${name}-run.ts`, sample.replaceAll('127.0.0.1:9092', broker.bootstrap))
  const { code, stdout, stderr } = await runTool(process.execPath, ['--conditions=source', program])
  expect(stdout.toString().trimEnd().split('\n'), stderr).toEqual(
    sample.match(/(?<=console\.log.* \/\/ ).*/g),
  )
  expect(code, stderr).toBe(0)
})

it.each(programs)(
  'program %#, of the guide $name, prints what its comment says',
  async ({ name, sample }) => {
    await using broker = await BrokerProcess.start({ config: { 'offsets.topic.num.partitions': 1 } })
    const program = save(`${basename(name)}-first.ts`, sample.replaceAll('127.0.0.1:9092', broker.bootstrap))
    await using member = new GroupMember([process.execPath, '--conditions=source', program])
    await expect.poll(() => member.lines).toContain(/(?<=console\.log.* \/\/ ).*/.exec(sample)![0])
  },
)

it.each(simulations.map((code, index) => ({ code, index })))(
  'simulation $index of docs/build/testing.md passes',
  async ({ code, index }) => {
    const program = save(
      `simulation-${index}.ts`,
      `import { test } from 'node:test'\n${code.replace('{ expect, test }', '{ expect }')}`,
    )
    const { stdout, stderr } = await runTool(process.execPath, ['--conditions=source', program])
    expect(stdout.toString(), stderr).toMatch(/pass 1\b.*\n.*fail 0/)
  },
)

it('docs/start/concepts.md prints what it shows', async () => {
  const program = save('concepts-run.ts', concepts)
  const { code, stdout, stderr } = await runTool(process.execPath, ['--conditions=source', program])
  expect(stdout.toString(), stderr).toBe(blocks('docs/start/concepts.md', 'text'))
  expect(code, stderr).toBe(0)
})

it('the application in docs/start/getting-started.md reads its own record', async () => {
  await using broker = await BrokerProcess.start({ config: { 'offsets.topic.num.partitions': 1 } })
  const program = save('application-run.ts', application.replaceAll('127.0.0.1:9092', broker.bootstrap))
  await using member = new GroupMember([process.execPath, '--conditions=source', program])
  await expect.poll(() => member.values).toEqual(['SFO 12'])
})
