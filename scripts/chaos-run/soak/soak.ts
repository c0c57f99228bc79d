/**
 * A soak: cycles of a peak and a lull under a steady load, with a sample of each node's resources at the end of each phase.
 * A peak is a crowd of connections.
 *
 * A lost record, a crash or a stall ends the run at once, so that the logs end with its cause.
 */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { VerdictCode } from '@millrace/checker'
import type { Cluster } from '../../../test/rig/cluster.ts'
import { bequeath } from '../../../test/rig/last-will.ts'
import type { SoakArguments } from '../arguments.ts'
import { rest } from '../rest.ts'
import type { View } from '../view.ts'
import { openIdleConnection } from './idle-connection.ts'
import { type Phase, type Sample, WARM_UP_MS_MIN } from './resources.ts'
import { CONNECTIONS_MAX, startSoakCluster } from './soak-cluster.ts'
import { SoakLoad } from './soak-load.ts'
import { soakReport, type SoakResult } from './soak-report.ts'
import { SAMPLES_MIN } from './trend.ts'
import type { WatchedNode } from './watched-node.ts'

export interface SoakOptions extends SoakArguments {
  readonly view: View
  /** Ends the run early; what has happened until then is judged. */
  readonly signal: AbortSignal
}

const PHASE_MS: Readonly<Record<Phase, number>> = { peak: 8000, lull: 12_000 }
const CYCLE_MS = PHASE_MS.peak + PHASE_MS.lull
const WATCH_MS = 500

/** @returns the exit code. After a failure, clients may still be waiting for the cluster, so the process must exit. */
export async function runSoak(options: SoakOptions): Promise<number> {
  const { view, plants, keeps } = options
  const directory = mkdtempSync(join(tmpdir(), 'millrace-soak-'))
  const cancelRemoval = bequeath(['rm', '-rf', directory], process.env)
  view.say(`bringing up a cluster; samples and logs go to ${directory}`)
  const started = await startSoakCluster(directory, plants)
  await using cluster = started.cluster
  await using load = new SoakLoad(cluster)
  await load.createTopics()
  const { text, hasPassed } = soakReport(await new Soak(options, { ...started, load, directory }).run())
  view.say(`\n${text}`)
  cancelRemoval()
  if (hasPassed && !keeps) rmSync(directory, { recursive: true })
  else {
    writeFileSync(join(directory, 'report.txt'), `${text}\n`)
    view.say(`samples and logs: ${directory}`)
  }
  return hasPassed ? 0 : VerdictCode.wrong
}

interface SoakParts {
  readonly cluster: Cluster
  readonly nodes: readonly WatchedNode[]
  readonly load: SoakLoad
  readonly directory: string
}

class Soak {
  readonly #options: SoakOptions
  readonly #parts: SoakParts
  readonly #startMs = performance.now()
  readonly #samples: Sample[] = []
  /** Errors of the load and of measurements. */
  readonly #failures: string[] = []
  readonly #ended = new AbortController()
  /** Aborts when no more cycles and rounds should begin. */
  readonly #ending: AbortSignal

  constructor(options: SoakOptions, parts: SoakParts) {
    this.#options = options
    this.#parts = parts
    this.#ending = AbortSignal.any([options.signal, this.#ended.signal])
  }

  async run(): Promise<SoakResult> {
    const { nodes, load } = this.#parts
    const finished = new AbortController()
    void Promise.all([this.#runCycles(), load.run(this.#ending, this.#options.plants.includes('loss'))])
      .catch((error: unknown) => this.#failures.push(inspect(error)))
      .then(() => finished.abort())
    do {
      await rest(WATCH_MS, finished.signal)
      for (const node of nodes) node.readLog()
      if (this.#options.view.isLive) this.#options.view.status([this.#status()])
    } while (!finished.signal.aborted && this.#problems().length === 0)
    this.#ended.abort()
    const warnings = [
      ...nodes.flatMap((node) => [...node.warnings]),
      ...[...load.churn.errors].map(([code, count]) => [`client: ${code}`, count] as const),
    ]
    return {
      records: load.ledger.counts,
      events: load.churn.counts,
      warnings,
      samples: this.#samples,
      problems: this.#problems(),
    }
  }

  async #runCycles(): Promise<void> {
    const { minutes, view } = this.#options
    const durationMs = minutes * 60_000
    // Cycles take longer on an overloaded machine. A run that was planned to judge growth goes on until it can.
    const cyclesMin = durationMs >= WARM_UP_MS_MIN + SAMPLES_MIN * CYCLE_MS ? SAMPLES_MIN : 0
    for (let cycle = 0, settled = 0; this.#elapsedMs() < durationMs || settled < cyclesMin; cycle++) {
      if (this.#elapsedMs() >= WARM_UP_MS_MIN) settled += 1
      const crowd = this.#parts.cluster.brokers.flatMap(({ port }) =>
        Array.from({ length: CONNECTIONS_MAX / 2 }, (_, at) =>
          openIdleConnection(port, `peak-${cycle}-${at}`),
        ),
      )
      await this.#runPhase('peak')
      for (const socket of crowd) socket.destroy()
      await this.#runPhase('lull')
      if (this.#ending.aborted) return
      if (!view.isLive) view.say(this.#status())
    }
    this.#ended.abort()
  }

  async #runPhase(phase: Phase): Promise<void> {
    const { nodes, directory } = this.#parts
    await rest(PHASE_MS[phase], this.#ending)
    for (const node of nodes) {
      if (this.#ending.aborted) return
      const usage = await node.measure().catch((cause: unknown) => {
        throw new Error(`node ${node.id} can't be measured`, { cause })
      })
      const sample = { node: node.id, phase, atMs: Math.round(this.#elapsedMs()), usage }
      this.#samples.push(sample)
      appendFileSync(join(directory, 'samples.ndjson'), `${JSON.stringify(sample)}\n`)
    }
  }

  #problems(): string[] {
    const { nodes, load } = this.#parts
    return [
      ...load.ledger.problems,
      ...nodes.flatMap(({ crashes }) => crashes),
      ...load.stalls,
      ...this.#failures,
    ]
  }

  #status(): string {
    const { ledger, churn } = this.#parts.load
    const time = `${(this.#elapsedMs() / 60_000).toFixed(1).padStart(5)} of ${this.#options.minutes} min`
    return `${time}  ${ledger.counts.acknowledged} records, ${churn.counts.topics} topics`
  }

  #elapsedMs(): number {
    return performance.now() - this.#startMs
  }
}
