/** Bugs of share groups, of `consumer.work` and of scheduled messages. */
import type { Mutant } from './mutant.ts'

export const queueMutants: readonly Mutant[] = []
