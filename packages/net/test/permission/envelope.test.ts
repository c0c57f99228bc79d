import type { RequestOf } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { localRequester, packRequest, packResponse, unpackRequest, unpackResponse } from '../../src/index.ts'
import { ANN } from './permission-rig.ts'

const BROKER = { ...localRequester('broker-1', 0), principal: 'User:node', isTransitional: true } as const
const CALLER = { ...ANN, remote: { host: '::1', port: 4711 } }
const deletion = packRequest(
  'DeleteTopics',
  5,
  { topicNames: ['a'], timeoutMs: 1 },
  CALLER,
) as RequestOf<'Envelope'>

it("an envelope names its caller, who inherits none of the broker's rights", () => {
  const { request, caller } = unpackRequest(deletion, BROKER)!
  expect(request).toMatchObject({ api: 'DeleteTopics', version: 5, body: { topicNames: ['a'] } })
  expect(caller).toMatchObject({
    principal: 'User:ann',
    remote: { host: '::1' },
    clientId: 'app',
    isForwarded: true,
  })
  expect([caller.isOwn, caller.isTransitional]).toEqual([undefined, undefined])
})

it.for<[string, object]>([
  ['without a principal', { requestPrincipal: null }],
  ['with a cut request', { requestData: deletion.requestData.subarray(0, 5) }],
  ["with a node's request", packRequest('AllocateProducerIds', 0, { brokerId: 1 as never }, CALLER)],
  ['with another envelope', packRequest('Envelope', 0, deletion, CALLER)],
])('an envelope %s is refused', ([, change]) => {
  expect(unpackRequest({ ...deletion, ...change }, BROKER)).toBeNull()
})

it("the controller's response reaches the broker unchanged, and a cut one is an error", () => {
  const response = { responses: [{ name: 'a', errorCode: 3 }] }
  const data = packResponse(unpackRequest(deletion, BROKER)!.request, response).responseData as Buffer
  expect(unpackResponse('DeleteTopics', 5, data)).toMatchObject(response)
  expect(() => unpackResponse('DeleteTopics', 5, data.subarray(0, 6))).toThrow('corrupt')
})
