import { beforeAll, expect, test } from 'vitest'
import { avroRecord, schemaRig } from '../schema-rig.ts'

const [home, other] = [await schemaRig(), await schemaRig()]
type Rig = typeof home
const ORDER = avroRecord('Order', { id: 'long', cents: 'int' })
const ID = '1234567890123456789'
let dump: string
let topics = 0

async function createTopic({ succeeds, file }: Rig, hasSchemas: boolean): Promise<string> {
  const topic = `t${topics++}`
  await succeeds(`topic create ${topic} --partitions 1`)
  if (hasSchemas)
    await succeeds(
      `schema register ${file(`${topic}-key.avsc`, '"string"')} ${file(`${topic}-value.avsc`, ORDER)}`,
    )
  return topic
}

/** Returns the exit code and errors of `produce`, and what the topic then holds. */
async function load(rig: Rig, hasSchemas: boolean, lines: string, flags = '') {
  const topic = await createTopic(rig, hasSchemas)
  const { code, stderr } = await rig.cli(
    `produce ${topic} --json --file ${rig.file('in', lines)}${flags.replace('TOPIC', topic)}`,
  )
  const consume = `consume ${topic} --exit-at-end --format key-value`
  return {
    code,
    stderr,
    decoded: (await rig.cli(`${consume} --decode`)).stdout,
    bytes: await rig.succeeds(consume),
  }
}

const withoutChecksums = (line: string): string => line.replace(/,"checksums":.*\}/, '}')
const edit = (line: string): string =>
  line.replace('"cents":1', '"cents":2').replace('"key":"ann"', '"key":"bob"')
const ORIGINAL = `"ann"\t{"id":${ID},"cents":1}\n`
const EDITED = `"bob"\t{"id":${ID},"cents":2}\n`

beforeAll(async () => {
  // The other cluster gives the ids 1 and 2 to schemas that misread the same bytes.
  const swapped = avroRecord('Other', { cents: 'long', id: 'long' })
  await other.succeeds(
    `schema register ${other.file('x-key.avsc', '{"type":"bytes"}')} ${other.file('x-value.avsc', swapped)}`,
  )
  const topic = await createTopic(home, true)
  await home.succeeds(
    `produce ${topic} --json --file ${home.file('in', `{"key":"ann","value":{"id":${ID},"cents":1}}`)}`,
  )
  dump = await home.succeeds(`consume ${topic} --exit-at-end --output json`)
})

test.each([true, false])('an edited `decoded` is stored (the topic has schemas: %s)', async (hasSchemas) => {
  for (const line of [edit(dump), withoutChecksums(edit(dump))])
    expect(await load(home, hasSchemas, line)).toMatchObject({ code: 0, decoded: EDITED })
})

test('a dump from a cluster with other ids is encoded with the ids of this one', async () => {
  for (const flags of ['', ' --subject TOPIC-value']) {
    expect((await load(other, true, dump, flags)).decoded).toBe(ORIGINAL)
    expect((await load(other, true, edit(dump), flags)).decoded).toBe(EDITED)
  }
})

test('without a schema to encode with, an unedited dump is copied and an edited one is rejected', async () => {
  const { bytes } = await load(home, true, dump)
  expect(await load(other, false, dump)).toMatchObject({ code: 0, bytes })
  expect(await load(other, true, dump, ' --raw')).toMatchObject({ code: 0, bytes })
  expect(await load(other, false, edit(dump))).toMatchObject({ code: 1, bytes: '' })
  expect(await load(other, true, edit(dump), ' --raw')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('edited "decoded.key"'),
  })
})

test('an edited `value` is stored, unless `decoded` was edited in another way', async () => {
  const withValue = (line: string): string =>
    line.replace(/"value":\{"base64":.*?\}/, '"value":{"id":7,"cents":3}')
  expect((await load(home, true, withValue(dump))).decoded).toBe('"ann"\t{"id":7,"cents":3}\n')
  expect(await load(home, true, withValue(edit(dump)))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('both were edited'),
  })
  expect((await load(home, true, edit(dump).replace(/"value":\{"base64":.*?\},/, ''))).decoded).toBe(EDITED)
})

test('a line without checksums is rejected if it is not clear what was edited', async () => {
  const line = withoutChecksums(edit(dump))
  expect(await load(other, false, line, ' --raw')).toMatchObject({ code: 1, bytes: '' })
  expect(
    await load(home, true, line.replace(/"value":\{"base64":.*?\}/, '"value":{"id":7,"cents":3}')),
  ).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('disagree'),
  })
})

test('a number that a JSON tool has rounded is never stored', async () => {
  const rounded = JSON.stringify(JSON.parse(dump))
  for (const flags of ['', ' --subject TOPIC-value'])
    expect(await load(home, true, rounded, flags)).toMatchObject({
      decoded: ORIGINAL,
      stderr: expect.stringContaining('rounded'),
    })
  expect(await load(other, true, rounded)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('rounded'),
  })
  expect(await load(home, true, edit(rounded))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`rounded ${ID}`),
  })
})

test('--subject encodes the plain keys and values of a dump, or fails', async () => {
  const plain = (value: string): string => JSON.stringify({ offset: 0, key: 'ann', value })
  const subject = ' --subject TOPIC-value'
  expect((await load(home, true, plain(`{"id":${ID},"cents":1}`), subject)).decoded).toBe(ORIGINAL)
  for (const value of ['{"id":1}', 'text', '\0\0\0\0\x63\x02'])
    expect((await load(home, true, plain(value), subject)).code).toBe(1)
  expect((await load(home, true, '{"value":{"base64":"/w=="}}', subject)).code).toBe(1)
  expect((await load(home, true, plain('text'), `${subject} --encoding binary`)).code).toBe(2)
})
