import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { offset, ZERO_UUID } from '@millrace/base'
import type { Uuid } from '@millrace/base'
import { ErrorCode, routeOf } from '@millrace/protocol'
import type { RequestOf } from '@millrace/protocol'
import { splitRequestByShard } from '../../src/forwarding/partition-slices.ts'
import { TopicTable } from '../../src/view/topic-table.ts'

const OWN = 0
const SHARDS = 3

/** Topics t0 … t3 with partitions that lie on shards as given; −1: unavailable. This shard is number 0. */
function tableOf(topics: readonly (readonly number[])[]): TopicTable {
  const table = new TopicTable(OWN)
  for (const [index, shards] of topics.entries()) {
    const slots = shards.map((shard) =>
      shard < 0 ? { errorCode: ErrorCode.KAFKA_STORAGE_ERROR } : { shard },
    )
    table.add({ name: `t${index}`, id: `id-${index}` as Uuid, slots })
  }
  return table
}

type ProduceRequest = RequestOf<'Produce'>

function produceRequest(
  topics: readonly (readonly [topic: number, partitions: readonly number[]])[],
): ProduceRequest {
  return {
    transactionalId: null,
    acks: -1,
    timeoutMs: 100,
    topicData: topics.map(([topic, partitions]) => ({
      name: `t${topic}`,
      topicId: ZERO_UUID,
      partitionData: partitions.map((index) => ({ index, records: null })),
    })),
  }
}

const named = (request: ProduceRequest): string[] =>
  request.topicData.flatMap(({ name, partitionData }) => partitionData.map(({ index }) => `${name}-${index}`))

describe('split', () => {
  it('leaves a request whole that concerns no other shard, what does not exist included', () => {
    const table = tableOf([[OWN, OWN], [-1]])
    expect(
      splitRequestByShard(
        'Produce',
        produceRequest([
          [0, [0, 1, 7]],
          [1, [0]],
          [9, [0]],
        ]),
        table,
      ),
    ).toBeNull()
  })

  it('puts every partition into exactly one slice, that of its shard, for any request', () => {
    const tables = fc.array(fc.array(fc.integer({ min: -1, max: SHARDS - 1 }), { maxLength: 5 }), {
      maxLength: 4,
    })
    const requests = fc.uniqueArray(fc.tuple(fc.nat(4), fc.uniqueArray(fc.nat(6), { maxLength: 5 })), {
      maxLength: 5,
      selector: ([topic]) => topic,
    })
    fc.assert(
      fc.property(tables, requests, (topics, asked) => {
        const request = produceRequest(asked)
        const slices = splitRequestByShard('Produce', request, tableOf(topics)) ?? new Map([[OWN, request]])
        const all = [...slices.values()].flatMap(named)
        expect(all.toSorted()).toEqual(named(request).toSorted())
        for (const [shard, slice] of slices) {
          for (const { name, partitionData } of slice.topicData) {
            const ofTopic = topics[Number(name.slice(1))] ?? []
            for (const { index } of partitionData) expect(Math.max(OWN, ofTopic[index] ?? OWN)).toBe(shard)
          }
        }
      }),
    )
  })

  it('has the shards of an unanswered produce request answer, because one of them has the connection', () => {
    const request = { ...produceRequest([[0, [0, 1]]]), acks: 0 }
    const slices = splitRequestByShard('Produce', request, tableOf([[OWN, 1]]))!
    expect([...slices.values()].map(({ acks }) => acks)).toEqual([1, 1])
  })
})

describe('merge', () => {
  it('makes one entry of a topic that several shards answered', () => {
    const responseOf = (index: number, baseOffset: number) => ({
      responses: [
        {
          name: 'flights',
          topicId: ZERO_UUID,
          partitionResponses: [{ index, errorCode: 0, baseOffset: offset(baseOffset) }],
        },
      ],
    })
    const { responses } = routeOf('Produce').merge!([responseOf(0, 10), responseOf(1, 20)])
    expect(responses).toHaveLength(1)
    expect(responses[0]!.partitionResponses.map(({ index, baseOffset }) => [index, baseOffset])).toEqual([
      [0, 10],
      [1, 20],
    ])
  })

  it('takes no longer for a topic that was named a hundred thousand times than for as many partitions', () => {
    const partitions = [{ partitionIndex: 0, errorCode: ErrorCode.NONE }]
    const topics = Array.from({ length: 100_000 }, () => ({ name: 'flights', partitions }))
    const merged = routeOf('ListOffsets').merge!([{ topics }, { topics }])
    expect(merged.topics.map((topic) => topic.partitions.length)).toEqual([200_000])
  })
})
