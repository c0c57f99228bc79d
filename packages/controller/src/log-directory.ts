/** In which log directory a broker keeps a replica, as far as the controller can know (KIP-858). */
import type { NodeId, Uuid } from '@millrace/base'
import { type BrokersImage, UNASSIGNED_DIRECTORY } from '@millrace/metadata'

/** The directory for a replica that is new to the broker. */
export function directoryOf(brokers: BrokersImage, id: NodeId): Uuid {
  const [only, ...others] = brokers.get(id)?.logDirs ?? []
  return only !== undefined && others.length === 0 ? only : UNASSIGNED_DIRECTORY
}
