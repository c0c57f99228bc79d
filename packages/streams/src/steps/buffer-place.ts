/**
 * Describes where a buffer is among the steps of its stage, and finds that place again in a pipeline that no longer has the buffer.
 *
 * A step such as `map` has no name, so a place is described by all steps up to the nearest named one, on both sides.
 */
import type { BufferPlace } from '../core/checkpoint.ts'
import { linksOf } from './branch-step.ts'
import { ConcurrentMapStep } from './concurrent-map-step.ts'
import { ForwardedStep, RepartitionStep } from './repartition.ts'
import { SortStep } from './sort-step.ts'
import type { Stage, StageInput } from './stage.ts'
import { SinkStep } from './stateless-steps.ts'
import { Step } from './step.ts'
import type { StepLink } from './step.ts'

type Source = StageInput | Step

/** These words are stored in checkpoints. */
const UNNAMED = ['filter', 'map', 'flatMap', 'merge']

export class BufferPlaces {
  /** Maps each input and step to those whose records it takes. */
  readonly #sources = new Map<Source, Source[]>()

  constructor({ inputs }: Pick<Stage, 'inputs'>) {
    for (const input of inputs) this.#sources.set(input, [])
    for (const source of this.#sources.keys())
      for (const { step } of linksOf(source))
        this.#sources.set(step, [...(this.#sources.get(step) ?? []), source])
  }

  /** The place of each of the stage's buffers, by the name of its store. */
  list(): [store: string, place: BufferPlace][] {
    return [...this.#sources].flatMap(([buffer, [source]]): [string, BufferPlace][] => {
      if (!(buffer instanceof SortStep)) return []
      const beside = linksOf(source!).filter(({ step }) => step !== buffer)
      const place = {
        before: this.#describeUpTo(source!),
        after: describeFrom(linksAfter(buffer)),
        beside: beside.map((link) => describeFrom([link])),
        ...(buffer instanceof ConcurrentMapStep && { isMap: true as const }),
      }
      return [[buffer.stores[0]!.name, place]]
    })
  }

  /**
   * @param name the step that had the buffer
   * @returns the steps that take the buffer's records now; none if they can't be determined safely
   */
  find(name: string, place: BufferPlace | undefined): StepLink[] {
    const sources = [...this.#sources.keys()].filter((source) => !sortsForNext(source))
    const step = sources.find((each): each is Step => each instanceof Step && nameOf(each) === name)
    if (step !== undefined) return [{ step, side: 0 }]
    const found = sources
      .filter((source) => this.#describeUpTo(source) === place?.before)
      .map((source) => findLinks(source, place!))
      .filter((links) => links.length > 0)
    return found.length === 1 ? found[0]! : []
  }

  #describeUpTo(source: Source): string {
    if (!(source instanceof Step)) return `from ${source.topic}`
    const earlier = (): string[] => this.#sources.get(source)!.map((each) => this.#describeUpTo(each))
    return nameOf(source) ?? `(${earlier().sort().join()})${source.name}`
  }
}

/** The other branches of the source have already had the records. */
function findLinks(source: Source, { after, beside, isMap }: BufferPlace): StepLink[] {
  const links = [...linksOf(source)]
  for (const branch of beside) {
    const at = links.findIndex((link) => describeFrom([link]) === branch)
    if (at < 0) return []
    links.splice(at, 1)
  }
  const isRenamed =
    links.length === 1 &&
    (nameOf(links[0]!.step) !== null || (isMap === true && links[0]!.step.name === 'map')) &&
    describeFrom(linksAfter(links[0]!.step)) === after
  // Records that have passed no step yet may take any.
  const isStart = beside.length === 0 && (!(source instanceof Step) || source instanceof ForwardedStep)
  return describeFrom(links) === after || isRenamed || isStart ? links : []
}

function describeFrom(links: readonly StepLink[]): string {
  const described = links.map(({ step }) => nameOf(step) ?? `${step.name}(${describeFrom(linksOf(step))})`)
  return described.sort().join()
}

/** A step and its buffer count as one. */
function linksAfter(step: Step): readonly StepLink[] {
  return linksOf(sortsForNext(step) ? step.next!.step : step)
}

function sortsForNext(source: Source): boolean {
  return source instanceof SortStep && !(source instanceof ConcurrentMapStep)
}

function nameOf(step: Step): string | null {
  if (step instanceof SinkStep) return `to ${step.topic.name}`
  // A join's own repartition topic has the join's name.
  if (step instanceof ForwardedStep || step instanceof RepartitionStep) return `keyBy ${step.name}`
  return UNNAMED.includes(step.name) && step.stores.length === 0 ? null : step.name
}
