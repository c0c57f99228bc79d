import { MessageChannel } from 'node:worker_threads'
import { afterEach, describe, expect, it } from 'vitest'
import { nodeTimers } from '@millrace/base/node'
import { threadPort } from '../../src/node/thread-port.ts'
import { RpcChannel, PortClosedError, RemoteError } from '../../src/thread/rpc-channel.ts'
import type { Port } from '../../src/thread/port.ts'

interface Adder {
  add(numbers: readonly [number, number]): number
  sum(bytes: Uint8Array): number
  append(value: number): readonly number[]
  fail(code: string): void
  never(argument: undefined): void
}
interface Nothing {
  nothing(argument: undefined): void
}

const open: RpcChannel<Adder, Nothing>[] = []
afterEach(() => {
  for (const calls of open.splice(0)) calls.close()
})

function joined() {
  const { port1, port2 } = new MessageChannel()
  const messages: unknown[] = []
  const counting: Port = {
    ...threadPort(port1),
    post: (message, transfer) => {
      messages.push(message)
      port1.postMessage(message, transfer)
    },
  }
  const appended: number[] = []
  const near = new RpcChannel<Adder, Nothing>(counting, nodeTimers, { nothing() {} })
  const far = new RpcChannel<Nothing, Adder>(threadPort(port2), nodeTimers, {
    add: ([a, b]) => a + b,
    sum: (bytes) => bytes.reduce((sum, byte) => sum + byte, 0),
    append(value) {
      appended.push(value)
      return [...appended]
    },
    fail(code) {
      throw Object.assign(new Error(`it failed: ${code}`), { code })
    },
    never: () => new Promise(() => {}),
  })
  open.push(near)
  return { near, far, messages }
}

describe('Calls', () => {
  it('answers every call with its own answer, and sends the calls of one turn as one message', async () => {
    const { near, messages } = joined()
    const answers = await Promise.all(Array.from({ length: 100 }, (_, i) => near.call('add', [i, 1])))
    expect(answers).toEqual(Array.from({ length: 100 }, (_, i) => i + 1))
    expect(messages).toHaveLength(1)
  })

  it('delivers notifications in order with calls, and drops them after the port has closed', async () => {
    const { near, messages } = joined()
    near.notify('append', 1)
    const appended = near.call('append', 2)
    near.notify('append', 3)
    expect(await appended).toEqual([1, 2])
    expect(await near.call('append', 4)).toEqual([1, 2, 3, 4])
    near.close()
    near.notify('append', 5)
    await new Promise<void>((resolve) => nodeTimers.endOfTurn(resolve))
    expect(messages).toHaveLength(2)
  })

  it('hands memory over instead of copying it', async () => {
    const { near } = joined()
    const memory = new Uint8Array(100_000).fill(7)
    expect(await near.call('sum', memory, [memory.buffer])).toBe(700_000)
    expect(memory.byteLength).toBe(0)
  })

  it('rejects a call that the other side could not answer, with its message and code', async () => {
    const { near } = joined()
    const failure: unknown = await near.call('fail', 'EADDRINUSE').catch((error: unknown) => error)
    expect(failure).toBeInstanceOf(RemoteError)
    expect(failure).toMatchObject({ message: 'it failed: EADDRINUSE', code: 'EADDRINUSE' })
  })

  it('rejects what waits when the other side goes away, and every later call at once', async () => {
    const { near, far } = joined()
    const waiting = near.call('never', undefined)
    await near.call('add', [1, 1])
    far.close()
    await expect(waiting).rejects.toBeInstanceOf(PortClosedError)
    await expect(near.call('add', [1, 1])).rejects.toBeInstanceOf(PortClosedError)
  })
})
