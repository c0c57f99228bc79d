/**
 * Loops over the fields of a struct, for both codecs. A loop calls one "step" per field, which encodes or decodes it.
 *
 * `plainLoops` look up every name and step at run time. `unrolledLoops` generate a function for each struct instead. The
 * generated source contains only numbers and the quoted names of declared fields, never input from a peer or an application.
 */

type Struct = Record<string, unknown>
type FieldSteps<F> = readonly { readonly name: string; readonly step: F }[]

export interface FieldLoops {
  /** Returns a function that builds a struct by calling each field's `step` for its value. */
  read<C>(steps: FieldSteps<(context: C) => unknown>): (context: C) => Struct
  /** Returns a function that calls each field's `step` with that field's value. */
  write<C>(steps: FieldSteps<(context: C, value: unknown) => void>): (context: C, struct: unknown) => void
  /** Returns a function that builds a struct from `values`, starting at index `base`. Missing values are undefined. */
  fromArray<C>(
    steps: FieldSteps<(value: unknown, context: C) => unknown>,
  ): (values: readonly unknown[], base: number, context: C) => Struct
  /** Returns a function that converts a struct's first `count` fields into `values`, starting at index `base`. */
  toArray<C>(
    steps: FieldSteps<(value: unknown, context: C) => unknown>,
  ): (struct: unknown, count: number, values: unknown[], base: number, context: C) => void
  /** Returns a function that counts a struct's fields, excluding trailing fields whose `step` returns true. */
  trimmedCount(steps: FieldSteps<(value: unknown) => boolean>): (struct: unknown) => number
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
    const fields = generateLines(steps, (key, i) => `${key}: step${i}(context),`)
    return compile(steps, 'read(context)', ['return {', ...fields, '}'])
  },
  write(steps) {
    const calls = generateLines(steps, (key, i) => `step${i}(context, struct[${key}])`)
    return compile(steps, 'write(context, struct)', calls)
  },
  fromArray(steps) {
    const fields = generateLines(steps, (key, i) => `${key}: step${i}(values[base + ${i}], context),`)
    return compile(steps, 'fromArray(values, base, context)', ['return {', ...fields, '}'])
  },
  toArray(steps) {
    const stores = generateLines(
      steps,
      (key, i) => `if (count > ${i}) values[base + ${i}] = step${i}(struct[${key}], context)`,
    )
    return compile(steps, 'toArray(struct, count, values, base, context)', stores)
  },
  trimmedCount(steps) {
    const tests = generateLines(steps, (key, i) => `if (!step${i}(struct[${key}])) return ${i + 1}`)
    return compile(steps, 'trimmedCount(struct)', [...tests.reverse(), 'return 0'])
  },
}

export function loopsFor({ isFrequent }: { readonly isFrequent: boolean }): FieldLoops {
  return isFrequent && canGenerateCode() ? unrolledLoops : plainLoops
}

function canGenerateCode(): boolean {
  try {
    compile([], 'probe()', [])
    return true
  } catch {
    // Code generation is forbidden, either by Node's --disallow-code-generation-from-strings or by a sandbox. Catch every error,
    // because a sandbox may throw its own type.
    return false
  }
}

function generateLines(steps: FieldSteps<unknown>, line: (key: string, index: number) => string): string[] {
  return steps.map(({ name }, index) => line(JSON.stringify(name), index))
}

/** Makes each generated source unique. Otherwise V8 would share optimized code between different structs. */
let compiledCount = 0

function compile<F>(steps: FieldSteps<unknown>, signature: string, body: readonly string[]): F {
  const text = [
    `'use strict' // ${compiledCount++}`,
    ...steps.map((_, i) => `const step${i} = steps[${i}].step`),
    `return function ${signature} {`,
    ...body,
    '}',
  ]
  // oxlint-disable-next-line typescript/no-implied-eval -- the header says what the text holds
  return (new Function('steps', text.join('\n')) as (given: FieldSteps<unknown>) => F)(steps)
}
