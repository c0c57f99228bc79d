/**
 * Warns if `min.insync.replicas` in a broker's own configuration has no effect. The cluster's first active controller stores its
 * own value in the metadata as the default for all brokers (`controller/src/bootstrap-records.ts`). That default overrides the
 * brokers' files, and can only be changed at run time. Without the warning, an operator who raises the value in a file would
 * wrongly believe that records are now safer.
 */
import type { NodeId } from '@millrace/base'
import { type ConfigEntries, type MetadataImage, MIN_ISR_KEY } from '@millrace/metadata'

/** @returns null if the configured value is in force, or none is set */
export function minIsrWarning(
  { configs }: MetadataImage,
  brokerId: NodeId,
  staticEntries: ConfigEntries,
): string | null {
  const configured = staticEntries.get(MIN_ISR_KEY)
  const inForce = configs.forBroker(brokerId).get(MIN_ISR_KEY) ?? configs.forAllBrokers().get(MIN_ISR_KEY)
  if (configured === undefined || inForce === undefined || Number(configured) === Number(inForce)) return null
  return (
    `${MIN_ISR_KEY} is ${Number(inForce)} and not ${Number(configured)}, as this broker is configured: the cluster keeps its own. ` +
    'Change it at run time, for all brokers at once (IncrementalAlterConfigs, as by `kafka-configs --entity-default`)'
  )
}
