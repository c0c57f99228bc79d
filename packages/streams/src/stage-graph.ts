/**
 * Groups a pipeline's inputs into stages: two inputs are in one stage if their records meet in a step.
 *
 * Must not know: steps.
 * Invariant: no stage reads its own repartition topic, directly or through other stages. Its watermark would wait for itself.
 */
import { assert } from '@millrace/base'

export class StageGraph<Input extends { readonly topic: string }> {
  /** Maps each input to all inputs of its stage. The keys are in the order in which they were added. */
  readonly #stages = new Map<Input, ReadonlySet<Input>>()
  /** Maps a repartition topic to an input of the stage that writes it. */
  readonly #writers = new Map<Input, Input>()
  /** The inputs that have met another one as a step's second side. */
  readonly #secondary = new Set<Input>()

  addInput(input: Input, writer: Input | null): void {
    this.#stages.set(input, new Set([input]))
    if (writer !== null) this.#writers.set(input, writer)
  }

  /** Whether the stage of `one` writes a repartition topic on which the stage of `other` depends. */
  isUpstream(one: Input, other: Input): boolean {
    const stage = this.#stages.get(one)!
    return !stage.has(other) && this.#withUpstream([other]).has(stage)
  }

  connect(first: Input, second: Input): void {
    assert(!this.isUpstream(first, second) && !this.isUpstream(second, first), 'stages would form a cycle')
    const stage = new Set([...this.#stages.get(first)!, ...this.#stages.get(second)!])
    for (const input of stage) this.#stages.set(input, stage)
    if (second !== first) this.#secondary.add(second)
  }

  /**
   * The inputs of each stage, with upstream stages first. A stage's first input names it, and so must not depend on the order of
   * the branches: it is one that is on the first side wherever it meets another, and among those the first in the alphabet.
   */
  list(): Input[][] {
    const all = [...this.#stages.keys()]
    const written = new Set([...this.#writers.values()].map((writer) => this.#stages.get(writer)))
    const last = all.filter((input) => !written.has(this.#stages.get(input)))
    return [...this.#withUpstream(last)].map((stage) => {
      const inputs = all.filter((input) => stage.has(input))
      const primary = inputs.filter((input) => !this.#secondary.has(input))
      const first = (primary.length > 0 ? primary : inputs).reduce((one, other) =>
        other.topic < one.topic ? other : one,
      )
      return [first, ...inputs.filter((input) => input !== first)]
    })
  }

  /** The stages of these inputs, each preceded by those that it depends on. */
  #withUpstream(inputs: Iterable<Input>, found = new Set<ReadonlySet<Input>>()): Set<ReadonlySet<Input>> {
    for (const input of inputs) {
      const stage = this.#stages.get(input)!
      if (found.has(stage)) continue
      const writers = [...stage].flatMap((each) => this.#writers.get(each) ?? [])
      this.#withUpstream(writers, found).add(stage)
    }
    return found
  }
}
