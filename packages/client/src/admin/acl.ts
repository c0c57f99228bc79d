/** ACLs as applications write them, with names where Kafka's protocol has numbers (KIP-140, KIP-290). */
import { anything, type OptionTable } from '@millrace/base'
import type { RequestInputOf } from '@millrace/protocol'
import { ConfigError } from '../errors.ts'
import { requireFields } from './require-list.ts'

/** In each of these lists, a name's index is its number in the protocol. */
const RESOURCE_TYPES = [
  'unknown',
  'any',
  'topic',
  'group',
  'cluster',
  'transactional-id',
  'delegation-token',
  'user',
] as const
const PATTERN_TYPES = ['unknown', 'any', 'match', 'literal', 'prefixed'] as const
const PERMISSIONS = ['unknown', 'any', 'deny', 'allow'] as const
const OPERATIONS = [
  'unknown',
  'any',
  'all',
  'read',
  'write',
  'create',
  'delete',
  'alter',
  'describe',
  'cluster-action',
  'describe-configs',
  'alter-configs',
  'idempotent-write',
  'create-tokens',
  'describe-tokens',
  'two-phase-commit',
] as const
const ANY = 1

/** The name of the one resource of type `cluster`. */
export const CLUSTER_RESOURCE_NAME = 'kafka-cluster'

type KnownName<List extends readonly string[]> = Exclude<List[number], 'unknown' | 'any'>
/** The kind of resource that an ACL protects. */
export type AclResourceType = KnownName<typeof RESOURCE_TYPES>
/** What an ACL allows or denies. */
export type AclOperation = KnownName<typeof OPERATIONS>
/** Whether an ACL allows or denies. `deny` takes precedence over `allow`. */
export type AclPermission = KnownName<typeof PERMISSIONS>
/** Whether an ACL matches a resource by its full name or by a prefix. */
export type AclPatternType = 'literal' | 'prefixed'

/** One access control rule. A value that only a newer broker knows appears as `unknown`. */
export interface Acl {
  /** Such as `User:billing`; `User:*` is everyone. */
  readonly principal: string
  /** If both match a request, `deny` wins. */
  readonly permission: AclPermission
  readonly operation: AclOperation
  readonly resourceType: AclResourceType
  /** The literal name `*` stands for all resources of the type. */
  readonly resourceName: string
  /** `prefixed`: the rule covers every name that starts with `resourceName`. */
  readonly patternType: AclPatternType
  /** The client's IP address, a range such as `10.0.0.0/8` (KIP-1276), or `*` for any. */
  readonly host: string
}

/** An ACL to create, with defaults for the optional fields. */
export interface NewAcl extends Pick<Acl, 'principal' | 'operation' | 'resourceType'> {
  /** Required, except for the resource type `cluster`. */
  readonly resourceName?: string | undefined
  /** Default `allow`. */
  readonly permission?: AclPermission | undefined
  /** Default `literal`. */
  readonly patternType?: AclPatternType | undefined
  /** Default `*`. */
  readonly host?: string | undefined
}

/** Selects the ACLs that have exactly these values. A field that is left out matches any value. */
export type AclFilter = { readonly [Field in Exclude<keyof Acl, 'patternType'>]?: Acl[Field] | undefined } & {
  /** `match` selects all ACLs that apply to the resource `resourceName`: by its name, by a prefix or by `*`. */
  readonly patternType?: AclPatternType | 'match' | undefined
}

/** The functions below check the values. */
const ACL_FIELDS = {
  principal: anything(),
  permission: anything(),
  operation: anything(),
  resourceType: anything(),
  resourceName: anything(),
  patternType: anything(),
  host: anything(),
} satisfies OptionTable<AclFilter>

/** Fills in the defaults. @throws ConfigError */
export function completeAcl(acl: NewAcl): Acl {
  requireFields('an ACL', ACL_FIELDS, acl)
  const {
    principal,
    operation,
    resourceType,
    permission = 'allow',
    patternType = 'literal',
    host = '*',
  } = acl
  const resourceName = acl.resourceName ?? (resourceType === 'cluster' ? CLUSTER_RESOURCE_NAME : null)
  if (resourceName === null) throw new ConfigError(`an ACL for a ${resourceType} needs a resourceName`)
  return { principal, permission, operation, resourceType, resourceName, patternType, host }
}

/** Formats an ACL, for example as `allow read on topic "flights" for User:billing`. */
export function aclText(acl: Acl): string {
  const { principal, permission, operation, resourceType, resourceName, patternType, host } = acl
  const name = `${patternType === 'prefixed' ? 'with the prefix ' : ''}${JSON.stringify(resourceName)}`
  const resource = resourceType === 'cluster' ? 'the cluster' : `${resourceType} ${name}`
  return `${permission} ${operation} on ${resource} for ${principal}${host === '*' ? '' : ` from ${host}`}`
}

/** An ACL with the numeric codes of Kafka's protocol in place of names. */
export interface EncodedAcl extends Pick<Acl, 'principal' | 'host' | 'resourceName'> {
  readonly resourceType: number
  readonly patternType: number
  readonly operation: number
  readonly permissionType: number
}

/** @throws ConfigError for an unknown enum value */
export function encodeAcl(acl: Acl): EncodedAcl {
  const { principal, host, resourceName } = acl
  return { principal, host, resourceName, ...encodeEnums(acl) }
}

/** Converts the numeric codes of Kafka's protocol in an ACL to their names. */
export function decodeAcl(acl: EncodedAcl): Acl {
  return {
    principal: acl.principal,
    permission: decodeEnum(PERMISSIONS, acl.permissionType),
    operation: decodeEnum(OPERATIONS, acl.operation),
    resourceType: decodeEnum(RESOURCE_TYPES, acl.resourceType),
    resourceName: acl.resourceName,
    patternType: decodeEnum(PATTERN_TYPES, acl.patternType) as AclPatternType,
    host: acl.host,
  }
}

/** @throws ConfigError for an unknown enum value or field. If it were ignored, the filter would select too much. */
export function encodeAclFilter(filter: AclFilter): RequestInputOf<'DescribeAcls'> {
  requireFields('an ACL filter', ACL_FIELDS, filter)
  const { resourceType, patternType, operation, permissionType } = encodeEnums(filter)
  return {
    resourceTypeFilter: resourceType,
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: patternType,
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation,
    permissionType,
  }
}

function encodeEnums(names: AclFilter): Omit<EncodedAcl, 'principal' | 'host' | 'resourceName'> {
  return {
    resourceType: encodeEnum(RESOURCE_TYPES, 'resourceType', names.resourceType),
    patternType: encodeEnum(PATTERN_TYPES, 'patternType', names.patternType),
    operation: encodeEnum(OPERATIONS, 'operation', names.operation),
    permissionType: encodeEnum(PERMISSIONS, 'permission', names.permission),
  }
}

function encodeEnum(names: readonly string[], field: string, enumName: string | undefined): number {
  if (enumName === undefined) return ANY
  const number = names.indexOf(enumName)
  if (number > ANY) return number
  throw new ConfigError(
    `the ${field} of an ACL must be one of ${names.slice(ANY + 1).join(', ')}, not ${JSON.stringify(enumName)}`,
  )
}

function decodeEnum<List extends readonly string[]>(names: List, number: number): KnownName<List> {
  return (names[number] ?? 'unknown') as KnownName<List>
}
