/** A revocation fails while a node is out of contact, although it is stored. A command must still make its other changes. */
import { type Admin, BrokerError, type Cluster, PartialFailureError } from '@millrace/client'
import { ErrorCode, hasErrorCause } from '@millrace/protocol'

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

/**
 * For a command that finds nothing to revoke. An earlier run may have stored the revocation, or sent a grant that has not arrived.
 * This resolves once every stored revocation is enforced, and no such grant can take effect. Apache Kafka can promise neither.
 */
export async function awaitRevocations(cluster: Cluster, admin: Admin): Promise<void> {
  if (!(await admin.describeFeatures()).some(({ name }) => name === 'millrace.version')) return
  const what = 'wait for earlier changes of ACLs and users'
  // No user can have the empty name.
  const request = { deletions: [{ name: '', mechanism: 1 }], upsertions: [], isBarrier: true }
  const scope = { deadlineMs: cluster.env.clock.monoMs() + cluster.options.apiTimeoutMs, signal: undefined }
  const failure = await cluster.retrying(what, scope, async (signal) => {
    const { results } = await cluster.requestController('AlterUserScramCredentials', request, signal)
    const { errorCode, errorMessage } = results[0]!
    if (errorCode === ErrorCode.UNACCEPTABLE_CREDENTIAL) return null
    const error = new BrokerError(errorCode, what, errorMessage, cluster.needs('alter'))
    // Like a revocation, this is not retried while a node is out of contact.
    if (isStoredRevocation(error)) return error
    throw error
  })
  if (failure !== null) throw failure
}
