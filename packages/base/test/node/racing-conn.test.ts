/** A server with a full accept queue looks far away: the kernel drops the first packet, and the retry comes a second later. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import dns from 'node:dns'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { Worker } from 'node:worker_threads'
import { nodeNet } from '@millrace/base/node'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'

const ECHO_SERVER = `
const { parentPort, workerData } = require('node:worker_threads')
const server = require('node:net').createServer((socket) => socket.on('error', () => socket.destroy()).pipe(socket))
server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
  parentPort.postMessage(server.address().port)
  Atomics.wait(workerData, 0, 0)
})`

/** Dials a name with a slow first address and a second one that refuses. Resolves when Node has dropped the first. */
async function dialSlowServer() {
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const server = new Worker(ECHO_SERVER, { eval: true, execArgv: [], workerData: gate })
  const [port] = (await once(server, 'message')) as [number]
  const queued = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')]
  await Promise.all(queued.map((socket) => once(socket, 'connect')))
  const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }))
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation((...call: unknown[]) => process.nextTick(call.at(-1) as () => void, null, addresses))
  const sockets: Socket[] = []
  const onSocket = (message: unknown): void => void sockets.push((message as { socket: Socket }).socket)
  subscribe('net.client.socket', onSocket)
  onTestFinished(async () => {
    lookup.mockRestore()
    unsubscribe('net.client.socket', onSocket)
    for (const socket of [...queued, ...sockets]) socket.destroy()
    await server.terminate()
  })
  const events: string[] = []
  const conn = nodeNet().dial(
    { host: 'localhost', port },
    {
      onOpen: () => void events.push('open'),
      onData: (chunk) => void events.push(chunk.toString()),
      onClose: (reason) => void events.push(reason),
    },
  )
  await once(sockets[0]!, 'connectionAttemptTimeout')
  const accept = (): void => {
    Atomics.store(gate, 0, 1)
    Atomics.notify(gate, 0)
  }
  return { conn, events, sockets, accept }
}

// Other kernels treat a full queue differently.
describe.runIf(process.platform === 'linux')('a name with several addresses', () => {
  test('is reached at one that takes longer than Node waits', async () => {
    const { conn, events, accept } = await dialSlowServer()
    conn.write([Buffer.from('early')])
    accept()
    await vi.waitFor(() => expect(events).toEqual(['open', 'early']), WAIT_MS)
  })

  test('leaves no dial behind when it is given up, and closes once', async () => {
    const { conn, events, sockets } = await dialSlowServer()
    const closed = sockets.map((socket) => new Promise((resolve) => socket.once('close', resolve)))
    conn.destroy()
    expect(await Promise.all(closed)).toHaveLength(2)
    expect(events).toEqual(['local'])
  })
})
