/** Decides which steps need a `KeyCheck`: joins, merges that a step with state follows, and the first step with state of an input. */
import { JoinStep } from './steps/join-step.ts'
import { KeyCheck } from './steps/key-check.ts'
import { areCanonical } from './steps/key-comparison.ts'
import type { KeySide } from './steps/key-remedy.ts'
import { SortStep } from './steps/sort-step.ts'
import type { Step } from './steps/step.ts'
import { TableJoinStep } from './steps/table-join-step.ts'

/** What is known of a branch's keys. */
export interface BranchKeys {
  /** After a merge, that of its first stream. */
  readonly side: KeySide
  /** The checks of the merges that no step with state has followed yet. */
  readonly merges: readonly KeyCheck[]
  readonly isChecked: boolean
}

export function keysOfInput(side: KeySide): BranchKeys {
  return { side, merges: [], isChecked: false }
}

/** Gives the step its check, if it needs one. @returns the keys of its results @throws ConfigError */
export function planKeys(group: string, step: Step, inputs: readonly BranchKeys[]): BranchKeys {
  const first = inputs[0]!
  const isJoin = step instanceof JoinStep || step instanceof TableJoinStep
  const hasState = step.stores.some(({ isUnkeyed }) => !isUnkeyed)
  const keepsKeys = hasState && !(step instanceof SortStep)
  const merges = inputs.flatMap((each) => each.merges)
  if (hasState) for (const merge of merges) merge.stepName ??= step.name
  // A stream may be on both sides, and each side needs an identity.
  const sides = inputs.map(({ side }) => ({ ...side }))
  const isSafe = areCanonical(sides.map(({ serde }) => serde)) && !sides.some(({ isEncoded }) => isEncoded)
  const needsCheck = !isSafe && (inputs.length > 1 || (keepsKeys && !first.isChecked))
  const check = (step.keyCheck = needsCheck ? new KeyCheck(group, sides, isJoin) : null)
  if (check !== null && hasState) {
    check.stepName = step.name
    check.requireCompatibleSerdes()
  }
  const isMerge = inputs.length > 1 && !hasState
  const hasOneEncoding = sides.every(({ serde, isEncoded }) => isEncoded && serde === first.side.serde)
  return {
    side: isMerge ? { ...first.side, isEncoded: hasOneEncoding, isMerged: true } : first.side,
    merges: hasState ? [] : check === null ? merges : [...merges, check],
    isChecked: keepsKeys || (first.isChecked && !isMerge),
  }
}
