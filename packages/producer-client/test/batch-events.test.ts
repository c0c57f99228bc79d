import { expect, it, onTestFinished } from 'vitest'
import { onClientEvent } from '../src/index.ts'
import { refuseProduce, warmRig } from './producer-rig.ts'

it.each([
  ['produce', { baseOffset: 1, recordCount: 1 }],
  ['produce-error', { error: { code: 'INVALID_RECORD' }, recordCount: 1 }],
])('a program may listen to %s alone', async (name, expected) => {
  const { cluster, producer } = await warmRig({ clientId: 'listened', batchBytesMax: 1 })
  const events = []
  const stop = onClientEvent(name, (event) => event.client.clientId === 'listened' && events.push(event))
  onTestFinished(stop)
  refuseProduce(cluster, 'INVALID_RECORD')
  for (const value of ['refused', 'stored'])
    await cluster.until(Promise.allSettled([producer.send('flights', { value })]))
  expect(events).toMatchObject([expected])
})
