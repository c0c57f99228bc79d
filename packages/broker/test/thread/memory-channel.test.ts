import { MessageChannel } from 'node:worker_threads'
import { nodeEnv, silentLog } from '@millrace/base/node'
import { describe, expect, it } from 'vitest'
import { threadPort } from '../../src/node/thread-port.ts'
import { memoryChannel } from '../../src/thread/memory-channel.ts'
import type { Port } from '../../src/thread/port.ts'

const env = nodeEnv({ log: silentLog })

function nodeChannel(): [Port, Port] {
  const { port1, port2 } = new MessageChannel()
  return [threadPort(port1), threadPort(port2)]
}

function receiveAll(port: Port): Promise<unknown[]> {
  const received: unknown[] = []
  return new Promise((resolve) =>
    port.listen(
      (message) => received.push(message),
      () => resolve(received),
    ),
  )
}

describe.each([
  ["Node's channel", nodeChannel],
  ['a memory channel', () => memoryChannel(env, env)],
])('%s', (_, createChannel) => {
  it('delivers in order what was posted before the close, and closes both ends', async () => {
    const [sender, receiver] = createChannel()
    const ends = Promise.all([receiveAll(sender), receiveAll(receiver)])
    const numbers = Array.from({ length: 20 }, (__, index) => index)
    for (const number of numbers) sender.post(number, [])
    sender.close()
    sender.post('late', [])
    expect(await ends).toEqual([[], numbers])
  })

  it('copies, transfers or shares memory when a message is posted', async () => {
    const [sender, receiver] = createChannel()
    const copied = Buffer.alloc(1, 1)
    const moved = new Uint8Array([2])
    const shared = new Uint8Array(new SharedArrayBuffer(1))
    sender.post([copied, moved, shared], [moved.buffer])
    sender.close()
    expect(moved.buffer.detached).toBe(true)
    copied[0] = shared[0] = 3
    const [views] = (await receiveAll(receiver)) as [Uint8Array[]]
    expect(views.map((view) => view[0])).toEqual([1, 2, 3])
    expect(Buffer.isBuffer(views[0])).toBe(false)
  })
})
