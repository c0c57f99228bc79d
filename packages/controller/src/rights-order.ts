/**
 * Keeps a delayed request from undoing a later change of ACLs, users or quotas. A request names the metadata offset that its sender
 * knew. It is late if a request after that offset has asked for something else for one of its entries. Only a sender that is still
 * waiting sends it again, with a newer offset.
 *
 * Owns: the entries of the newest requests, whether or not they have changed anything.
 * Invariant: every request after `#forgottenOffset` is remembered. A sender that knew less is late, whatever it asks for.
 */
import { assert, NO_OFFSET, type Offset } from '@millrace/base'
import { credentialKey, quotaKey } from '@millrace/metadata'
import { type AclEntry, type AclEntryFilter, matchesAclFilter, type RequestOf } from '@millrace/protocol'

export type RightsApi = 'CreateAcls' | 'DeleteAcls' | 'AlterUserScramCredentials' | 'AlterClientQuotas'
export type RightsRequest = { [N in RightsApi]: RequestOf<N> }[RightsApi]

/** A key is a credential's or a quota's. A password has no `value`, because two are never taken for the same. */
type Entry =
  | { readonly acl: AclEntry }
  | { readonly filter: AclEntryFilter }
  | { readonly key: string; readonly value?: number | null }

/** Twice the largest request. */
const ENTRIES_MAX = 20_000
/** Comparing blocks the controller. A request that would need more comparisons counts as late. */
const COMPARISONS_MAX = 10_000_000

export class RightsOrder {
  #forgottenOffset: Offset
  #recent: { readonly offset: Offset; readonly entry: Entry }[] = []

  /** @param lastOffset that of the last request, which an earlier controller has decided */
  constructor(lastOffset: Offset) {
    this.#forgottenOffset = lastOffset
  }

  /** A request without an offset is never late: a client has sent it straight to the controller, or an older broker has. */
  isLate(request: RightsRequest): boolean {
    const { knownOffset } = request
    if (knownOffset === NO_OFFSET) return false
    if (knownOffset < this.#forgottenOffset) return true
    const opposite = 'creations' in request ? 'filter' : 'filters' in request ? 'acl' : 'key'
    const later = this.#recent.filter(({ offset, entry }) => offset > knownOffset && opposite in entry)
    const own = entriesOf(request)
    if (own.length * later.length > COMPARISONS_MAX) return true
    return own.some((one) => later.some(({ entry }) => conflicts(one, entry)))
  }

  onAppended(request: RightsRequest, offset: Offset): void {
    assert(offset > (this.#recent.at(-1)?.offset ?? this.#forgottenOffset), 'requests are not in log order')
    const all = [...this.#recent, ...entriesOf(request).map((entry) => ({ offset, entry }))]
    this.#forgottenOffset = isBarrier(request)
      ? offset
      : (all.at(-ENTRIES_MAX - 1)?.offset ?? this.#forgottenOffset)
    this.#recent = all.filter((each) => each.offset > this.#forgottenOffset)
  }
}

export function isBarrier(request: RightsRequest): boolean {
  return 'isBarrier' in request && request.isBarrier
}

function entriesOf(request: RightsRequest): Entry[] {
  if ('creations' in request)
    return request.creations.map((acl) => ({ acl: { ...acl, patternType: acl.resourcePatternType } }))
  if ('filters' in request) return request.filters.map((filter) => ({ filter }))
  if ('entries' in request)
    return request.entries.flatMap(({ entity, ops }) =>
      ops.map(({ key, value, remove }) => ({ key: quotaKey({ entity, key }), value: remove ? null : value })),
    )
  return [
    ...request.deletions.map((each) => ({ key: credentialKey(each), value: null })),
    ...request.upsertions.map((each) => ({ key: credentialKey(each) })),
  ]
}

function conflicts(one: Entry, other: Entry): boolean {
  if ('acl' in one) return 'filter' in other && matchesAclFilter(other.filter, one.acl)
  if ('filter' in one) return 'acl' in other && matchesAclFilter(one.filter, other.acl)
  return 'key' in other && one.key === other.key && (one.value === undefined || one.value !== other.value)
}
