import { describe, expectTypeOf, it } from 'vitest'
import type { LeaderEpoch, NodeId, Offset, TimestampMs, Uuid } from '@millrace/base'
import type { ApiNameOn } from '../src/apis.ts'
import type { RequestInputOf, RequestOf, ResponseInputOf, ResponseOf } from '../src/apis.ts'
import type { ControllerHandlers, Handlers } from '../src/handlers.ts'

type OrNull<T> = T | null

describe('the types of a declaration', () => {
  it('are flat objects with every field when decoded', () => {
    expectTypeOf<RequestOf<'Produce'>>().toEqualTypeOf<{
      transactionalId: string | null
      acks: number
      timeoutMs: number
      topicData: {
        name: string
        topicId: Uuid
        partitionData: { index: number; records: OrNull<Buffer> }[]
      }[]
    }>()
    expectTypeOf<ResponseOf<'ListOffsets'>>().toEqualTypeOf<{
      throttleTimeMs: number
      topics: {
        name: string
        partitions: {
          partitionIndex: number
          errorCode: number
          oldStyleOffsets: Offset[]
          skipped: { count: number; nextOffset: Offset }[]
          timestamp: TimestampMs
          offset: Offset
          leaderEpoch: LeaderEpoch
        }[]
      }[]
    }>()
  })

  it('let fields with a default be left out for encoding', () => {
    expectTypeOf<RequestInputOf<'CreatePartitions'>>().toEqualTypeOf<{
      readonly topics: readonly {
        readonly name: string
        readonly count: number
        readonly assignments?: readonly { readonly brokerIds: readonly NodeId[] }[] | null | undefined
      }[]
      readonly timeoutMs: number
      readonly validateOnly?: boolean | undefined
    }>()
  })

  it('let what was decoded be encoded again', () => {
    expectTypeOf<RequestOf<'Fetch'>>().toExtend<RequestInputOf<'Fetch'>>()
    expectTypeOf<ResponseOf<'Metadata'>>().toExtend<ResponseInputOf<'Metadata'>>()
  })

  it('keep offsets, epochs and ids apart', () => {
    expectTypeOf<RequestOf<'OffsetForLeaderEpoch'>['replicaId']>().toEqualTypeOf<NodeId>()
    expectTypeOf<number>().not.toExtend<RequestOf<'OffsetForLeaderEpoch'>['replicaId']>()
    expectTypeOf<Offset>().not.toExtend<LeaderEpoch>()
  })
})

describe('the list of handlers', () => {
  type AllBut<N extends string> = Omit<Handlers<null>, N>

  it('is complete only with a handler for each API', () => {
    expectTypeOf<Handlers<null>>().toExtend<Handlers<null>>()
    expectTypeOf<AllBut<'Metadata'>>().not.toExtend<Handlers<null>>()
    expectTypeOf<keyof Handlers<null>>().toEqualTypeOf<ApiNameOn<'broker'>>()
    expectTypeOf<keyof ControllerHandlers<null>>().toEqualTypeOf<ApiNameOn<'controller'>>()
    expectTypeOf<Omit<ControllerHandlers<null>, 'Vote'>>().not.toExtend<ControllerHandlers<null>>()
  })

  it('asks a broker for nothing that only controllers serve, and the other way round', () => {
    expectTypeOf<'Vote'>().not.toExtend<ApiNameOn<'broker'>>()
    expectTypeOf<'Produce'>().not.toExtend<ApiNameOn<'controller'>>()
    expectTypeOf<'DescribeQuorum'>().toExtend<ApiNameOn<'broker'> & ApiNameOn<'controller'>>()
  })

  it('knows which part of a node serves each API', () => {
    expectTypeOf<ApiNameOn<'broker', 'every-shard'>>().toEqualTypeOf<
      'DescribeLogDirs' | 'CutBackup' | 'RestorePartitions'
    >()
    expectTypeOf<'Fetch'>().toExtend<ApiNameOn<'broker', 'any-shard'> & ApiNameOn<'controller', 'quorum'>>()
    expectTypeOf<'SaslAuthenticate'>().toExtend<ApiNameOn<'broker'> & ApiNameOn<'controller'>>()
  })
})
