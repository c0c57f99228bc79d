import { setImmediate as turn } from 'node:timers/promises'
import { MessageChannel } from 'node:worker_threads'
import { afterEach, describe, expect, it } from 'vitest'
import { BufferPool, offset, timestampMs, ZERO_UUID } from '@millrace/base'
import { nodeTimers } from '@millrace/base/node'
import { localRequester } from '@millrace/net'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type ProduceCalls, ProduceLink, type ProduceLinkOptions } from '../../src/forwarding/produce-link.ts'
import { SliceContext } from '../../src/forwarding/slice-context.ts'
import { threadPort } from '../../src/node/thread-port.ts'
import { RpcChannel } from '../../src/thread/rpc-channel.ts'

type Request = RequestOf<'Produce'>
type Response = ResponseInputOf<'Produce'>

const channels: RpcChannel<ProduceCalls, ProduceCalls>[] = []
afterEach(() => {
  for (const channel of channels.splice(0)) channel.close()
})

function linked(handle: ProduceLinkOptions['handle'], writeStaged = (): void => {}) {
  const { port1, port2 } = new MessageChannel()
  const [near, far] = [port1, port2].map((port) => {
    const pool = new BufferPool({ maxPooledBytes: 1 << 24 })
    const link = new ProduceLink({ timers: nodeTimers, pool, channel: () => channel, handle, writeStaged })
    const channel: (typeof channels)[number] = new RpcChannel(threadPort(port), nodeTimers, link.calls)
    channels.push(channel)
    return { pool, link, channel }
  })
  const send = (request: Request, requester = localRequester('a', 9)) =>
    near!.link.send(request, new SliceContext({ requester, receivedAtMs: 0 }, null))
  return { send, pool: near!.pool, farChannel: far!.channel }
}

function requestWith(...topics: (Buffer | null)[][]): Request {
  const topicData = topics.map((batches, at) => ({
    name: `t${at}`,
    topicId: ZERO_UUID,
    partitionData: batches.map((records, index) => ({ index: 10 + index, records })),
  }))
  return { transactionalId: 'x', acks: -1, timeoutMs: 700, topicData }
}

function responseTo({ topicData }: Request, errorCode: number = ErrorCode.NONE): Response {
  const responses = topicData.map(({ name, topicId, partitionData }, at) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({
      index,
      errorCode,
      baseOffset: offset(2 ** 40 + index),
      logAppendTimeMs: timestampMs(at),
      logStartOffset: offset(index),
      recordErrors: [],
      errorMessage: errorCode === ErrorCode.NONE ? null : 'why',
    })),
  }))
  return { responses }
}

describe('ProduceLink', () => {
  it.each([ErrorCode.NONE, ErrorCode.CORRUPT_MESSAGE])(
    'delivers a request and its response with error code %i unchanged',
    async (errorCode) => {
      const request = requestWith([Buffer.from('one'), null, Buffer.alloc(0)], [], [Buffer.from('two')])
      const received: Request[] = []
      const { send } = linked((slice) => {
        received.push(slice)
        return Promise.resolve(responseTo(slice, errorCode))
      })
      expect(await send(request)).toEqual(responseTo(request, errorCode))
      expect(received).toEqual([request])
    },
  )

  it('keeps the batches intact until they are written, even if the response comes first, and then reuses the buffer', async () => {
    const staged: Buffer[] = []
    const written: string[] = []
    const { send, pool } = linked(
      (slice) => {
        staged.push(slice.topicData[0]!.partitionData[0]!.records!)
        return Promise.resolve(responseTo(slice))
      },
      () => written.push(...staged.splice(0).map(String)),
    )
    const values = ['a', 'b', 'c'].map((letter) => letter.repeat(30_000))
    for (const value of values) {
      const records = Buffer.from(value)
      const response = send(requestWith([records]))
      records.fill(0)
      await response
      while (pool.pooledBytes === 0) await turn()
    }
    expect(written).toEqual(values)
    expect(pool.pooledBytes).toBe(32 * 1024)
  })

  it('returns large buffers while their requests still wait for the followers', async () => {
    const { send, pool, farChannel } = linked(() => new Promise(() => {}))
    const response = send(requestWith([Buffer.alloc(1 << 20)]))
    while (pool.pooledBytes === 0) await turn()
    expect(pool.pooledBytes).toBe(1 << 20)
    farChannel.close()
    expect(await response).toBeNull()
  })

  it('gives each slice its own requester, when there are more than it remembers', async () => {
    const seen: (string | null)[] = []
    const { send } = linked((slice, { requester }) => {
      seen.push(requester.clientId)
      return Promise.resolve(responseTo(slice))
    })
    const requesters = Array.from({ length: 600 }, (_, id) => localRequester(String(id), 9))
    const order = requesters.flatMap((requester, id) => [requester, requesters[id >> 1]!, requesters[0]!])
    await Promise.all(order.map((requester) => send(requestWith([null]), requester)))
    expect(seen).toEqual(order.map(({ clientId }) => clientId))
  })

  it('rejects a slice whose handler throws, and handles the next', async () => {
    let calls = 0
    const { send } = linked((slice) => {
      if (calls++ === 0) throw new Error('a bug')
      return Promise.resolve(responseTo(slice))
    })
    const request = requestWith([null])
    await expect(send(request)).rejects.toThrow('a bug')
    expect(await send(request)).toEqual(responseTo(request))
  })
})
