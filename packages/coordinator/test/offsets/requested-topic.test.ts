/** From version 10 on, OffsetCommit and OffsetFetch name topics by id. The native wire carries a name as well. */
import { ZERO_UUID } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { GroupDriver, topicsNamed } from '../group-driver.ts'
import { commit, committed } from '../members.ts'

const { UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION } = ErrorCode
const KNOWN = topicsNamed(['t']).byName('t')!.id
const DELETED = topicsNamed(['t'], 1).byName('t')!.id

/** Bypasses Kafka's codec, which drops either the name or the id. @returns the first partition of the response */
function askNatively(driver: GroupDriver, api: string, version: number, body: object) {
  const event = { kind: 'request', requestId: 0, request: { api, version, body }, requester: {} }
  let effects = driver.core.step(driver.now, event as never)
  if (effects.at(-1)!.kind === 'append')
    effects = driver.core.step(driver.now, { kind: 'appended', endOffset: 2 as never })
  const { response } = effects.find(({ kind }) => kind === 'respond')
  return (response.groups?.[0] ?? response).topics[0].partitions[0]
}

it.each([
  ['a known id', 10, '', KNOWN, 0, 0, 7],
  ['a known id beside another name', 10, 'u', KNOWN, 0, 0, 7],
  ['only a name', 10, 't', ZERO_UUID, 0, 0, 7],
  ['an unknown id', 10, '', DELETED, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_ID, -1],
  ['an unknown id beside a known name', 10, 't', DELETED, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, -1],
  ['an unknown name', 10, 'x', ZERO_UUID, UNKNOWN_TOPIC_OR_PARTITION, 0, -1],
  ['neither', 10, '', ZERO_UUID, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_ID, -1],
  ['an empty name', 9, '', KNOWN, UNKNOWN_TOPIC_OR_PARTITION, 0, -1],
])(
  '%s in version %i reaches the right topic, or none',
  (_, version, name, topicId, commitError, errorCode, offset) => {
    const driver = new GroupDriver()
    commit(driver, 1)
    const partitions = [
      { partitionIndex: 0, committedOffset: 7, committedLeaderEpoch: -1, committedMetadata: '' },
    ]
    const topics = [{ name, topicId, partitions, partitionIndexes: [0] }]
    const body = { groupId: 'g', generationIdOrMemberEpoch: -1, retentionTimeMs: -1, topics }
    expect(askNatively(driver, 'OffsetCommit', version, body).errorCode).toBe(commitError)
    expect(committed(driver)).toBe(commitError === 0 ? 7 : 1)
    expect(askNatively(driver, 'OffsetFetch', version, { groups: [body] })).toMatchObject({
      errorCode,
      committedOffset: offset,
    })
  },
)

it('a fetch of all offsets leaves out replaced topics, and in version 10 those without a known id', () => {
  const driver = new GroupDriver()
  for (const topic of ['t', 'u']) commit(driver, 1, { topic })
  driver.topics = topicsNamed(['t'], 1)
  driver.failOver()
  const all = (version: number) =>
    driver.ask('OffsetFetch', { groups: [{ groupId: 'g', topics: null }] }, version).groups[0]!.topics
  expect([all(9), all(10)]).toMatchObject([[{ name: 'u' }], []])
  commit(driver, 2)
  expect(all(10)).toMatchObject([{ topicId: DELETED, partitions: [{ committedOffset: 2 }] }])
})
