/**
 * What the same work costs a process at N and at 10 N: wall time, its CPU time, its memory. On a busy machine the CPU
 * time is the reliable figure. A row that grows faster than the work is a fault, and marked.
 */
import { type BrokerProcess } from './broker-process.ts'
import { usageOf } from './system.ts'

interface Cost {
  readonly wallSeconds: number
  readonly cpuSeconds: number
  readonly rssMb: number
}

/** Where the noise of one run lies. */
const TOLERANCE = 1.5
/** Less than this says nothing. */
const CPU_SECONDS_MIN = 0.5

interface MeasureOptions {
  /** What the process has used since its start counts. */
  readonly isNewProcess?: boolean
  /** The work is the same at each size. */
  readonly isConstant?: boolean
}

export class Growth {
  readonly #constant = new Set<string>()
  /** By row, then by size. */
  readonly #rows = new Map<string, Cost[]>()
  readonly #factor: number

  constructor(factor: number) {
    this.#factor = factor
  }

  async measure<T>(
    what: string,
    broker: BrokerProcess,
    work: () => Promise<T>,
    { isNewProcess = false, isConstant = false }: MeasureOptions = {},
  ): Promise<T> {
    if (isConstant) this.#constant.add(what)
    const before = isNewProcess ? 0 : cpuSecondsOf(broker.pid)
    const startedMs = performance.now()
    const result = await work()
    const wallSeconds = (performance.now() - startedMs) / 1000
    const cost = {
      wallSeconds,
      cpuSeconds: cpuSecondsOf(broker.pid) - before,
      rssMb: usageOf(broker.pid).rssMb,
    }
    const row = this.#rows.get(what) ?? []
    row.push(cost)
    this.#rows.set(what, row)
    console.error(`${what}: ${textOf(cost)}`)
    return result
  }

  /** As a table of Markdown. @returns whether no row grows faster than the work */
  print(sizes: readonly string[]): boolean {
    console.log(`| | ${sizes.join(' | ')} | CPU grows |`)
    console.log(`|---|${sizes.map(() => '---|').join('')}---|`)
    let isWithin = true
    for (const [what, costs] of this.#rows) {
      const [small, large] = [costs[0]!, costs.at(-1)!]
      const growth = large.cpuSeconds / Math.max(small.cpuSeconds, CPU_SECONDS_MIN)
      const isFaster = growth > (this.#constant.has(what) ? 1 : this.#factor) * TOLERANCE
      isWithin &&= !isFaster
      console.log(
        `| ${what} | ${costs.map(textOf).join(' | ')} | ${growth.toFixed(1)}×${isFaster ? ' (!)' : ''} |`,
      )
    }
    return isWithin
  }
}

function cpuSecondsOf(pid: number): number {
  const { userSeconds, systemSeconds } = usageOf(pid)
  return userSeconds + systemSeconds
}

function textOf({ wallSeconds, cpuSeconds, rssMb }: Cost): string {
  return `${wallSeconds.toFixed(2)} s, CPU ${cpuSeconds.toFixed(2)} s, ${rssMb.toFixed(0)} MB`
}
