/**
 * State and partitions go by a key's bytes. This checks that equal keys have equal bytes on all sides of a step, by comparing one
 * example of each form in which a side stores its keys.
 *
 * A join stops if none of its keys can meet. Anything else is a warning, because the results may still be right: for example, two
 * merged topics may have no key in common.
 */
import { ConfigError, registrationOf } from '@millrace/client'
import type { Warnings } from '@millrace/client'
import type { StateTable } from '../core/state-table.ts'
import type { Envelope } from './envelope.ts'
import { areIncompatible, compareKeys, formOf, isForeign } from './key-comparison.ts'
import type { KeyConflict, KeySample } from './key-comparison.ts'
import { describeChangedSerde, describeKeyProblem } from './key-remedy.ts'
import type { KeyExample, KeyProblem, KeySide } from './key-remedy.ts'
import type { Step, StepCheck, StepContext } from './step.ts'

type Example = KeyExample & KeySample

/** For each side. Only keys whose property names are data have more. */
const FORMS_MAX = 32
/** For each restored partition of a store. */
const STORED_KEYS_MAX = 1000

export class KeyCheck implements StepCheck {
  /** The step with state. Null for a merge, until such a step follows it. */
  stepName: string | null = null
  readonly #group: string
  readonly #isJoin: boolean
  /** One stream of a merge may meet the other side, although the next does not. */
  readonly #mayStop: boolean
  readonly #sides: readonly KeySide[]
  readonly #hasSchemas: boolean
  /** For each side, the first key of each form. */
  readonly #examples: readonly Map<number, Example>[]
  /** The sides whose own keys conflict. */
  readonly #mixedSides = new Set<KeySide>()
  /** False if the state has keys that were not examined, and that may meet the other side's. */
  #knowsAllForms = true
  #failure: ConfigError | null = null

  constructor(group: string, sides: readonly KeySide[], isJoin: boolean) {
    this.#group = group
    this.#sides = sides
    this.#isJoin = isJoin
    this.#mayStop = isJoin && !sides.some(({ isMerged }) => isMerged)
    this.#hasSchemas = sides.some(({ serde }) => registrationOf(serde))
    this.#examples = sides.map(() => new Map())
  }

  /** @throws ConfigError if the serdes alone show that no keys can meet */
  requireCompatibleSerdes(): void {
    if (this.#mayStop && this.#hasIncompatibleSerdes)
      throw new ConfigError(describeKeyProblem(this.#problemOf(null), true))
  }

  /** A restart must not hide the keys that only the state still has. @throws ConfigError; StateFileError */
  onRestored(step: Step, table: StateTable, warnings: Warnings): void {
    const entryKeys = table.sampleKeys(STORED_KEYS_MAX)
    if (entryKeys.size < table.totals.keys) this.#knowsAllForms = false
    const added = [...entryKeys].flatMap((entry) => this.#add(step.sideOf(entry), step.keyOf(entry)) ?? [])
    for (const example of added) this.#examine(example, warnings)
    if (this.#failure !== null) throw this.#failure
  }

  /** @throws ConfigError, with which it has stopped the run */
  onRecord({ task }: StepContext, { stateKey }: Envelope, side: number): void {
    const example = this.stepName === null || stateKey === null ? null : this.#add(side, stateKey)
    if (example !== null) this.#examine(example, task.cluster.warnings)
    if (this.#failure === null) return
    // The record is not at fault, so `onFailure` must not skip it.
    task.stopRun(this.#failure)
    throw this.#failure
  }

  /** @returns null if the key's form is known */
  #add(at: number, key: string): Example | null {
    const examples = this.#examples[at]!
    const form = formOf(key, this.#hasSchemas)
    if (examples.has(form) || examples.size >= FORMS_MAX) return null
    const side = this.#sides[at]!
    const example = { side, serde: side.serde, key }
    examples.set(form, example)
    return example
  }

  #examine(example: Example, warnings: Warnings): void {
    const { side, key } = example
    if (side.isEncoded && isForeign(example)) {
      this.#failure ??= new ConfigError(describeChangedSerde(this.#group, this.stepName!, side, key))
      return
    }
    // A later step can fail to decode a merged key before the other side has had any, so this can't wait for an example.
    if (this.#hasIncompatibleSerdes) this.#warn(this.#problemOf(null), warnings)
    const own = [...this.#examples[this.#sides.indexOf(side)]!.values()]
    for (const others of [
      own,
      ...this.#examples.map((each) => [...each.values()]).filter(([first]) => first?.side !== side),
    ])
      for (const other of others) {
        const conflict = compareKeys(other, example)
        if (conflict === null) continue
        const mayMeet = own.some((one) => others.some((each) => compareKeys(one, each) === null))
        this.#onConflict(conflict, [other, example], mayMeet, warnings)
      }
  }

  /** @param mayMeet whether some other keys of these two sides may meet */
  #onConflict(
    { kind, isCertain }: KeyConflict,
    pair: readonly [Example, Example],
    mayMeet: boolean,
    warnings: Warnings,
  ): void {
    // An odd key, such as `guest` among numbers, merely has no partner.
    if (mayMeet && kind === 'format' && !isCertain) return
    if (pair[0].side === pair[1].side) this.#mixedSides.add(pair[0].side)
    // A `keyBy` with a serde writes all its keys in one way, so no other form will come.
    const isFinal = isCertain || (kind !== 'format' && pair.some(({ side }) => side.isEncoded))
    const isFatal = this.#mayStop && isFinal && !mayMeet && this.#knowsAllForms
    const problem = this.#problemOf({ kind, pair })
    if (isFatal) this.#failure ??= new ConfigError(describeKeyProblem(problem, true))
    else this.#warn(problem, warnings)
  }

  #warn(problem: KeyProblem, warnings: Warnings): void {
    const cause = `state:keys:${this.#group}:${this.stepName}:${problem.isTableMixed}`
    warnings.warn(cause, describeKeyProblem(problem, false))
  }

  get #hasIncompatibleSerdes(): boolean {
    const [first, second] = this.#sides
    return second !== undefined && areIncompatible(first!.serde, second.serde)
  }

  #problemOf(found: KeyProblem['found']): KeyProblem {
    const sides = this.#sides
    const [tableExample] = sides[1]?.isTable ? this.#examples[1]!.values() : []
    const isTableMixed = tableExample !== undefined && this.#mixedSides.has(tableExample.side)
    return {
      group: this.#group,
      step: this.stepName!,
      isJoin: this.#isJoin,
      sides,
      found,
      tableKey: tableExample?.key,
      isTableMixed,
    }
  }
}
