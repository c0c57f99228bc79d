/**
 * A TCP proxy that makes a server on loopback as slow as S3: each answer begins late, and each connection has a limited
 * bandwidth. It runs in a thread of its own, because the benchmark's main thread is the reader.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'

export interface Distance {
  readonly latencyMs: number
  readonly bytesPerSecond: number
}

interface Plan extends Distance {
  readonly serverPort: number
}

const READ_BYTES = 256 * 1024

export async function startDistantServer(
  endpoint: string,
  distance: Distance,
): Promise<{ readonly endpoint: string } & AsyncDisposable> {
  const plan: Plan = { ...distance, serverPort: Number(new URL(endpoint).port) }
  const worker = new Worker(import.meta.filename, { workerData: plan })
  const [port] = (await once(worker, 'message')) as [number]
  return {
    endpoint: `http://127.0.0.1:${port}`,
    [Symbol.asyncDispose]: async () => void (await worker.terminate()),
  }
}

function relay(client: Socket, { serverPort, latencyMs, bytesPerSecond }: Plan): void {
  /** The time at which the connection has delivered all that it has got. */
  let freeAtMs = 0
  const buffer = Buffer.allocUnsafe(READ_BYTES)
  const forward = async (bytes: number): Promise<void> => {
    freeAtMs += (1000 * bytes) / bytesPerSecond
    const waitMs = freeAtMs - performance.now()
    if (waitMs >= 1) await delay(waitMs)
    client.write(buffer.subarray(0, bytes), () => server.resume())
  }
  const callback = (bytes: number): boolean => {
    void forward(bytes)
    return false
  }
  const server = connect({ host: '127.0.0.1', port: serverPort, noDelay: true, onread: { buffer, callback } })
  client.on('data', () => (freeAtMs = performance.now() + latencyMs)).pipe(server)
  // A reset is one of the ways in which a side closes.
  for (const event of ['close', 'error']) {
    client.on(event, () => server.destroy())
    server.on(event, () => client.destroy())
  }
}

if (!isMainThread) {
  const proxy = createServer({ noDelay: true }, (client) => relay(client, workerData as Plan))
  proxy.listen(0, '127.0.0.1', () => parentPort!.postMessage((proxy.address() as AddressInfo).port, []))
}
