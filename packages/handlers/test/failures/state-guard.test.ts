import { expect, test } from 'vitest'
import { Admin } from '../../../client/src/index.ts'
import { Consumer } from '../../../consumer-client/src/index.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { startEmbeddedServer } from '../../../server/src/index.ts'
import { failureHeaders } from '../../src/failures/failure-headers.ts'
import { FAILURE, LetterRig } from './letter-rig.ts'

const REFUSED = { code: 'GROUP_HAS_STATE', message: expect.stringContaining("to: 'source'") }

test('a group with state gets its letters only through their source partition, and can discard them', async () => {
  const rig = await LetterRig.start(3)
  rig.cluster.createTopic('store.billing._checkpoint', 3)
  rig.add(['first', 'second'], { partition: 2 })
  const letters = rig.consumer.deadLetters()
  await expect(rig.until(letters.plan())).rejects.toMatchObject(REFUSED)
  await expect(rig.redrive()).rejects.toMatchObject(REFUSED)
  await expect(rig.redrive({ edit: () => ({ value: 'new' }) })).rejects.toThrow('with a producer')
  expect([...rig.cluster.topics.keys()].filter((name) => name.startsWith('retry.'))).toEqual([])
  expect(await rig.redrive({ to: 'source', at: { partition: 2, offset: 0 } })).toEqual({ sent: 1 })
  expect([0, 1, 2].map((partition) => rig.values('orders', partition))).toEqual([[], [], ['first']])
  expect(await rig.until(letters.planDiscard())).toMatchObject({ letters: 1 })
  expect(await rig.until(letters.discard())).toEqual({ discarded: 1 })
})

test("another group's checkpoints don't stop a redrive", async () => {
  const rig = await LetterRig.start()
  rig.cluster.createTopic('store.billing.eu._checkpoint')
  rig.add(['letter'])
  expect(await rig.redrive()).toEqual({ sent: 1 })
})

test('commits reveal the state if the caller may not see its topics, but not after those are gone', async () => {
  await using server = await startEmbeddedServer({
    settings: { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' },
  })
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  await using consumer = new Consumer({ bootstrap, group: 'billing' })
  await admin.createTopics(['orders', 'dlq.billing'].map((name) => ({ name, partitions: 1 })))
  await producer.send('dlq.billing', { value: 'letter', headers: failureHeaders(FAILURE) })
  const commit = (metadata: string) =>
    admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 0 }], { metadata })
  const plan = () => consumer.deadLetters().plan()
  await commit(';state:3')
  expect(await plan()).toMatchObject({ letters: 1 })
  await admin.createTopics([{ name: 'store.billing._checkpoint' }])
  await admin.createAcls([
    {
      principal: 'User:other',
      operation: 'all',
      resourceType: 'topic',
      resourceName: 'store.billing._checkpoint',
    },
  ])
  await expect(plan()).rejects.toMatchObject(REFUSED)
  await commit(';tries:1')
  expect(await plan()).toMatchObject({ letters: 1 })
})
