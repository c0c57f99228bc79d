/** The admin's ACL methods. They convert between kafkajs's numeric enums and the string names in Millrace's client. */
import { decodeAcl, encodeAcl, neverMatches } from '@millrace/client'
import type { Acl as ClientAcl, AclFilter as ClientFilter } from '@millrace/client'
import { ErrorCode, findRangeSupportProblem, isHostRange } from '@millrace/protocol'
import { createProtocolError } from '../errors/protocol-error.ts'
import type { AclEntry, AclFilter, DeleteAclResponse, DescribeAclResponse } from '../types/admin.ts'
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from './admin-enums.ts'
import type { AdminContext } from './admin-session.ts'
import { checkArgument, checkList, isString } from './arguments.ts'

const STRING_FIELDS = ['principal', 'host', 'resourceName'] as const

/** The enum fields of an ACL, as [property, label in error messages, enum]. */
const ENUM_FIELDS = [
  ['operation', 'operation', AclOperationTypes],
  ['resourcePatternType', 'resource pattern', ResourcePatternTypes],
  ['permissionType', 'permission', AclPermissionTypes],
  ['resourceType', 'resource', AclResourceTypes],
] as const

const SUCCESS = { errorCode: ErrorCode.NONE, errorMessage: null }

export async function createAcls(
  { client, logger }: AdminContext,
  { acl }: { acl: AclEntry[] },
): Promise<boolean> {
  checkEntries('ACL', acl, isString)
  const wanted = acl.map((entry) => toClientAcl(entry, ['unknown', 'any', 'match']))
  for (const problem of wanted.map(neverMatches)) if (problem !== null) logger.warn(problem)
  if (wanted.some(({ host }) => isHostRange(host))) {
    const problem = findRangeSupportProblem(await client.describeFeatures())
    if (problem !== null) logger.warn(problem)
  }
  await client.createAcls(wanted, { allowUnmatchable: true })
  return true
}

export async function describeAcls(
  { client }: AdminContext,
  filter: AclFilter,
): Promise<DescribeAclResponse> {
  for (const field of STRING_FIELDS)
    checkArgument(isOptionalString(filter[field]), `Invalid ${field}, the ${field} have to be a valid string`)
  for (const [field, name, values] of ENUM_FIELDS) {
    const what = field === 'resourcePatternType' ? `${name} filter` : name
    checkArgument(Object.values(values).includes(filter[field]), `Invalid ${what} type ${filter[field]}`)
  }
  const found = (await client.describeAcls(toClientFilter(filter))).map(toKafkaJSAcl)
  const byResource = Map.groupBy(
    found,
    (each) => `${each.resourceType} ${each.resourcePatternType} ${each.resourceName}`,
  )
  const resources = [...byResource.values()].map((entries) => {
    const { resourceType, resourceName, resourcePatternType } = entries[0]!
    const acls = entries.map(({ principal, host, operation, permissionType }) => ({
      principal,
      host,
      operation,
      permissionType,
    }))
    return { resourceType, resourceName, resourcePatternType, acls }
  })
  return { resources } as DescribeAclResponse
}

export async function deleteAcls(
  { client }: AdminContext,
  { filters }: { filters: AclFilter[] },
): Promise<DeleteAclResponse> {
  checkEntries('ACL Filter', filters, isOptionalString)
  // Send one request per filter, because kafkajs's result lists the deleted ACLs by filter. One that fails must not stop the others.
  const results = await Promise.all(filters.map(toClientFilter).map((filter) => client.deleteAcls([filter])))
  const filterResponses = results.map((deleted) => ({
    ...SUCCESS,
    matchingAcls: deleted.map((acl) => ({ ...SUCCESS, ...toKafkaJSAcl(acl) })),
  }))
  return { filterResponses } as unknown as DeleteAclResponse
}

function isOptionalString(value: unknown): boolean {
  return value === undefined || isString(value)
}

function checkEntries(
  what: string,
  entries: readonly AclFilter[],
  isValidText: (value: unknown) => boolean,
): void {
  checkList(what, entries)
  checkArgument(entries.length > 0, `Empty ${what} array`)
  for (const field of STRING_FIELDS)
    checkArgument(
      entries.every((entry) => isValidText(entry[field])),
      `Invalid ${what} array, the ${field}s have to be a valid string`,
    )
  for (const [field, name, values] of ENUM_FIELDS)
    for (const entry of entries)
      checkArgument(
        Object.values(values).includes(entry[field]),
        `Invalid ${name} type ${entry[field]}: ${JSON.stringify(entry)}`,
      )
}

/** @param invalidNames the enum values, such as `any`, that a broker would reject in this request */
function toClientAcl(entry: AclFilter, invalidNames: readonly string[]): ClientAcl {
  const acl = decodeAcl({ ...(entry as AclEntry), patternType: entry.resourcePatternType })
  const word = [acl.operation, acl.patternType, acl.permission, acl.resourceType].find((each) =>
    invalidNames.includes(each),
  )
  if (word === undefined) return acl
  const cause = new Error(`${word.toUpperCase()} is not allowed in ${JSON.stringify(entry)}`)
  throw createProtocolError(ErrorCode.INVALID_REQUEST, cause)
}

function toClientFilter(filter: AclFilter): ClientFilter {
  const acl = toClientAcl(filter, ['unknown'])
  const unlessAny = <Word extends string>(word: Word): Word | undefined => (word === 'any' ? undefined : word)
  return {
    ...acl,
    operation: unlessAny(acl.operation),
    patternType: unlessAny(acl.patternType),
    permission: unlessAny(acl.permission),
    resourceType: unlessAny(acl.resourceType),
  }
}

function toKafkaJSAcl(acl: ClientAcl): AclEntry {
  const { patternType, ...entry } = encodeAcl(acl)
  return { ...entry, resourcePatternType: patternType }
}
