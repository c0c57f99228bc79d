/**
 * The loops over the fields of a struct, for both codecs. They know names and order; the steps know the wire.
 *
 * All structs share `plainLoops`, so the engine looks up every name and every step at run time. `unrolledLoops` do the
 * same with a function for each struct, compiled from text. That text holds only numbers and the quoted names of
 * declared fields, never anything that a peer or an application supplies.
 */

type Struct = Record<string, unknown>
type Steps<F> = readonly { readonly name: string; readonly step: F }[]

export interface FieldLoops {
  /** Builds a struct from the results of the steps. */
  read<C>(steps: Steps<(context: C) => unknown>): (context: C) => Struct
  /** Gives each field to its step. */
  write<C>(steps: Steps<(context: C, value: unknown) => void>): (context: C, struct: unknown) => void
  /** Builds a struct from the values from `base` on. Steps past the end of the values get undefined. */
  fromArray<C>(
    steps: Steps<(value: unknown, context: C) => unknown>,
  ): (values: readonly unknown[], base: number, context: C) => Struct
  /** Stores the results of the first `count` steps from `base` on. */
  toArray<C>(
    steps: Steps<(value: unknown, context: C) => unknown>,
  ): (struct: unknown, count: number, values: unknown[], base: number, context: C) => void
  /** Counts the fields up to the last one for which the step returns false. */
  trimmedCount(steps: Steps<(value: unknown) => boolean>): (struct: unknown) => number
}

export const plainLoops: FieldLoops = {
  read: (steps) => (context) => {
    const struct: Struct = {}
    for (const { name, step } of steps) struct[name] = step(context)
    return struct
  },
  write: (steps) => (context, struct) => {
    for (const { name, step } of steps) step(context, (struct as Struct)[name])
  },
  fromArray: (steps) => (values, base, context) => {
    const struct: Struct = {}
    let index = base
    for (const { name, step } of steps) struct[name] = step(values[index++], context)
    return struct
  },
  toArray: (steps) => (struct, count, values, base, context) => {
    for (let i = 0; i < count; i++) {
      const { name, step } = steps[i]!
      values[base + i] = step((struct as Struct)[name], context)
    }
  },
  trimmedCount: (steps) => (struct) => {
    for (let count = steps.length; count > 0; count--) {
      const { name, step } = steps[count - 1]!
      if (!step((struct as Struct)[name])) return count
    }
    return 0
  },
}

const unrolledLoops: FieldLoops = {
  read(steps) {
    const fields = lines(steps, (key, i) => `${key}: step${i}(context),`)
    return compile(steps, 'read(context)', ['return {', ...fields, '}'])
  },
  write(steps) {
    const calls = lines(steps, (key, i) => `step${i}(context, struct[${key}])`)
    return compile(steps, 'write(context, struct)', calls)
  },
  fromArray(steps) {
    const fields = lines(steps, (key, i) => `${key}: step${i}(values[base + ${i}], context),`)
    return compile(steps, 'fromArray(values, base, context)', ['return {', ...fields, '}'])
  },
  toArray(steps) {
    const stores = lines(
      steps,
      (key, i) => `if (count > ${i}) values[base + ${i}] = step${i}(struct[${key}], context)`,
    )
    return compile(steps, 'toArray(struct, count, values, base, context)', stores)
  },
  trimmedCount(steps) {
    const tests = lines(steps, (key, i) => `if (!step${i}(struct[${key}])) return ${i + 1}`)
    return compile(steps, 'trimmedCount(struct)', [...tests.reverse(), 'return 0'])
  },
}

/** Compiling costs time and memory, which pays only for the APIs that carry records. */
export function loopsFor(api: string): FieldLoops {
  return (api === 'Produce' || api === 'Fetch') && mayCompile() ? unrolledLoops : plainLoops
}

function mayCompile(): boolean {
  try {
    compile([], 'probe()', [])
    return true
  } catch {
    // Node runs with --disallow-code-generation-from-strings, or a sandbox forbids it with an error of its own.
    return false
  }
}

function lines(steps: Steps<unknown>, line: (key: string, index: number) => string): string[] {
  return steps.map(({ name }, index) => line(JSON.stringify(name), index))
}

/** Makes each text unique. Functions from equal texts would share their optimized code, though their steps differ. */
let compiledCount = 0

function compile<F>(steps: Steps<unknown>, signature: string, body: readonly string[]): F {
  const text = [
    `'use strict' // ${compiledCount++}`,
    ...steps.map((_, i) => `const step${i} = steps[${i}].step`),
    `return function ${signature} {`,
    ...body,
    '}',
  ]
  // oxlint-disable-next-line typescript/no-implied-eval -- the header says what the text holds
  return (new Function('steps', text.join('\n')) as (given: Steps<unknown>) => F)(steps)
}
