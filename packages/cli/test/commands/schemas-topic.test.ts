import { expect, test } from 'vitest'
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

test('commands that lose the schemas warn that their ids will be reused', async () => {
  expect((await cli('topic alter _schemas --set segment.ms=3600000')).stderr).toBe('')
  for (const line of [
    'topic alter _schemas --set cleanup.policy=compact,delete',
    'topic alter _schemas --unset cleanup.policy',
    'topic delete _schemas --yes --output json',
  ])
    expect(await cli(line)).toMatchObject({ code: 0, stderr: expect.stringMatching(/warning.*reused/) })
})
