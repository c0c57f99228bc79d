/** Passes each record to all steps that take the same stream, one after another and in the same attempt. */
import { MillraceError } from '@millrace/client'
import { copyData } from './data-copy.ts'
import { Envelope } from './envelope.ts'
import { eachInOrder, isThenable } from './maybe-async.ts'
import { Step } from './step.ts'
import type { StepContext, StepLink } from './step.ts'

/** Sends the records of a step or an input to one more step. A stream with only one has no `BranchStep`. */
export function addLink(tail: Pick<Step, 'next'>, link: StepLink): void {
  if (tail.next === null) tail.next = link
  else if (tail.next.step instanceof BranchStep) tail.next.step.links.push(link)
  else tail.next = { step: new BranchStep([tail.next, link]), side: 0 }
}

/** The steps that take the records of a step or an input. */
export function linksOf({ next }: Pick<Step, 'next'>): readonly StepLink[] {
  return next === null ? [] : next.step instanceof BranchStep ? next.step.links : [next]
}

class BranchStep extends Step {
  readonly links: StepLink[]

  constructor(links: StepLink[]) {
    super('branch')
    this.links = links
  }

  onRecord(context: StepContext, record: Envelope): unknown {
    return eachInOrder(this.links, (link) =>
      record.stateKey === null
        ? passKeyless(context, record, link)
        : link.step.onRecord(context, new BranchEnvelope(record), link.side),
    )
  }
}

/** A branch that needs a key reports the record, instead of failing it for the branches that need none. */
function passKeyless(context: StepContext, record: Envelope, { step, side }: StepLink): unknown {
  const report = (error: unknown): unknown => {
    let stateful: Step | undefined = step
    while (stateful?.stores.every(({ isUnkeyed }) => isUnkeyed)) stateful = stateful.next?.step
    if (!(error instanceof MillraceError && error.code === 'MISSING_KEY') || stateful === undefined)
      throw error
    return context.reportLate(record, stateful.name, 'failed', error)
  }
  try {
    const result = step.onRecord(context, new BranchEnvelope(record), side)
    return isThenable(result) ? Promise.resolve(result).catch(report) : result
  } catch (error) {
    return report(error)
  }
}

/** One branch's view of a record. The value is copied when it is first read, so that no branch sees what another changes. */
class BranchEnvelope extends Envelope {
  readonly #original: Envelope
  #copy: unknown

  constructor(original: Envelope) {
    super(original.message, original.stateKey, original.time, original.watermarkMs)
    this.ownId = original.ownId
    this.series = original.series
    this.#original = original
  }

  override get key(): unknown {
    return copyData(this.#original.key)
  }

  override get value(): unknown {
    return (this.#copy ??= copyData(this.#original.value))
  }

  override get isUnchanged(): boolean {
    return this.#original.isUnchanged
  }
}
