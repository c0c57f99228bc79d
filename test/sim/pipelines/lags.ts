/** How far the watermark may be behind the wall clock after each step of a run, by the manual's table of delays. */
import { GRACE_MS, RETRY_DELAY_MS, WATERMARK_COMMIT_MS } from './delays.ts'
import { emitsUpdates, type Flow, inputsOf, partsOf, type Step, stepsOf, topicsOf } from './flow.ts'
import type { RunPlan } from './pipeline-plan.ts'

export class Lags {
  readonly #run: RunPlan
  readonly #steps: readonly Step[]
  readonly #lagMsOf: (topic: string) => number
  readonly #mayRepartition: (step: Step) => boolean

  /** @param mayRepartition whether the step's inputs may pass another topic first */
  constructor(run: RunPlan, lagMsOf: (topic: string) => number, mayRepartition: (step: Step) => boolean) {
    this.#run = run
    this.#steps = stepsOf(run.flow, ...run.ends)
    this.#lagMsOf = lagMsOf
    this.#mayRepartition = mayRepartition
  }

  /** A step that waits emits a result this long after the result's time. */
  after(step: Step): number {
    return this.#after(step, step.kind !== 'joinTable', [])
  }

  ofTopicAfter(step: Step): number {
    const retryMs = this.#run.method === 'retrying' ? RETRY_DELAY_MS + WATERMARK_COMMIT_MS : 0
    return this.#after(step, true, []) + WATERMARK_COMMIT_MS + retryMs
  }

  /** @param countsHolds whether `withinMs` and `gapMs` count @param waiting the stage inputs whose lag depends on the result */
  #after(flow: Flow, countsHolds: boolean, waiting: readonly Flow[]): number {
    if (!isStageInput(flow)) {
      const step = flow as Step
      const inputMs = Math.max(...sidesOf(step).map((side) => this.#after(side, countsHolds, waiting)))
      const repartitionMs = this.#mayRepartition(step) ? WATERMARK_COMMIT_MS : 0
      return inputMs + repartitionMs + graceMsOf(step) + (countsHolds ? holdMsOf(step) : 0)
    }
    // Steps that are connected without a `keyBy` share a watermark, but a stage never waits for its own results.
    const isIndependent = (other: Flow): boolean =>
      ![...partsOf(other), ...topicsOf(other)].some((part) => part === flow || waiting.includes(part))
    const stage = [...this.#connected(flow, new Set())]
    const inputs = stage.filter((part) => isStageInput(part) && (part === flow || isIndependent(part)))
    const repartitioned = [
      ...inputs.flatMap((input) => (typeof input === 'string' ? [] : input.input)),
      ...stage
        .flatMap((part) => (typeof part !== 'string' && this.#mayRepartition(part) ? inputsOf(part) : []))
        .filter(isIndependent),
    ]
    return Math.max(
      ...inputs.flatMap((input) => (typeof input === 'string' ? this.#lagMsOf(input) : [])),
      ...repartitioned.map((side) => this.#after(side, true, [...waiting, flow]) + WATERMARK_COMMIT_MS),
    )
  }

  #connected(flow: Flow, found: Set<Flow>): Set<Flow> {
    if (found.has(flow)) return found
    found.add(flow)
    const readers = this.#steps.filter((step) => !isStageInput(step) && sidesOf(step).includes(flow))
    for (const next of [...readers, ...(isStageInput(flow) ? [] : sidesOf(flow as Step))])
      this.#connected(next, found)
    return found
  }
}

function isStageInput(flow: Flow): boolean {
  return typeof flow === 'string' || flow.kind === 'keyBy'
}

function sidesOf(step: Step): Flow[] {
  return step.kind === 'joinTable' ? [step.input, step.table] : inputsOf(step)
}

function graceMsOf(step: Step): number {
  const graceMs = ('graceMs' in step ? step.graceMs : undefined) ?? GRACE_MS
  if (step.kind === 'deduplicate' || step.kind === 'relay') return step.order === 'arrival' ? 0 : graceMs
  if (step.kind === 'aggregate') return step.window === null && step.order !== 'event-time' ? 0 : graceMs
  return step.kind === 'process' || step.kind === 'join' || step.kind === 'joinTable' ? graceMs : 0
}

function holdMsOf(step: Step): number {
  if (step.kind === 'join') return step.isLeft ? step.withinMs : 0
  return step.kind === 'aggregate' && !emitsUpdates(step) && 'gapMs' in step.window! ? step.window.gapMs : 0
}
