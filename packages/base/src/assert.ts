/**
 * Assertions that stay on in production. A failed assertion means that an invariant of our own code is broken. The
 * partition or the process then stops, so that it does not continue with wrong data. Never use assertions to check
 * input from outside.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError'
}

export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message)
}

/** Marks a branch that the compiler proves impossible. It throws if a value that was not type-checked gets there. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`)
}
