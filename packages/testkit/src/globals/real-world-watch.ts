/** Detects real I/O and timers in simulated code. They can never complete, because a simulation blocks Node's event loop. */
import { createHook } from 'node:async_hooks'

const NETWORK_MESSAGE =
  "uses the real network, which stands still in a simulation. Only Millrace's clients work here: use fakes for other services, or startCluster"
const FILE_MESSAGE =
  'waits for a real file, which never completes in a simulation. Use the file before simulate, or with a synchronous call'
const PROCESS_MESSAGE =
  'starts a real process or thread, which never completes in a simulation. Use a fake, or startCluster'
const TIMER_MESSAGE =
  'sets a real timer, which never fires in a simulation. Call the global setTimeout, not a copy that was taken before simulate'

const MESSAGE_BY_RESOURCE_TYPE: ReadonlyMap<string, string> = new Map([
  ['TCPWRAP', NETWORK_MESSAGE],
  ['TCPSERVERWRAP', NETWORK_MESSAGE],
  ['PIPECONNECTWRAP', NETWORK_MESSAGE],
  ['GETADDRINFOREQWRAP', NETWORK_MESSAGE],
  ['QUERYWRAP', NETWORK_MESSAGE],
  ['HTTPCLIENTREQUEST', NETWORK_MESSAGE],
  ['FSREQCALLBACK', FILE_MESSAGE],
  ['FSREQPROMISE', FILE_MESSAGE],
  ['PROCESSWRAP', PROCESS_MESSAGE],
  ['WORKER', PROCESS_MESSAGE],
  ['Timeout', TIMER_MESSAGE],
  ['Immediate', TIMER_MESSAGE],
])

/** The stack depth to capture: enough to reach the user's code below Node's internal frames. */
const FRAMES_MAX = 40

/**
 * The async resource types of thread pool jobs. Creating such a resource is not reported as an error, because harmless
 * synchronous calls create them too.
 */
const THREAD_POOL_TYPES =
  /^(?:ZLIB|(?:HASH|SIGN|CIPHER|DERIVEBITS|KEY\w+|PBKDF2|SCRYPT|ARGON2|RANDOM\w+|CHECKPRIME)REQUEST)$/
const TRACKED_JOBS_MAX = 64

interface ThreadPoolJob {
  readonly type: string
  /** Node puts the callback here when the call is asynchronous. */
  readonly resource: { readonly ondone?: unknown; readonly cb?: unknown }
  readonly stack: string
}

export interface RealWorldWatch {
  /** Returns one line per call site that started asynchronous thread pool work, which can't finish in a simulation. */
  describePendingJobs(): string[]
  end(): void
}

/** @param onUse gets an error with the stack of the call */
export function watchRealWorld(onUse: (error: Error) => void): RealWorldWatch {
  let jobs: ThreadPoolJob[] = []
  function init(_id: number, type: string, _trigger: number, resource: object): void {
    if (type !== 'PROMISE' && THREAD_POOL_TYPES.test(type)) {
      if (jobs.length >= TRACKED_JOBS_MAX) jobs = jobs.filter(isAsyncJob).slice(0, TRACKED_JOBS_MAX / 2)
      jobs.push({ type, resource, stack: captureCallerStack(init) })
    }
    const problem = MESSAGE_BY_RESOURCE_TYPE.get(type)
    if (problem === undefined) return
    const frames = userFramesOf(captureCallerStack(init))
    // Allow real timers from `node_modules`, because test runners set them, for example when a test prints.
    if (problem === TIMER_MESSAGE && (frames[0]?.includes('node_modules') ?? true)) return
    const error = new Error(`the code ${problem}`)
    error.stack = [String(error), ...frames].join('\n')
    onUse(error)
  }
  // Promises are of no interest here, and tracking them slows each one. A Node without this option ignores it.
  const options = { init, trackPromises: false }
  const hook = createHook(options).enable()
  return {
    describePendingJobs: () => [...new Set(jobs.filter(isAsyncJob).map(describeJob))],
    end: () => void hook.disable(),
  }
}

function isAsyncJob({ resource, stack }: ThreadPoolJob): boolean {
  // `crypto.subtle` is always asynchronous but sets no callback, so it is recognized by its stack.
  return (
    stack.includes('node:internal/crypto/webcrypto') || typeof (resource.ondone ?? resource.cb) === 'function'
  )
}

function describeJob({ type, stack }: ThreadPoolJob): string {
  const what = type === 'ZLIB' ? 'asynchronous zlib' : `crypto.subtle or asynchronous crypto (${type})`
  return `${what} ${userFramesOf(stack)[0]?.trim() ?? ''}`.trim()
}

function captureCallerStack(callee: (...args: never[]) => void): string {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = FRAMES_MAX
  const trace = new Error()
  Error.captureStackTrace(trace, callee)
  Error.stackTraceLimit = stackTraceLimit
  return trace.stack ?? ''
}

function userFramesOf(stack: string): string[] {
  return stack.split('\n').filter((line) => /:\d+\)?$/.test(line) && !/[ (]node:/.test(line))
}
