/** Stops an action that needs --force, which only the command line has. */
import { HttpError } from '@millrace/http'
import { OperationError } from '@millrace/operations'
import { type Change, checkChanges } from '@millrace/operations/applications'
import type { Clients } from '../clients.ts'

/** @returns the warnings, as a text to append to the action's outcome @throws HttpError */
export async function guardApplications(clients: Clients, change: Change): Promise<string> {
  try {
    const consumer = () => Promise.resolve(clients.consumer)
    const warnings = await checkChanges({ admin: clients.admin, consumer }, [change])
    return warnings.map((warning) => `. Warning: ${warning.replace(/\.$/, '')}`).join('')
  } catch (error) {
    if (!(error instanceof OperationError)) throw error
    throw new HttpError(409, `${error.message}. ${error.hint}`)
  }
}
