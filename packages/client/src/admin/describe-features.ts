/** Feature levels (KIP-584), as one broker knows them. */
import type { Cluster } from '../cluster/cluster.ts'
import type { CallScope } from '../retry/call-scope.ts'

export interface FeatureDescription {
  readonly name: string
  /** The level that the cluster has finalized; 0 if it has none yet. */
  readonly level: number
  /** The highest level that the answering broker supports. */
  readonly supportedLevelMax: number
}

export function describeFeatures(cluster: Cluster, scope: CallScope): Promise<readonly FeatureDescription[]> {
  return cluster.retrying('describe the features', scope, async (signal) => {
    const request = { clientSoftwareName: 'millrace-admin', clientSoftwareVersion: '1' }
    const { supportedFeatures, finalizedFeatures } = await cluster.requestAny('ApiVersions', request, {
      signal,
    })
    return supportedFeatures.map(({ name, maxVersion }) => ({
      name,
      level: finalizedFeatures.find((feature) => feature.name === name)?.maxVersionLevel ?? 0,
      supportedLevelMax: maxVersion,
    }))
  })
}
