/**
 * Damages files of a cluster under load, one trial after another, and waits each time until it has repaired itself.
 * Trials share a cluster in rounds, which keeps the logs short. The checker judges each round, and a failure ends it.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { type Rng, seededRng } from '@millrace/base'
import { VerdictCode } from '@millrace/checker'
import { MillraceError } from '@millrace/client'
import { damageFile } from '../../../test/rig/file-damage.ts'
import { type TrialArguments, UsageError } from '../arguments.ts'
import { judgeHistory } from '../judge-history.ts'
import { withHistory } from '../run.ts'
import { oneOf } from '../schedule.ts'
import type { View } from '../view.ts'
import { DamagePlan, isSegment, type PlannedDamage } from './damage-plan.ts'
import { unlessGone } from './data-files.ts'
import { TrialCluster, TrialFailure } from './trial-cluster.ts'
import { type Trial, trialTable } from './trial-table.ts'

export interface TrialOptions extends TrialArguments {
  readonly seed: number
  readonly view: View
  /** No further trial begins. */
  readonly signal: AbortSignal
}

const STATES = ['running', 'stopped', 'killed'] as const
const TRIALS_PER_ROUND = 55
/** Some files exist only in one state of a node, or only after a while. */
const ATTEMPTS_MAX = 20
const SHOWN_LINES = 5
const SHOWN_COLUMNS = 500

/** @returns the exit code. @throws UsageError if no file matches `kinds` */
export function runTrials(options: TrialOptions): Promise<number> {
  return new Trials(options).run()
}

class Trials {
  readonly #options: TrialOptions
  readonly #plan: DamagePlan
  readonly #total: number
  readonly #trials: Trial[] = []
  /** The length of each node's output when the last trial began. */
  #outputLengths: readonly number[] = []

  constructor(options: TrialOptions) {
    this.#options = options
    this.#plan = new DamagePlan(options.kinds)
    this.#total = options.oneNode + options.allReplicas
  }

  async run(): Promise<number> {
    const { seed, oneNode, allReplicas, kinds, view, signal } = this.#options
    const filter = kinds.join() === '' ? '' : ` --kinds '${kinds.join()}'`
    view.say(
      `scripts/chaos trials --seed ${seed} --one-node ${oneNode} --all-replicas ${allReplicas}${filter}`,
    )
    let failures = 0
    while (this.#trials.length < this.#total && !signal.aborted) {
      const before = this.#trials.length
      if (!(await this.#round())) failures++
      // The cluster fails even without damage.
      if (this.#trials.length === before) break
    }
    const { length } = this.#trials
    view.say(`\n${trialTable(this.#trials, this.#plan.kinds)}\n`)
    view.say(
      `verdict: ${failures > 0 ? `${failures} failed of ${length} trials` : `all ${length} trials passed`}`,
    )
    if (length < this.#total)
      view.say(`This verdict is PARTIAL, because only ${length} of ${this.#total} trials ran.`)
    if (failures > 0) return VerdictCode.wrong
    return length < this.#total ? VerdictCode.undecided : 0
  }

  /** @returns whether it passed */
  async #round(): Promise<boolean> {
    const { seed, view, signal } = this.#options
    const kept = mkdtempSync(join(tmpdir(), 'millrace-trials-'))
    const historyFile = join(kept, 'history.ndjson')
    const end = Math.min(this.#total, this.#trials.length + TRIALS_PER_ROUND)
    view.say('bringing up a cluster')
    this.#outputLengths = []
    const isRepaired = await withHistory({ historyFile, idempotent: true }, async (recorder) => {
      await using cluster = await TrialCluster.start(recorder, seed)
      try {
        await cluster.startLoad()
        while (this.#trials.length < end && !signal.aborted) await this.#trial(cluster)
        await cluster.readAll()
        return true
      } catch (error) {
        if (!(error instanceof TrialFailure || error instanceof MillraceError)) throw error
        this.#reportFailure(error, cluster)
        return false
      } finally {
        cluster.saveTo(kept)
      }
    })
    const { code, text } = await judgeHistory(historyFile)
    if (isRepaired || code === VerdictCode.wrong) view.say(text.replace('verdict:', 'checker:'))
    const hasPassed = isRepaired && code === 0
    if (hasPassed) rmSync(kept, { recursive: true })
    else view.say(`The history, the nodes' output and their data are in ${kept}`)
    return hasPassed
  }

  async #trial(cluster: TrialCluster): Promise<void> {
    const rng = seededRng(this.#options.seed).fork(`trial ${this.#trials.length}`)
    this.#outputLengths = cluster.nodes.map(({ output }) => output.length)
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) if (await this.#attempt(cluster, rng)) return
    const known = [...this.#plan.kinds].toSorted().join(', ')
    throw new UsageError(`--kinds: no such file was found; --all-replicas needs a .log. There are ${known}`)
  }

  /** @returns false if there was no file to damage */
  async #attempt(cluster: TrialCluster, rng: Rng): Promise<boolean> {
    const isOneNode = this.#trials.length < this.#options.oneNode
    const state = oneOf(rng, STATES)
    const nodes = isOneNode ? [oneOf(rng, cluster.nodes)] : cluster.nodes
    if (state !== 'running')
      await Promise.all(nodes.map((node) => (state === 'killed' ? node.kill() : node.stop())))
    const directories = cluster.nodes.map(({ data }) => data)
    this.#plan.remember(directories)
    const planned = isOneNode
      ? this.#plan.forOneNode(rng, nodes[0]!.data)
      : this.#plan.forAllReplicas(rng, directories)
    const done = planned.filter(apply)
    const trial = done.length === nodes.length ? this.#begin(state, done) : null
    const startMs = performance.now()
    if (state !== 'running') await Promise.all(nodes.map((node) => node.spawn()))
    await cluster.healthy()
    if (done.length === 0) return false
    if (state === 'running' && !isSegment(done[0]!)) {
      // Only a start reads most other files. Their damage must not go untested, or add up with that of a later trial.
      await (rng.below(2) === 0 ? nodes[0]!.kill() : nodes[0]!.stop())
      await nodes[0]!.spawn()
      await cluster.healthy()
    }
    await cluster.identical(dirname(done[0]!.file))
    await cluster.healthy()
    if (trial !== null) trial.repairMs = performance.now() - startMs
    return trial !== null
  }

  #begin(state: string, done: readonly PlannedDamage[]): Trial {
    const kind = done.length === 1 ? done[0]!.kind : `all replicas: ${done[0]!.kind}`
    const trial = { kind, damages: done.map(({ damage }) => damage.kind), repairMs: null }
    const number = String(this.#trials.push(trial)).padStart(4)
    const time = new Date().toISOString().slice(11, 19)
    for (const one of done) this.#options.view.say(`${number}  ${time}  ${state.padEnd(7)}  ${describe(one)}`)
    return trial
  }

  #reportFailure({ message }: Error, { nodes }: TrialCluster): void {
    const { view } = this.#options
    view.say(`WRONG: ${message}`)
    for (const [at, { id, output }] of nodes.entries()) {
      const lines = output.slice(this.#outputLengths[at]).split('\n')
      const notable = lines.filter((line) => line !== '' && !/"level":"?(info|30)/.test(line))
      for (const line of notable.slice(-SHOWN_LINES))
        view.say(`  node-${id}: ${line.slice(0, SHOWN_COLUMNS)}`)
    }
  }
}

/** @returns false if a running node has just removed or shortened the file */
function apply({ data, file, damage }: PlannedDamage): boolean {
  const path = join(data, file)
  if (damage.kind === 'removal') return unlessGone(() => rmSync(path)) !== null
  return unlessGone(() => damageFile(path, damage)) === true
}

function describe({ data, file, size, damage }: PlannedDamage): string {
  const words = [`${basename(data)}/${file} (${size} bytes): ${damage.kind}`]
  if ('bit' in damage) words.push(String(damage.bit))
  if ('position' in damage) words.push(`at byte ${damage.position}`)
  if ('bytes' in damage) words.push(`of ${damage.bytes.length} bytes`)
  return words.join(' ')
}
