/** One node of a soak, seen from outside: its resources, and the warnings in its log. */
import { appendFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import type { ClusterNode } from '../../../test/rig/cluster.ts'
import { usageOf } from '../../../test/rig/system.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import type { LiveMemory, ProbeReport } from './memory-probe.ts'
import type { Usage } from './resources.ts'

export interface WatchOptions {
  readonly httpAddress: string
  readonly probeSocket: string
  /** Where the node's log and listings go. */
  readonly directory: string
}

/** The lowest of pino's levels that is reported. */
const WARN = 40

interface LogLine {
  readonly level: number
  readonly msg: string
}

export class WatchedNode {
  /** How often each warning and error was logged. */
  readonly warnings = new Map<string, number>()
  readonly id: number
  readonly #node: ClusterNode
  readonly #options: WatchOptions
  /** The beginning of the paths of its log and its listings. */
  readonly #prefix: string
  #threadCrashes: readonly string[] = []

  constructor(node: ClusterNode, options: WatchOptions) {
    this.id = node.id
    this.#node = node
    this.#options = options
    this.#prefix = join(options.directory, `node-${node.id}`)
  }

  get crashes(): string[] {
    const { endedByItself } = this.#node
    const crashes = this.#threadCrashes.map((error) => `a thread of node ${this.id} crashed: ${error}`)
    return endedByItself === null ? crashes : [...crashes, `node ${this.id} exited (${endedByItself})`]
  }

  /** Counts the warnings in the node's new output, and moves that to a file. */
  readLog(): void {
    const output = this.#node.takeOutput()
    if (output === '') return
    appendFileSync(`${this.#prefix}.log`, output)
    for (const text of output.trimEnd().split('\n')) {
      const { level, msg } = parseLogLine(text)
      const warning = `${level === WARN ? 'warning' : 'error'}: ${msg}`
      if (level >= WARN) this.warnings.set(warning, (this.warnings.get(warning) ?? 0) + 1)
    }
  }

  /** Also saves the list of files and the metrics, which show what has piled up. @throws if the node does not respond */
  async measure(): Promise<Usage> {
    const { pid, data } = this.#node
    const { httpAddress, probeSocket } = this.#options
    const signal = AbortSignal.timeout(WAIT_MS)
    const { threads, crashes } = (await json(connect({ path: `\0${probeSocket}`, signal }))) as ProbeReport
    this.#threadCrashes = crashes
    const response = await fetch(`http://${httpAddress}/metrics`, {
      signal,
      headers: { connection: 'close' },
    })
    const metrics = await response.text()
    if (!response.ok) throw new Error(`/metrics responds with ${response.status}: ${metrics}`)
    const files = [...filesBelow(data)]
    writeFileSync(`${this.#prefix}.metrics`, metrics)
    writeFileSync(`${this.#prefix}.files`, files.map(({ path, bytes }) => `${bytes}\t${path}\n`).join(''))
    const total = (kind: keyof LiveMemory): number => threads.reduce((sum, memory) => sum + memory[kind], 0)
    return {
      heapBytes: total('heapBytes'),
      bufferBytes: total('bufferBytes'),
      residentBytes: usageOf(pid).privateMb * 2 ** 20,
      descriptors: readdirSync(`/proc/${pid}/fd`).length,
      threads: readdirSync(`/proc/${pid}/task`).length,
      files: files.length,
      dataBytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
      series: metrics.match(/^[^#\n]/gm)?.length ?? 0,
    }
  }
}

function parseLogLine(text: string): LogLine {
  try {
    return JSON.parse(text) as LogLine
  } catch {
    // Node itself prints plain text, such as the stack of a crash.
    return { level: WARN, msg: 'a line that is not JSON' }
  }
}

/** Directories count as files. */
function* filesBelow(root: string, directory = '.'): Generator<{ path: string; bytes: number }> {
  for (const name of namesIn(join(root, directory))) {
    const path = join(directory, name)
    const stats = statSync(join(root, path), { throwIfNoEntry: false })
    if (stats === undefined) continue
    yield { path, bytes: stats.isFile() ? stats.size : 0 }
    if (stats.isDirectory()) yield* filesBelow(root, path)
  }
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch (error) {
    // The node deletes directories meanwhile.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}
