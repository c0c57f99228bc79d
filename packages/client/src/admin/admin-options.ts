/** The options of each `Admin` method besides those of `CallOptions`, for warnings about unknown ones. */
import type { CallOptions } from '../retry/call-scope.ts'

export interface ValidateOptions extends CallOptions {
  /** Checks the request without carrying it out. */
  readonly validateOnly?: boolean | undefined
}

export interface CreateTopicsOptions extends ValidateOptions {
  /** If true, existing topics cause no error, stay unchanged and are left out of the result. Default false. */
  readonly ifNotExists?: boolean | undefined
}

/** The names in a method's last parameter that `CallOptions` lacks. */
type OwnOptions<Method> = Method extends (...parameters: infer Parameters) => unknown
  ? Required<Parameters> extends [...unknown[], infer Options]
    ? Exclude<keyof NonNullable<Options>, keyof CallOptions>
    : never
  : never

/** Requires an entry for each method of `Client` that has options of its own, with all of their names. */
export type OwnOptionsByMethod<Client> = {
  readonly [Name in keyof Client as [OwnOptions<Client[Name]>] extends [never] ? never : Name]: Record<
    OwnOptions<Client[Name]>,
    true
  >
}

export const ADMIN_OPTIONS = {
  createTopics: { validateOnly: true, ifNotExists: true },
  createPartitions: { validateOnly: true, force: true },
  alterPartitionReassignments: { allowReplicationFactorChange: true },
  describeConfigs: { names: true, includeSynonyms: true },
  alterConfigs: { validateOnly: true },
  replaceConfigs: { validateOnly: true },
  listOffsets: { isolationLevel: true },
  listGroups: { broker: true },
  describeGroups: { includeRaw: true },
  listGroupOffsets: { type: true, includeNegative: true },
  alterGroupOffsets: { type: true, allowNegative: true, metadata: true },
  deleteGroupOffsets: { type: true },
  listTransactions: { states: true, producerIds: true, olderThanMs: true },
  describeCluster: { includeFenced: true },
  upgradeFeatures: { validateOnly: true },
  startScrub: { nodeId: true, topic: true },
  describeScrub: { nodeId: true },
  createAcls: { allowUnmatchable: true },
  deleteScramUsers: { mechanisms: true },
  alterClientQuotas: { validateOnly: true },
  describeClientQuotas: { strict: true },
} as const
