import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, test } from 'vitest'
import { callCli } from '../run-cli.ts'

const server = await startEmbeddedServer()
const { bootstrap } = server
const admin = new Admin({ bootstrap })
afterAll(() => admin.close().then(() => server.close()))

const cli = (line: string) => callCli(['group', ...line.split(' '), '--bootstrap', bootstrap])

/** A topic with ten records in each of three partitions, and a group of the same name at offset 2. */
async function topicWithGroup(name: string): Promise<void> {
  await admin.createTopics([{ name, partitions: 3 }])
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(
    name,
    Array.from({ length: 30 }, (_, index) => ({ partition: index % 3, value: 'x' })),
  )
  await admin.alterGroupOffsets(
    name,
    [0, 1, 2].map((partition) => ({ topic: name, partition, offset: 2 })),
  )
}

test('group describe does not count deleted records as lag', async () => {
  await topicWithGroup('cut')
  await admin.deleteRecords([{ topic: 'cut', partition: 0, before: 7 }])
  expect((await cli('describe cut')).stdout).toContain('19 records behind')
  await admin.deleteRecords([0, 1, 2].map((partition) => ({ topic: 'cut', partition, before: 10 })))
  expect((await cli('describe cut')).stdout).toContain('its unread records were deleted')
})

test('group describe warns of an offset past the end, where a group would skip new records', async () => {
  await topicWithGroup('past')
  const commit = (offsets: number[]) =>
    admin.alterGroupOffsets(
      'past',
      offsets.map((offset, partition) => ({ topic: 'past', partition, offset })),
    )
  await commit([10, 10, 10])
  expect((await cli('describe past')).stdout).toMatch(/it has read everything\n(?![^]*past the end)/)
  await commit([10, 50, 10])
  const { stdout } = await cli('describe past')
  expect(stdout).toMatch(/past the end in 1 partition.*reset-offsets/)
  expect(stdout).not.toContain('read everything')
})

test.each([
  ['a', '--topic a:1', [2, 3, 2]],
  ['b', '--topic b --partition 0,2', [3, 2, 3]],
  ['c', '--topic c:0-1 --topic c:1', [3, 3, 2]],
  ['d', '--topic d', [3, 3, 3]],
])('group reset-offsets %s %s moves only those partitions', async (name, choice, offsets) => {
  await topicWithGroup(name)
  expect(await cli(`reset-offsets ${name} ${choice} --shift-by 1 --execute`)).toMatchObject({ code: 0 })
  expect((await admin.listGroupOffsets(name)).map(({ offset }) => offset)).toEqual(offsets)
})

test('group reset-offsets does not take a pack of a pipeline for one record', async () => {
  await topicWithGroup('packed')
  const commit = { topic: 'packed', partition: 1, offset: 2 }
  await admin.alterGroupOffsets('packed', [commit], { metadata: ';parts:2x5' })
  expect(await cli('reset-offsets packed --topic packed:1 --shift-by 1 --execute')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('onFailure'),
  })
  expect(await cli('reset-offsets packed --topic packed:0 --shift-by 1 --execute')).toMatchObject({ code: 0 })
  expect((await admin.listGroupOffsets('packed')).map(({ offset }) => offset)).toEqual([3, 2, 2])
})

test('group reset-offsets changes nothing when the choice of partitions is wrong', async () => {
  await topicWithGroup('e')
  for (const [choice, code] of [
    ['--topic e:0,3', 1],
    ['--topic e:', 2],
    ['--partition 1', 2],
    ['--topic e:0 --partition 1', 2],
  ] as const)
    expect(await cli(`reset-offsets e ${choice} --to latest --execute`), choice).toMatchObject({ code })
  expect((await admin.listGroupOffsets('e')).map(({ offset }) => offset)).toEqual([2, 2, 2])
})
