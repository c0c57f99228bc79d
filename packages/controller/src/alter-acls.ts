/** CreateAcls and DeleteAcls (KIP-140). Each ACL or filter of a request succeeds or fails on its own. */
import type { AclImage } from '@millrace/metadata'
import { type MetadataRecord, NO_AUTHORIZER } from '@millrace/metadata'
import {
  type AclEntry,
  aclEntryOf,
  validateAclFilter,
  AclOperationCode,
  AclPatternCode,
  AclPermissionCode,
  AclResourceCode,
  CLUSTER_NAME,
  ErrorCode,
  findHostProblem,
  isHostRange,
  matchesAclFilter,
  metadataRecord,
  createErrorResponse,
  type RequestOf,
  type ResponseInputOf,
  validateAclCode,
} from '@millrace/protocol'
import { type Decision, type DecisionContext, type Rejection, createRejection } from './decision.ts'
import { whyUnenforced } from './unenforced-acls.ts'

/** How many ACLs one request may create or delete, as in Kafka. */
const ACLS_PER_REQUEST_MAX = 10_000
/** Maximum total length of the resource names, principals and hosts in a CreateAcls request, in UTF-16 units. */
const REQUEST_LENGTH_MAX = 2 ** 22
/** Maximum filter-to-ACL comparisons per DeleteAcls request, because matching blocks the controller. */
const COMPARISONS_MAX = 20_000_000

/** The number of random ACL ids to generate before calling `handleCreateAcls`. */
export function aclIdsNeeded({ creations }: RequestOf<'CreateAcls'>): number {
  return creations.length > ACLS_PER_REQUEST_MAX ? 0 : creations.length
}

/**
 * Creating an existing ACL succeeds without storing a duplicate. Errors per ACL: INVALID_REQUEST. Request-level errors:
 * SECURITY_DISABLED, POLICY_VIOLATION (the request is too large).
 */
export function handleCreateAcls(
  request: RequestOf<'CreateAcls'>,
  context: DecisionContext,
): Decision<ResponseInputOf<'CreateAcls'>> {
  const problem = checkAclsEnabled(context) ?? checkCreationLimits(request)
  if (problem !== null) return { records: [], response: createErrorResponse('CreateAcls', request, problem) }
  const known = new Set(Array.from(context.image.security.acls.values(), aclKey))
  const records: MetadataRecord[] = []
  const results = request.creations.map(({ resourcePatternType: patternType, ...fields }) => {
    const acl = { ...fields, patternType }
    const invalid = validateAcl(acl)
    if (invalid !== null) return createRejection(ErrorCode.INVALID_REQUEST, invalid)
    if (!known.has(aclKey(acl))) {
      known.add(aclKey(acl))
      const id = context.random.aclIds![records.length]!
      records.push(metadataRecord('AccessControlEntryRecord', { id, ...acl }))
    }
    return { errorCode: ErrorCode.NONE }
  })
  return { records, response: { results } }
}

/**
 * The response lists a deleted ACL under every filter that matches it. A filter with an unknown enum code or too many matches
 * gets INVALID_REQUEST and deletes nothing. Request-level errors are those of CreateAcls.
 */
export function handleDeleteAcls(
  request: RequestOf<'DeleteAcls'>,
  context: DecisionContext,
): Decision<ResponseInputOf<'DeleteAcls'>> {
  const acls = [...context.image.security.acls.values()]
  const problem = checkAclsEnabled(context) ?? checkFilterCount(request.filters.length, acls.length)
  if (problem !== null) return { records: [], response: createErrorResponse('DeleteAcls', request, problem) }
  const deleted = new Set<AclImage>()
  let listed = 0
  const filterResults = request.filters.map((filter) => {
    const invalid = validateAclFilter(filter)
    if (invalid !== null) return { ...createRejection(ErrorCode.INVALID_REQUEST, invalid), matchingAcls: [] }
    const matching = acls.filter((acl) => matchesAclFilter(filter, acl))
    if (listed + matching.length > ACLS_PER_REQUEST_MAX) return { ...TOO_MANY_MATCHES, matchingAcls: [] }
    listed += matching.length
    for (const acl of matching) deleted.add(acl)
    return { errorCode: ErrorCode.NONE, matchingAcls: matching.map(aclEntryOf) }
  })
  const records = Array.from(deleted, ({ id }) => metadataRecord('RemoveAccessControlEntryRecord', { id }))
  return { records, response: { filterResults } }
}

const TOO_MANY_MATCHES = createRejection(
  ErrorCode.INVALID_REQUEST,
  `One request may delete at most ${ACLS_PER_REQUEST_MAX} ACLs. Use narrower filters.`,
)

function checkAclsEnabled({ config }: DecisionContext): Rejection | null {
  return config.hasAuthorizer === true ? null : NO_AUTHORIZER
}

function checkCreationLimits({ creations }: RequestOf<'CreateAcls'>): Rejection | null {
  let length = 0
  for (const { resourceName, principal, host } of creations)
    length += resourceName.length + principal.length + host.length
  if (creations.length <= ACLS_PER_REQUEST_MAX && length <= REQUEST_LENGTH_MAX) return null
  return createRejection(
    ErrorCode.POLICY_VIOLATION,
    `One request may create at most ${ACLS_PER_REQUEST_MAX} ACLs, with ${REQUEST_LENGTH_MAX} characters in all. Split it.`,
  )
}

function checkFilterCount(filters: number, acls: number): Rejection | null {
  const max = Math.min(ACLS_PER_REQUEST_MAX, Math.ceil(COMPARISONS_MAX / Math.max(1, acls)))
  if (filters <= max) return null
  return createRejection(
    ErrorCode.POLICY_VIOLATION,
    `With ${acls} ACLs in the cluster, one request may have at most ${max} filters. Split it.`,
  )
}

function validateAcl(acl: AclEntry): string | null {
  const { Literal, Prefixed } = AclPatternCode
  const unknown =
    validateAclCode('resource type', acl.resourceType, AclResourceCode) ??
    validateAclCode('pattern type', acl.patternType, { Literal, Prefixed }) ??
    validateAclCode('operation', acl.operation, AclOperationCode) ??
    validateAclCode('permission type', acl.permissionType, AclPermissionCode)
  if (unknown !== null) return unknown
  if (acl.resourceName === '')
    return 'The resource name must not be empty. Use * for all resources of a type.'
  if (acl.resourceType === AclResourceCode.cluster && acl.resourceName !== CLUSTER_NAME)
    return `The name of the cluster resource must be ${CLUSTER_NAME}.`
  if (!acl.principal.includes(':')) return 'A principal needs a type and a name, such as User:billing.'
  const hostProblem = acl.host === '' || isHostRange(acl.host) ? findHostProblem(acl.host) : null
  if (hostProblem !== null) return `The host is not valid: ${hostProblem}.`
  const reason = acl.permissionType === AclPermissionCode.Deny ? whyUnenforced(acl) : null
  return reason === null ? null : `This ACL would deny nothing: ${reason}.`
}

function aclKey(acl: AclEntry): string {
  return JSON.stringify(Object.values(aclEntryOf(acl)))
}
