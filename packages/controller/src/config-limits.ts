/**
 * Limits the size of the configs that one request may set, because they are written in one append and every node keeps them in
 * memory. The number of groups with configs is also limited cluster-wide, because configs can be set for groups that don't exist.
 */
import {
  type ConfigEntries,
  ConfigResourceType,
  CONFIGURED_GROUPS_MAX,
  groupIdsWithOverrides,
  type MetadataImage,
} from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { type Rejection, createRejection } from './decision.ts'

interface ConfigSetting {
  readonly name: string
  readonly value: string | null
}

/** Limit on all keys and values of a request together, in UTF-16 units. */
const REQUEST_LENGTH_MAX = 2 ** 20
/** Limit on one value, as in Kafka. */
const VALUE_LENGTH_MAX = 32_767
/** Maximum combined length of a group's id and its config values. */
const GROUP_LENGTH_MAX = 512
/** Limits the work per request. Unlike topics, a request can name any number of groups that don't exist. */
const GROUPS_PER_REQUEST_MAX = 1000

export function checkTotalConfigLength(
  resources: readonly { readonly configs: readonly ConfigSetting[] }[],
): Rejection | null {
  let length = 0
  for (const { configs } of resources) {
    for (const { name, value } of configs) length += name.length + (value?.length ?? 0)
  }
  if (length <= REQUEST_LENGTH_MAX) return null
  return createRejection(
    ErrorCode.POLICY_VIOLATION,
    `The request sets ${length} characters of configuration, and at most ${REQUEST_LENGTH_MAX} are allowed at once. Set fewer keys per request, or shorter values.`,
  )
}

export function checkValueLength(name: string, value: string): Rejection | null {
  if (value.length <= VALUE_LENGTH_MAX) return null
  return createRejection(
    ErrorCode.INVALID_REQUEST,
    `The value of ${name} would be ${value.length} characters long, and at most ${VALUE_LENGTH_MAX} are allowed.`,
  )
}

export function checkGroupCount(resources: readonly { readonly resourceType: number }[]): Rejection | null {
  const groups = resources.filter(({ resourceType }) => resourceType === ConfigResourceType.GROUP)
  if (groups.length <= GROUPS_PER_REQUEST_MAX) return null
  return createRejection(
    ErrorCode.POLICY_VIOLATION,
    `Change at most ${GROUPS_PER_REQUEST_MAX} groups at once.`,
  )
}

const TOO_MANY_GROUPS = createRejection(
  ErrorCode.POLICY_VIOLATION,
  `At most ${CONFIGURED_GROUPS_MAX} groups can have configs, and deleted groups keep theirs. List them with kafka-configs --describe --entity-type groups, and remove unused ones with millrace group alter GROUP --unset KEY.`,
)
const TOO_LONG_GROUP = createRejection(
  ErrorCode.INVALID_REQUEST,
  `A group's id and its config values may have ${GROUP_LENGTH_MAX} characters together.`,
)

/** Enforces the cluster-wide limit on group configs during one request. */
export class GroupConfigCapacity {
  readonly #image: MetadataImage
  /** The number of groups with a configuration; null until it is needed. */
  #count: number | null = null

  constructor(image: MetadataImage) {
    this.#image = image
  }

  /** Counts a group's config change against the limits. Returns the error if a limit is exceeded, otherwise null. */
  reserve(groupId: string, before: ConfigEntries, after: ConfigEntries): Rejection | null {
    if (after.size > 0 && [groupId, ...after.values()].join('').length > GROUP_LENGTH_MAX)
      return TOO_LONG_GROUP
    const added = Number(after.size > 0) - Number(before.size > 0)
    this.#count ??= [...groupIdsWithOverrides(this.#image)].length
    if (added > 0 && this.#count >= CONFIGURED_GROUPS_MAX) return TOO_MANY_GROUPS
    this.#count += added
    return null
  }
}
