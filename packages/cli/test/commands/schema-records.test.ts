import { Consumer } from '@millrace/consumer-client'
import { RecordSchemas, RegistryApi, RegistryError } from '@millrace/schemas/tools'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { jsonLines } from '../run-cli.ts'
import { avroRecord, schemaRig } from '../schema-rig.ts'

const { bootstrap, url, cli, succeeds, fails, file } = await schemaRig()
const BIG = '{"cents":9007199254740993}'
const CONSUME = 'consume orders --exit-at-end'

beforeAll(async () => {
  for (const topic of ['orders', 'copy', 'scripted']) {
    await succeeds(`topic create ${topic} --partitions 1`)
    await succeeds(
      `schema register ${file(`${topic}-key.avsc`, '"string"')} ${file(`${topic}-value.avsc`, avroRecord('Order', { cents: 'long' }))}`,
    )
  }
  await succeeds(`produce orders --key-separator = --file ${file('in', 'al={"cents":1}\n')}`)
  await succeeds(`produce orders --json --file ${file('in', `{"key":"bob","value":${BIG}}\n`)}`)
  await succeeds(`produce orders --raw --file ${file('in', 'plain\n')}`)
})

test('consume decodes, but the formats for programs keep their bytes', async () => {
  expect(await succeeds(CONSUME)).toBe(`{"cents":1}\n${BIG}\nplain\n`)
  for (const flag of ['--raw', '--format value'])
    expect(await succeeds(`${CONSUME} --max 1 ${flag}`)).toBe('\0\0\0\0\x02\x02\n')
  expect(await succeeds(`${CONSUME} --max 1 --format key-value --decode`)).toBe('"al"\t{"cents":1}\n')
  const json = await succeeds(`${CONSUME} --output json`)
  expect(json).toContain(`"decoded":{"key":"bob","keySchemaId":1,"value":${BIG},"valueSchemaId":2}`)
  expect(jsonLines(json)[0]).toMatchObject({ value: '\0\0\0\0\x02\x02' })
  expect(jsonLines(json)[2]).not.toHaveProperty('decoded')
})

test('a copy through JSON keeps every byte', async () => {
  const lines = await succeeds(`${CONSUME} --output json`)
  await succeeds(`produce copy --json --file ${file('in', lines)}`)
  expect(await succeeds('consume copy --exit-at-end --output json')).toBe(lines.replaceAll('orders', 'copy'))
})

test('a record with its id in a header gets no second one', async () => {
  await succeeds('topic create headed --partitions 1')
  const line = file('in', '{"value":{"cents":1},"headers":{"__value_schema_id":"x"}}')
  await succeeds(`produce headed --subject orders-value --json --file ${line}`)
  expect(jsonLines(await succeeds('consume headed --max 1 --output json'))).toMatchObject([
    { value: '\0\0\0\0\x02\x02', headers: [] },
  ])
})

test('produce names the line and the field of a wrong value', async () => {
  const line = `produce orders --file ${file('in', '{"cents":1}\n\n{"cents":true}\n')}`
  expect(await fails(1, line)).toMatch(/line 3 .*cents.*nothing was stored/)
  expect(await fails(1, `${line} --subject odrers`)).toContain('no subject odrers')
})

test('without the registry, consume prints bytes unless it must decode, and produce sends nothing', async () => {
  const spy = vi
    .spyOn(RegistryApi.prototype, 'call')
    .mockRejectedValue(new RegistryError('it is away', 503, null))
  onTestFinished(() => spy.mockRestore())
  expect(await fails(1, `produce orders --file ${file('in', '{"cents":1}\n')}`)).toContain('it is away')
  expect(await cli(CONSUME)).toEqual({
    code: 0,
    stdout: await succeeds(`${CONSUME} --raw`),
    stderr: 'warning: some records are left as bytes: it is away\n3 records\n',
  })
  for (const filter of ['$.cents>5', 'bob'])
    expect(await fails(3, `find orders ${filter} --decode`)).toContain('it is away')
  const member = 'consume orders --group script --max 1 --format value --decode'
  expect(await cli(member)).toMatchObject({
    code: 3,
    stdout: '',
    stderr: expect.stringContaining('it is away'),
  })
  spy.mockRestore()
  expect(await succeeds(member)).toBe('{"cents":1}\n')
})

test.each([
  [403, 40_301],
  [500, 50_091],
])(
  'after status %i with code %i, bytes come with a warning, and never with --decode',
  async (status, code) => {
    const spy = vi
      .spyOn(RegistryApi.prototype, 'call')
      .mockRejectedValue(new RegistryError('not now', status, code))
    onTestFinished(() => spy.mockRestore())
    expect(await cli(CONSUME)).toMatchObject({ code: 0, stderr: expect.stringMatching(/warning.*not now/) })
    expect(await fails(3, `${CONSUME} --decode`)).toContain('not now')
  },
)

test('--decode fails with an invalid URL', async () => {
  await fails(2, `${CONSUME} --decode --registry mock://a`)
})

test('a schema past the limits of produce is not reported as a defect', async () => {
  const spy = vi.spyOn(RecordSchemas.prototype, 'encoderFor').mockRejectedValue(new Error('too large'))
  onTestFinished(() => spy.mockRestore())
  expect(await fails(1, `produce orders --file ${file('in', '1')}`)).toMatch(/too large\nSend the records/)
})

test('find searches the decoded text', async () => {
  expect(await succeeds('find orders $.cents>5')).toMatch(
    /^[^\n]*key="bob" {2}value=\{"cents":9007199254740993\}\n$/,
  )
  expect(await succeeds('find orders key:bob')).toContain(BIG)
  expect(await succeeds('find orders cents --raw')).toBe('')
})

test('a dead letter is shown and edited as JSON', async () => {
  const log = { debug() {}, info() {}, warn() {}, error() {} }
  await using consumer = new Consumer({ bootstrap, group: 'billing', log })
  await using run = consumer.run('orders', () => Promise.reject(new Error('declined')), {
    retry: { attempts: 1 },
    onFailure: 'dead-letter',
  })
  await vi.waitFor(async () => expect(await succeeds('dead-letters list billing')).toContain('"al"'), WAIT_MS)
  await run.close()
  const [{ partition, offset } = {}] = jsonLines(
    await succeeds('dead-letters list billing --output json'),
  ).filter(({ key }) => String(key).endsWith('al'))
  const place = `billing ${Number(partition)}:${Number(offset)}`
  expect(await succeeds(`dead-letters show ${place}`)).toContain('value   {"cents":1}')
  expect(
    jsonLines(
      await succeeds(`dead-letters edit ${place} --value-file ${file('in', '{"cents":2}\n')} --output json`),
    ),
  ).toMatchObject([{ value: '\0\0\0\0\x02\x04', decoded: { value: { cents: 2 } } }])
})

test('an edited letter keeps its schema and its Protobuf message, unless another is chosen', async () => {
  const messages = 'syntax = "proto3"; message View { int32 x = 1; } message Click { int32 x = 2; }'
  await succeeds(`schema register ${file('clicks-value.proto', messages)}`)
  await succeeds('topic create dlq.stats --partitions 1')
  const origin = Object.entries({ group: 'stats', topic: 'clicks', partition: '0', offset: '0' })
  const headers = origin.map(([name, value]) => ({ key: `__dlq.errors.${name}`, value }))
  const letter = file('in', JSON.stringify({ value: { x: 5 }, headers }))
  await succeeds(`produce dlq.stats --json --subject clicks-value --message Click --file ${letter}`)
  await succeeds(`schema register ${file('clicks-value.proto', `${messages} message More {}`)}`)
  const edit = 'dead-letters edit stats 0:0 --value {"x":6} --output json'
  const stored = await succeeds('consume dlq.stats --max 1 --raw')
  expect(jsonLines(await succeeds(edit))).toMatchObject([{ value: `${stored.slice(0, 5)}\x02\x02\x10\x06` }])
  expect(await succeeds(`${edit} --message View`)).toContain('\\u0000\\b\\u0006')
})

test.each([url, 'mock://test', `${url}\nbasic.auth.user.info=no-colon`])(
  'a URL that is only in the settings file changes no record command: %#',
  async (address) => {
    const config = `--config ${file('app.properties', `schema.registry.url=${address}`)}`
    for (const line of [CONSUME, `${CONSUME} --output json`, 'find orders bob'])
      expect(await cli(`${line} ${config}`)).toEqual(await cli(`${line} --raw`))
    await succeeds(`produce scripted --file ${file('in', 'no order\n')} ${config}`)
  },
)

test("a flag or the variable opts in to the settings file's registry", async () => {
  const config = `--config ${file('app.properties', `schema.registry.url=${url}`)}`
  for (const line of [`${CONSUME} --decode`, `${CONSUME} --registry ${url}`, 'find orders cents --decode'])
    expect(await succeeds(`${line} ${config}`)).toContain(BIG)
  const produce = `produce scripted --file ${file('in', 'no order\n')} ${config}`
  expect(await fails(1, `${produce} --subject scripted-value`)).toContain('does not fit')
  vi.stubEnv('MILLRACE_SCHEMA_REGISTRY_URL', url)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await fails(1, produce)).toContain('does not fit')
})
