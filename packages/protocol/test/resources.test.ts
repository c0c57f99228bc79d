import { type Uuid } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import {
  type ApiName,
  apiNames,
  apiOf,
  permissionRulesOf,
  type RequestInputOf,
  resourcesOf,
} from '../src/apis.ts'
import { decodeNativeRequest, encodeNativeRequest } from '../src/native/frame.ts'
import type { ListenerType } from '../src/schema/route.ts'
import fc from 'fast-check'
import { arbitraryBody } from './arbitrary-message.ts'

const TOPIC_ID = 'MTIzNDU2Nzg5MDEyMzQ1Ng' as Uuid

/** One line for each resource of the request as a node decodes it. `*` stands for all of a type. */
function uses<N extends ApiName>(
  api: N,
  version: number,
  body: RequestInputOf<N>,
  listener: ListenerType = 'broker',
): string[] {
  const frame = Buffer.concat(encodeNativeRequest(api, version, { correlationId: 1, clientId: null }, body))
  const request = decodeNativeRequest(frame.subarray(4))
  if (request.kind !== 'request') throw new Error(`${api} was not decoded: ${request.kind}`)
  return resourcesOf(request.api, request.body, { version, listener }).map(
    ({ operation, type, name, topicId }) => `${operation} ${type} ${topicId ?? name ?? '*'}`,
  )
}

describe('the resources of a request', () => {
  it('include each topic that is written, and the transaction', () => {
    const topicData = ['a', 'b'].map((name) => ({ name, partitionData: [] }))
    expect(uses('Produce', 9, { transactionalId: 't', acks: -1, timeoutMs: 1, topicData })).toEqual([
      'Write transactional-id t',
      'Write topic a',
      'Write topic b',
    ])
  })

  it('are topics for the fetch of a consumer, and the cluster for that of a replica', () => {
    const fetch = { maxWaitMs: 0, minBytes: 0, topics: [{ topicId: TOPIC_ID, partitions: [] }] }
    const ofReplica = ['ClusterAction cluster kafka-cluster']
    expect(uses('Fetch', 17, fetch)).toEqual([`Read topic ${TOPIC_ID}`])
    expect(uses('Fetch', 17, { ...fetch, replicaState: { replicaId: 0 as never } })).toEqual(ofReplica)
    expect(uses('Fetch', 13, { ...fetch, replicaId: 0 as never })).toEqual(ofReplica)
    expect(uses('Fetch', 17, { ...fetch, replicaState: { replicaId: -2 as never } })).toEqual(ofReplica)
    expect(uses('Fetch', 17, fetch, 'controller')).toEqual(ofReplica)
  })

  it("are the transaction and its topics for a producer's AddPartitionsToTxn, and the cluster for a broker's", () => {
    const request = { v3AndBelowTransactionalId: 't', v3AndBelowTopics: [{ name: 'a', partitions: [0] }] }
    expect(uses('AddPartitionsToTxn', 3, request)).toEqual(['Write transactional-id t', 'Write topic a'])
    expect(uses('AddPartitionsToTxn', 4, request)).toEqual(['ClusterAction cluster kafka-cluster'])
  })

  it('stand for all topics if the request asks for all', () => {
    expect(uses('Metadata', 0, { topics: [] })).toEqual(['Describe topic *'])
    expect(uses('Metadata', 1, { topics: null })).toEqual(['Describe topic *'])
    expect(uses('Metadata', 1, { topics: [] })).toEqual([])
  })

  it('come from the fields that the version uses, although the native wire carries all', () => {
    const both = { groupId: 'old', topics: null, groups: [{ groupId: 'new', topics: [] }] }
    expect(uses('OffsetFetch', 7, both)).toEqual(['Describe group old', 'Describe topic *'])
    expect(uses('OffsetFetch', 8, both)).toEqual(['Describe group new', 'Describe topic *'])
  })

  it("are the cluster for a broker's configuration", () => {
    const resources = [2, 4].map((resourceType) => ({ resourceType, resourceName: '1', configs: [] }))
    expect(uses('IncrementalAlterConfigs', 1, { resources })).toEqual([
      'AlterConfigs topic 1',
      'AlterConfigs cluster kafka-cluster',
    ])
  })

  it.for(apiNames)('of %s are a listing only if something filters the answer', (name) => {
    const { request, served } = apiOf(name)
    const { visible, isCheckedByHandler } = permissionRulesOf(name)
    const isListing = (body: unknown): boolean =>
      resourcesOf(name, body as never, { version: served.max, listener: 'broker' }).some(
        (use) => use.name === null,
      )
    const isFiltered = visible !== undefined || isCheckedByHandler === true
    expect(isFiltered || !fc.sample(arbitraryBody(request, served.max), 10).some(isListing)).toBe(true)
  })

  it.for(
    apiNames.filter((name) => apiOf(name).servedBy.broker === undefined && apiOf(name).servedBy.controller),
  )('are the cluster for %s, which only nodes send', (name) => {
    const { request, served } = apiOf(name)
    fc.assert(
      fc.property(arbitraryBody(request, served.max), (body) => {
        const found = resourcesOf(name, body as never, { version: served.max, listener: 'controller' })
        expect(found).toMatchObject([{ operation: 'ClusterAction', type: 'cluster' }])
      }),
      { numRuns: 5 },
    )
  })
})
