import { MillraceError, PartialFailureError } from '@millrace/client'

/** Awaits `call`. Returns null instead of throwing if its error, or every partial failure, has one of `codes`. */
export async function ignoreErrorCodes<Result>(
  codes: readonly string[],
  call: Promise<Result>,
): Promise<Result | null> {
  try {
    return await call
  } catch (error) {
    const errors = error instanceof PartialFailureError ? [...error.failures.values()] : [error]
    if (errors.every((each) => each instanceof MillraceError && codes.includes(each.code))) return null
    throw error
  }
}
