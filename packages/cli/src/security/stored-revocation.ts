/** A revocation fails while a node is out of contact, although it is stored. A command must still make its other changes. */
import { BrokerError, PartialFailureError } from '@millrace/client'
import { hasErrorCause } from '@millrace/protocol'

export function isStoredRevocation(error: unknown): boolean {
  if (error instanceof PartialFailureError) return [...error.failures.values()].every(isStoredRevocation)
  return error instanceof BrokerError && hasErrorCause(error.message, 'absentNode')
}

/** Runs the steps in order, until one fails without being stored. @throws the error of the last step that failed */
export async function runAllSteps(steps: readonly (() => Promise<unknown>)[]): Promise<void> {
  let failure: Error | null = null
  for (const step of steps) {
    try {
      await step()
    } catch (error) {
      if (!isStoredRevocation(error)) throw error
      failure = error as Error
    }
  }
  if (failure !== null) throw failure
}
