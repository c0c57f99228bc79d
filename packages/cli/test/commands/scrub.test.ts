import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '@millrace/server'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { damageFile } from '../../../../test/rig/file-damage.ts'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { callCli } from '../run-cli.ts'

let cluster
beforeAll(async () => {
  cluster = await startCluster({ settings: { ...PATIENT, 'log.scrub.enable': 'false' } })
})
afterAll(() => cluster.close())

const scrub = (...args) => callCli(['scrub', ...args, '--bootstrap', cluster.bootstrap])
const segment = (id, folder) =>
  join(cluster.nodes.find((node) => node.id === id).data, folder, `${'0'.repeat(20)}.log`)
const corrupt = (path) => damageFile(path, { kind: 'flipped-bit', position: 70, bit: 0 })

async function fill(name) {
  const { bootstrap } = cluster
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  await admin.createTopics([{ name, partitions: 1, replicationFactor: 3 }])
  for (const value of ['first record', 'second record']) await producer.send(name, { value })
}

test('a scrub repairs a replica on a broker and the metadata log on a controller', async () => {
  await fill('orders')
  corrupt(segment(2, 'orders-0'))
  corrupt(segment(102, '__cluster_metadata-0'))
  const { code, stdout } = await scrub('start', '--wait', '--output', 'json')
  const { nodes } = JSON.parse(stdout)
  expect(
    nodes.map((node) => `${node.nodeId}: ${node.partitions.repaired} ${node.metadata.repaired}`),
  ).toEqual(['1: 0 0', '2: 1 0', '3: 0 0', '101: 0 0', '102: 0 1', '103: 0 0'])
  expect(code).toBe(0)
  expect(readFileSync(segment(2, 'orders-0'))).toEqual(readFileSync(segment(1, 'orders-0')))
  expect((await scrub('status', '--broker', '102')).stdout).toMatch(
    /UNREPAIRED\n102 +disabled .* ago +1 +1 +0\n$/,
  )
})

test('records without an intact copy fail the wait, and are listed with the remedy', async () => {
  await fill('lost')
  for (const id of [1, 2, 3]) corrupt(segment(id, 'lost-0'))
  const { code, stdout, stderr } = await scrub('start', '--topic', 'lost', '--wait')
  expect(stdout).toContain('node 3: lost-0 is corrupt at offsets 0 to 0, with no intact copy')
  expect(stdout).toContain('millrace log repair')
  expect(stdout).toContain('docs/operate/corruption.md#no-intact-copy-is-left')
  expect([code, stderr]).toEqual([1, expect.stringContaining('3 corrupt ranges could not be repaired')])
})

test.each([
  ['--topic', 'typo', 'knows no topic typo'],
  ['--broker', '9', 'neither a broker nor a voter'],
])('%s %s is rejected', async (flag, value, message) => {
  expect(await scrub('start', flag, value)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(message),
  })
})
