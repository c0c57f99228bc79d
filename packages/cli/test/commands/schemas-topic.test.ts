import { startCluster, startEmbeddedServer } from '@millrace/server'
import { expect, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { callCli } from '../run-cli.ts'
import { schemaRig } from '../schema-rig.ts'

const { cli, succeeds, fails, file } = await schemaRig()
await succeeds('topic create _schemas --partitions 1 --config cleanup.policy=compact')

test("beside Confluent's registry, records stay bytes and `schema` says why", async () => {
  const lines = [
    { key: { keytype: 'NOOP', magic: 0 }, value: null },
    {
      key: { keytype: 'SCHEMA', subject: 'a-value', version: 1, magic: 1 },
      value: { id: 7, schema: '"int"' },
    },
  ].map((line) => JSON.stringify(line))
  await succeeds(`produce _schemas --raw --json --file ${file('in', lines.join('\n'))}`)
  await succeeds('topic create a --partitions 1')
  const records = ['1', '\0\0\0\0\x07\x02'].map((value) => JSON.stringify({ value }))
  await succeeds(`produce a --json --file ${file('in', records.join('\n'))}`)
  expect(await succeeds('consume a --max 2')).toBe('1\n\0\0\0\0\x07\x02\n')
  for (const line of ['consume a --max 2', 'consume a --max 2 --output json', 'find a 1'])
    expect(await cli(line)).toEqual(await cli(`${line} --raw`))
  // Retries for the whole timeout would outlast the test.
  expect(await fails(3, 'schema list --timeout 600000')).toContain('Another registry uses the topic _schemas')
})

test.each([
  ['topic create _schemas --partitions 1 --replication-factor 1', 0, /warning: .*stored as it is.*no leader/],
  [`schema register ${file('a-value.avsc', '"int"')}`, 1, /can't get the schema of a/],
])(
  'while _schemas has no leader, produce stops only if the registry made it: %#',
  async (creation, code, words) => {
    await using cluster = await startCluster({
      brokers: 2,
      controllers: 1,
      settings: { ...PATIENT, 'offsets.topic.replication.factor': 1 },
    })
    const brokers = () => cluster.nodes.filter(({ role, server }) => role === 'broker' && server !== null)
    const run = (line: string) =>
      callCli([...line.split(' '), '--bootstrap', brokers()[0]!.server!.bootstrap])
    // Broker 2 never gets to read the topic.
    await cluster.stop(2)
    expect(await run(creation)).toMatchObject({ code: 0 })
    await cluster.restart(2)
    await cluster.stop(1)
    expect(await run('topic create a --partitions 1 --replication-factor 1')).toMatchObject({ code: 0 })
    expect(
      await run(`produce a --file ${file('in', '1')} --timeout ${code === 0 ? 15_000 : 2000}`),
    ).toMatchObject({ code, stderr: expect.stringMatching(words) })
  },
)

test("a key's subject gets a second version only with --force, and produce then needs to be told the version", async () => {
  const schema = (doc: string) =>
    file(
      'items-key.avsc',
      JSON.stringify({ type: 'record', name: 'Item', doc, fields: [{ name: 'id', type: 'int' }] }),
    )
  await using own = await startEmbeddedServer({ settings: PATIENT })
  const run = (line: string) => callCli([...line.split(' '), '--bootstrap', own.bootstrap])
  const produce = `produce items --key-separator = --file ${file('items', '{"id":1}=x')}`
  for (const line of [`schema register ${schema('old')}`, `schema register ${schema('old')}`, produce])
    expect(await run(line)).toMatchObject({ code: 0 })
  for (const command of ['check', 'register'])
    expect(await run(`schema ${command} ${schema('new')}`)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/would add a version to items-key[^]*--force/),
    })
  expect(await run(`schema register ${schema('new')} --force`)).toMatchObject({ code: 0 })
  expect((await run(produce)).stderr).toContain('--key-schema-version')
  expect(await run(`${produce} --key-schema-version 1`)).toMatchObject({ code: 0 })
  const records = (await run('consume items -e --raw --format key-value')).stdout.trimEnd().split('\n')
  expect(records).toEqual([records[0], records[0]])
})

test('commands that lose the schemas need --force', async () => {
  await succeeds(`produce _schemas --raw --key-separator = --file ${file('in', 'key=value')}`)
  expect((await cli('topic alter _schemas --set segment.ms=3600000')).stderr).toBe('')
  for (const line of [
    'topic alter _schemas --set cleanup.policy=compact,delete',
    'topic alter _schemas --unset cleanup.policy',
    'topic delete _schemas --yes',
  ])
    expect(await fails(1, line)).toContain('with --force')
  expect((await cli('topic delete _schemas --force')).stderr).toMatch(/warning.*no longer be decoded/)
})
