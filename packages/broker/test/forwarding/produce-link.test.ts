import { MessageChannel } from 'node:worker_threads'
import { afterEach, describe, expect, it } from 'vitest'
import { offset, timestampMs, ZERO_UUID } from '@millrace/base'
import { nodeTimers } from '@millrace/base/node'
import { localRequester } from '@millrace/net'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { BatchRing } from '../../src/forwarding/batch-ring.ts'
import { type ProduceCalls, ProduceLink, type ProduceLinkOptions } from '../../src/forwarding/produce-link.ts'
import { SliceContext } from '../../src/context/slice-context.ts'
import { threadPort } from '../../src/node/thread-port.ts'
import { RpcChannel } from '../../src/thread/rpc-channel.ts'

type Request = RequestOf<'Produce'>
type Response = ResponseInputOf<'Produce'>

const RING_BYTES = 3000

const channels: RpcChannel<ProduceCalls, ProduceCalls>[] = []
afterEach(() => {
  for (const channel of channels.splice(0)) channel.close()
})

function linked(
  handle: ProduceLinkOptions['handle'],
  writeStaged = (): void => {},
  ring = new BatchRing(RING_BYTES),
) {
  const { port1, port2 } = new MessageChannel()
  const [near, far] = [port1, port2].map((port) => {
    const link = new ProduceLink({ timers: nodeTimers, ring, channel: () => channel, handle, writeStaged })
    const channel: (typeof channels)[number] = new RpcChannel(threadPort(port), nodeTimers, link.calls, () =>
      link.close(),
    )
    channels.push(channel)
    return { link, channel }
  })
  const send = (request: Request, requester = localRequester('a', 9)) =>
    near!.link.send(request, new SliceContext({ requester, receivedAtMs: 0 }, null))
  return { send, farChannel: far!.channel }
}

/** A link to a shard that responds at once, and reads the batches only when it writes them. */
function linkedToLog(ring?: BatchRing) {
  const staged: Buffer[] = []
  const written: { value: string; isShared: boolean }[] = []
  const link = linked(
    (slice) => {
      staged.push(slice.topicData[0]!.partitionData[0]!.records!)
      return Promise.resolve(responseTo(slice))
    },
    () => {
      for (const batch of staged.splice(0))
        written.push({ value: String(batch), isShared: batch.buffer instanceof SharedArrayBuffer })
    },
    ring,
  )
  return { ...link, written }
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

  it('keeps the batches intact and in order until they are written, also those for which the ring has no room', async () => {
    const { send, written } = linkedToLog()
    const values = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(RING_BYTES / 3))
    const sendAndReuse = (value: string) => {
      const records = Buffer.from(value)
      const response = send(requestWith([records]))
      records.fill(0)
      return response
    }
    await Promise.all(values.slice(0, 3).map(sendAndReuse))
    await sendAndReuse(values[3]!)
    expect(written.map(({ value }) => value)).toEqual(values)
    expect(written.map(({ isShared }) => isShared)).toEqual([true, true, false, true])
  })

  it('releases the ring while its requests still wait for the followers', async () => {
    const ring = new BatchRing(RING_BYTES)
    const written = Promise.withResolvers<void>()
    const { send } = linked(() => new Promise(() => {}), written.resolve, ring)
    void send(requestWith([Buffer.alloc(RING_BYTES / 2)]))
    expect(ring.tryReserve(RING_BYTES / 2)).toBeNull()
    await written.promise
    expect(ring.tryReserve(RING_BYTES / 2)).not.toBeNull()
  })

  it('goes on with the other shards after one has died with a region', async () => {
    const ring = new BatchRing(RING_BYTES)
    const [dying, living] = [linkedToLog(ring), linkedToLog(ring)]
    const [before, after] = ['b', 'a'].map((letter) => letter.repeat(RING_BYTES / 2))
    const lost = requestWith([Buffer.alloc(RING_BYTES / 2)])
    await living.send(requestWith([Buffer.from(before!)]))
    dying.farChannel.close()
    expect(await dying.send(lost)).toBeNull()
    expect(await dying.send(lost)).toBeNull()
    await living.send(requestWith([Buffer.from(after!)]))
    expect(living.written).toEqual([before, after].map((value) => ({ value, isShared: true })))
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
