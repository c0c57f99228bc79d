/** Runs the loads of one stage on two builds, in rounds of one turn each, until the figures are decided or the time is over. */
import { setTimeout as delay } from 'node:timers/promises'
import { syncDisks } from '../../rig/system.ts'
import { judge, type Judgement, needsMoreRounds } from '../regression.ts'
import { Samples } from '../samples.ts'
import { type Build, Side } from './side.ts'
import { type GuardLoad, RATE, type Turns } from './stages.ts'

export interface Plan {
  readonly before: Build
  readonly now: Build
  /** Every load gets these rounds, even after the deadline. */
  readonly roundsMin: number
  /** By `performance.now()`. */
  readonly deadlineMs: number
}

export interface FigureResult extends Judgement {
  readonly name: string
  readonly rounds: number
  /** The medians of the two builds. */
  readonly before: number
  readonly now: number
}

export interface LoadResult {
  readonly load: GuardLoad
  readonly seconds: number
  readonly figures: readonly FigureResult[]
}

type SideName = 'before' | 'now'

class PairedLoad {
  /** The counted rounds so far. It is negative during the warm-up. */
  rounds: number
  readonly #load: GuardLoad
  readonly #turns: Readonly<Record<SideName, Turns>>
  readonly #samples = new Samples()
  #seconds = 0

  constructor(load: GuardLoad, turns: Readonly<Record<SideName, Turns>>) {
    this.#load = load
    this.#turns = turns
    this.rounds = -load.warmUpRounds
  }

  get waitMs(): number {
    return Math.max(...Object.values(this.#turns).map((turns) => turns.waitMs?.() ?? 0))
  }

  wantsRound({ roundsMin, deadlineMs }: Plan): boolean {
    // After an even number of rounds, each side has gone first equally often.
    if (this.rounds < roundsMin || this.rounds % 2 === 1) return true
    if (performance.now() + this.waitMs > deadlineMs) return false
    return Object.values(this.#load.figures).some((column) =>
      needsMoreRounds(this.#ratios(column), roundsMin),
    )
  }

  async runRound(): Promise<void> {
    await delay(this.waitMs)
    const startedMs = performance.now()
    const order: SideName[] = this.rounds % 2 === 0 ? ['before', 'now'] : ['now', 'before']
    for (const side of order) {
      await syncDisks()
      const figures = await this.#turns[side].take()
      if (this.rounds >= 0) this.#samples.add(side, figures)
    }
    this.rounds++
    this.#seconds += (performance.now() - startedMs) / 1000
  }

  result(): LoadResult {
    const figures = Object.entries(this.#load.figures).map(([name, column]) => ({
      ...judge(this.#ratios(column)),
      name,
      rounds: this.rounds,
      before: this.#samples.median('before', column),
      now: this.#samples.median('now', column),
    }))
    return { load: this.#load, seconds: this.#seconds, figures }
  }

  #ratios(column: string): number[] {
    return column === RATE
      ? this.#samples.ratios('before', 'now', column)
      : this.#samples.ratios('now', 'before', column)
  }
}

export async function compare(loads: readonly GuardLoad[], plan: Plan): Promise<LoadResult[]> {
  await using before = new Side(plan.before)
  await using now = new Side(plan.now)
  const all: PairedLoad[] = []
  for (const load of loads)
    all.push(new PairedLoad(load, { before: await load.prepare(before), now: await load.prepare(now) }))
  for (;;) {
    // A load that would have to wait lets the others go first.
    const [next] = all
      .filter((load) => load.wantsRound(plan))
      .toSorted((a, b) => a.waitMs - b.waitMs || a.rounds - b.rounds)
    if (next === undefined) return all.map((load) => load.result())
    await next.runRound()
  }
}
