/**
 * Preloaded into every thread of a node. The URL's query names a socket in Linux's abstract namespace. At each connection to it,
 * all threads collect their garbage, and the main thread responds with a `ProbeReport` in JSON.
 *
 * It runs as a copy in another directory, so it imports only Node's modules.
 */
import { errorMonitor } from 'node:events'
import { createServer } from 'node:net'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { BroadcastChannel, isMainThread, threadId } from 'node:worker_threads'

export interface LiveMemory {
  readonly heapBytes: number
  /** Memory outside the heap that belongs to objects in it. */
  readonly bufferBytes: number
}

export interface ProbeReport {
  readonly threads: readonly LiveMemory[]
  /** The errors that have ended threads. A restart frees what a thread has leaked. */
  readonly crashes: readonly string[]
}

type Message = 'measure' | { readonly threadId: number; readonly memory: LiveMemory }

/** A thread that was still starting has missed the request. */
const REPEAT_MS = 3000
/** Compiled code and bytecode come and go as V8 sees fit. */
const CODE_SPACE = /code|trusted/

const channel = new BroadcastChannel('memory-probe')
channel.unref()
let collect: (() => void) | undefined

if (isMainThread) serve()
else
  channel.addEventListener('message', (event) => {
    if ((event as MessageEvent).data === 'measure') post({ threadId, memory: measure() })
  })

function serve(): void {
  /** The memory of each running thread; null until it has responded to the latest request. */
  const threads = new Map<number, LiveMemory | null>()
  const crashes: string[] = []
  let onChange = (): void => {}
  process.on('worker', (worker) => {
    const id = worker.threadId
    threads.set(id, null)
    worker.on(errorMonitor, (error: Error) => crashes.push(String(error)))
    worker.once('exit', () => {
      threads.delete(id)
      onChange()
    })
  })
  channel.addEventListener('message', (event) => {
    const message = (event as MessageEvent).data as Exclude<Message, string>
    if (threads.has(message.threadId)) threads.set(message.threadId, message.memory)
    onChange()
  })
  const server = createServer((socket) => {
    // The soak may end before the response.
    socket.on('error', () => socket.destroy())
    for (const id of threads.keys()) threads.set(id, null)
    const repeat = setInterval(post, REPEAT_MS, 'measure')
    onChange = () => {
      const others = [...threads.values()]
      if (!others.every((memory) => memory !== null)) return
      onChange = () => {}
      clearInterval(repeat)
      socket.end(JSON.stringify({ threads: [measure(), ...others], crashes } satisfies ProbeReport))
    }
    post('measure')
    onChange()
  })
  server.listen(`\0${new URL(import.meta.url).search.slice(1)}`).unref()
}

function post(message: Message): void {
  channel.postMessage(message)
}

function measure(): LiveMemory {
  if (collect === undefined) {
    // Otherwise dead buffers would still count after the collection.
    setFlagsFromString('--no-concurrent-array-buffer-sweeping')
    setFlagsFromString('--expose-gc')
    collect = runInNewContext('gc') as () => void
  }
  collect()
  const spaces = getHeapSpaceStatistics().filter((space) => !CODE_SPACE.test(space.space_name))
  const heapBytes = spaces.reduce((sum, space) => sum + space.space_used_size, 0)
  return { heapBytes, bufferBytes: process.memoryUsage().external }
}
