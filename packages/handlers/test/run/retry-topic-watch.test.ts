/** Runs under real ACLs, which the simulator does not have. */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { startCluster } from '../../../testkit/src/index.ts'

const DELAYED = { retry: { attempts: 1, delaysMs: [1000] } }
let cluster

beforeAll(async () => {
  cluster = await startCluster({ secure: true })
  await cluster.createTopic('orders')
})
afterAll(() => cluster.close())

async function memberOf(group, rights) {
  await using admin = new Admin(cluster.admin)
  await admin.createTopics([{ name: `retry.${group}.2000`, partitions: 1 }])
  const user = await cluster.addUser(group, { consume: ['orders'], groups: [group], ...rights })
  const warnings = []
  const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
  const consumer = new Consumer({ ...user, group, log })
  onTestFinished(() => consumer.close())
  return { consumer, warnings }
}

it("the presets let a run read another member's retry topic, and pass a retry on", async () => {
  const { consumer, warnings } = await memberOf('billing', {})
  await using producer = new Producer(cluster.admin)
  const origin = Object.entries({ topic: 'refunds', partition: '0', offset: '3' })
  const headers = Object.fromEntries(origin.map(([name, value]) => [`__dlq.errors.${name}`, value]))
  await producer.send('retry.billing.2000', { value: 'refund', headers, timestamp: Date.now() - 60_000 })
  await consumer.run('orders', () => undefined, DELAYED).ready
  await expect.poll(() => warnings).toContainEqual(expect.stringContaining('is passed on'))
})

it('a run leaves out a retry topic that it may see but not read, and warns', async () => {
  const acls = [{ resourceType: 'topic', resourceName: '*', operation: 'describe' }]
  const { consumer, warnings } = await memberOf('audit', { retryDelaysMs: [1000], acls })
  const run = consumer.run('orders', () => undefined, DELAYED)
  await run.ready
  expect(run.partitions.map(({ topic }) => topic).toSorted()).toEqual(['orders', 'retry.audit.1000'])
  expect(warnings).toContainEqual(expect.stringMatching(/retry.audit.2000.*allow this client to read/))
})

volumeTest(
  "a run warns of a canary's retry topic that is hidden from it, and again after the rollback",
  async () => {
    const { consumer, warnings } = await memberOf('mail', { retryDelaysMs: [1000] })
    await using canary = new Consumer({ ...cluster.admin, group: 'mail' })
    await canary.run('orders', () => undefined, DELAYED).ready
    await consumer.run('orders', () => undefined, DELAYED).ready
    await expect.poll(() => warnings).toContainEqual(expect.stringMatching(/retry.mail.2000.*hidden/))
    await canary.close()
    await expect
      .poll(() => warnings)
      .toContainEqual(expect.stringMatching(/no member.*retry.mail.2000 any more/))
  },
)
