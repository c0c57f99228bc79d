/** The checks that run while a cluster runs, and how they report a violation. */
import type { World } from '@millrace/sim'
import { ImageChecks, type ImageChecksOptions } from '../invariant/image-checks.ts'
import { MetadataFacts } from '../invariant/metadata-facts.ts'
import { QuorumChecks } from '../invariant/quorum-checks.ts'
import { RightsHistory } from '../security/rights-history.ts'
import type { NodePlan } from './node-plan.ts'

export interface ClusterChecks {
  readonly quorum: QuorumChecks
  readonly image: ImageChecks
  readonly facts: MetadataFacts
  /** Null on an open cluster. */
  readonly rights: RightsHistory | null
  violate(invariant: string, details: string): void
}

/** @param mayForget whether this node may lose its metadata log and fetch it again */
export function clusterChecks(
  world: World,
  plans: readonly NodePlan[],
  mayForget: (node: number) => boolean,
  mayHaveLost: ImageChecksOptions['mayHaveLost'],
): ClusterChecks {
  const violate = (invariant: string, details: string): void => {
    world.reportViolation('invariant', `[${invariant}] ${details}`)
  }
  const genesisVoters = plans
    .filter(({ isController }) => isController)
    .map(({ id }) => ({ id, directoryId: null }))
  const facts = new MetadataFacts()
  return {
    quorum: new QuorumChecks({ genesisVoters, violate, mayForget }),
    image: new ImageChecks({
      violate,
      mayHaveLost,
      onCommitted: (records) => facts.add(records, world.nowMs),
    }),
    facts,
    rights: plans.some(({ settings }) => 'authorizer.class.name' in settings)
      ? new RightsHistory(violate)
      : null,
    violate,
  }
}
