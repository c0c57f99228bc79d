/** The options of each `Admin` method besides those of `CallOptions`. */
import { anything, flag, int, INT_MAX, listOf, oneOf, type OptionTable, text } from '@millrace/base'
import type { CallOptions } from '../retry/call-scope.ts'

export interface ValidateOptions extends CallOptions {
  /** Checks the request without carrying it out. */
  readonly validateOnly?: boolean | undefined
}

export interface CreateTopicsOptions extends ValidateOptions {
  /** If true, existing topics cause no error, stay unchanged and are left out of the result. Default false. */
  readonly ifNotExists?: boolean | undefined
}

/** The options in a method's last parameter that `CallOptions` lacks. */
type OwnOptions<Method> = Method extends (...parameters: infer Parameters) => unknown
  ? Required<Parameters> extends [...unknown[], infer Options]
    ? Omit<NonNullable<Options>, keyof CallOptions>
    : never
  : never

/** Requires a table for each method of `Client` that has options of its own. */
export type OwnOptionsByMethod<Client> = {
  readonly [
    Name in keyof Client as [OwnOptions<Client[Name]>] extends [never]
      ? never
      : [keyof OwnOptions<Client[Name]>] extends [never]
        ? never
        : Name
  ]: OptionTable<OwnOptions<Client[Name]>>
}

const VALIDATE_OPTIONS = { validateOnly: flag() } satisfies OptionTable<
  Omit<ValidateOptions, keyof CallOptions>
>
const NODE_ID = int(0, INT_MAX)

export const ADMIN_OPTIONS = {
  createTopics: { ...VALIDATE_OPTIONS, ifNotExists: flag() },
  createPartitions: { ...VALIDATE_OPTIONS, force: flag() },
  alterPartitionReassignments: { allowReplicationFactorChange: flag() },
  describeConfigs: { names: listOf(text()), includeSynonyms: flag() },
  alterConfigs: VALIDATE_OPTIONS,
  replaceConfigs: VALIDATE_OPTIONS,
  listOffsets: { isolationLevel: oneOf(['read_committed', 'read_uncommitted']) },
  listGroups: { broker: NODE_ID, includeExpired: flag() },
  describeGroups: { includeRaw: flag() },
  listGroupOffsets: { type: text(), includeNegative: flag(), includeExpired: flag() },
  alterGroupOffsets: { type: text(), allowNegative: flag(), metadata: text() },
  deleteGroupOffsets: { type: text() },
  listTransactions: {
    states: listOf(text(), "a list such as ['Ongoing']"),
    producerIds: listOf(int(0, Number.MAX_SAFE_INTEGER)),
    olderThanMs: int(0, Number.MAX_SAFE_INTEGER),
  },
  describeCluster: { includeFenced: flag() },
  upgradeFeatures: VALIDATE_OPTIONS,
  startScrub: { nodeId: NODE_ID, topic: anything() },
  describeScrub: { nodeId: NODE_ID },
  createAcls: { allowUnmatchable: flag() },
  deleteScramUsers: { mechanisms: anything() },
  alterClientQuotas: VALIDATE_OPTIONS,
  describeClientQuotas: { strict: flag() },
}
