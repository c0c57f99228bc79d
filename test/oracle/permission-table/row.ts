/** One row of the permission table: a request that every caller sends. */
import type { Uuid } from '@millrace/base'
import type { ApiName, RequestInputOf } from '@millrace/protocol'

export interface RowContext {
  /** The caller's name, for a resource that the request creates or deletes. */
  readonly user: string
  /** The ids of the topics `secret` and `open`, in that order. */
  readonly topicIds: readonly Uuid[]
  /** The id of the topic `secret-doomed-USER`. */
  readonly doomedId: Uuid | undefined
}

export interface Row {
  readonly api: ApiName
  readonly version: number
  /** Tells apart the rows of one API and version. */
  readonly variant: string
  body(context: RowContext): object
}

/** A request must get the same answer when it is repeated, because each caller sends it on both wires. */
export function row<N extends ApiName>(
  api: N,
  version: number,
  body: RequestInputOf<N> | ((context: RowContext) => RequestInputOf<N>),
  variant = '',
): Row {
  return { api, version, variant, body: typeof body === 'function' ? body : () => body }
}

/** A forbidden resource that exists, an allowed one, and a forbidden one that does not exist. */
export const MIXED = ['secret', 'open', 'secret-missing']
