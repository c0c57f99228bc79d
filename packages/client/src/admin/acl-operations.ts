/** Creating, listing and deleting ACLs (KIP-140). */
import { findRangeSupportProblem, findSubjectMistake, isHostRange } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import { ConfigError, MillraceError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { aclText, completeAcl, decodeAcl, encodeAcl, encodeAclFilter } from './acl.ts'
import type { Acl, AclFilter, NewAcl } from './acl.ts'
import { describeFeatures } from './feature-operations.ts'
import { neverMatches } from './never-matches.ts'
import { requireSuccess } from './quorum-operations.ts'
import { requireList } from './require-list.ts'
import { requestRightsChange } from './rights-request.ts'

export async function createAcls(
  cluster: Cluster,
  acls: readonly NewAcl[],
  allowUnmatchable: boolean,
  scope: CallScope,
): Promise<void> {
  const example = { principal: 'User:billing', operation: 'describe', resourceType: 'cluster' }
  requireList('createAcls', acls, example)
  const complete = acls.map(completeAcl)
  const problem = complete.map(unmatchableReason).find((text) => text !== null)
  if (problem !== undefined && !allowUnmatchable)
    throw new ConfigError(`${problem}. If it is right as it is, pass allowUnmatchable: true`)
  if (!allowUnmatchable && complete.some(({ host }) => isHostRange(host))) {
    const unsupported = findRangeSupportProblem(await describeFeatures(cluster, scope))
    if (unsupported !== null) throw new MillraceError('UNSUPPORTED_VERSION', unsupported)
  }
  const byText = new Map(complete.map((acl) => [aclText(acl), encodeAcl(acl)]))
  await runBatchOperation(
    cluster,
    { what: 'create ACLs', keys: [...byText.keys()] },
    scope,
    async (pending, signal) => {
      const creations = pending.map((text) => {
        const { patternType, ...acl } = byText.get(text)!
        return { ...acl, resourcePatternType: patternType }
      })
      const { results } = await requestRightsChange(cluster, 'CreateAcls', { creations }, signal)
      return new Map(
        results.map(({ errorCode, errorMessage }, at) => [
          pending[at]!,
          resultOrError(errorCode, pending[at]!, errorMessage, () => true, cluster.needs('alter')),
        ]),
      )
    },
  )
}

export async function describeAcls(cluster: Cluster, filter: AclFilter, scope: CallScope): Promise<Acl[]> {
  const what = 'describe ACLs'
  const request = encodeAclFilter(filter)
  const { resources } = await cluster.retrying(what, scope, async (signal) => {
    const response = await cluster.requestController('DescribeAcls', request, signal)
    requireSuccess(response, what, cluster.needs('describe'))
    return response
  })
  return sortUnique(resources.flatMap(({ acls, ...of }) => acls.map((acl) => decodeAcl({ ...of, ...acl }))))
}

export async function deleteAcls(
  cluster: Cluster,
  filters: readonly AclFilter[],
  scope: CallScope,
): Promise<Acl[]> {
  requireList('deleteAcls', filters, {})
  const byText = new Map(filters.map((filter) => [JSON.stringify(filter), encodeAclFilter(filter)]))
  const batch = { what: 'delete ACLs', keys: [...byText.keys()] }
  const deleted = await runBatchOperation<Acl[]>(cluster, batch, scope, async (pending, signal) => {
    const request = { filters: pending.map((text) => byText.get(text)!) }
    const { filterResults } = await requestRightsChange(cluster, 'DeleteAcls', request, signal)
    return new Map(
      filterResults.map((result, at) => {
        const { matchingAcls } = result
        const { errorCode, errorMessage } = matchingAcls.find((acl) => acl.errorCode !== 0) ?? result
        const what = `delete the ACLs that match ${pending[at]!}`
        return [
          pending[at]!,
          resultOrError(
            errorCode,
            what,
            errorMessage,
            () => matchingAcls.map(decodeAcl),
            cluster.needs('alter'),
          ),
        ]
      }),
    )
  })
  return sortUnique(deleted.flat())
}

/** Duplicates occur because Kafka lists an ACL once for each filter that matches it. */
function sortUnique(acls: readonly Acl[]): Acl[] {
  const keyOf = (acl: Acl): string =>
    [acl.principal, acl.resourceType, acl.resourceName, ...Object.values(acl)].join('\0')
  const byKey = new Map(acls.map((acl) => [keyOf(acl), acl]))
  return [...byKey.keys()].toSorted().map((key) => byKey.get(key)!)
}

/**
 * Returns why the ACL can never match a request, or null if it can. Unlike `neverMatches`, this accepts a principal that is a
 * certificate subject in lower case, because `ssl.principal.mapping.rules` can produce such a principal.
 */
function unmatchableReason(acl: Acl): string | null {
  const expected = findSubjectMistake(acl.principal)?.principal
  const isLowered = acl.principal === expected?.toLowerCase().replace('user:', 'User:')
  return neverMatches(isLowered ? { ...acl, principal: expected! } : acl)
}
