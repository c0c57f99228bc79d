/**
 * Handles the requests that change ACLs, users and quotas, while this node is the active controller in one epoch. It rejects
 * a request that is late, and responds to the others once the nodes enforce them. A retry that changes nothing waits as well.
 *
 * Must not know: how records are committed.
 */
import { type Env, type Offset, randomUuid } from '@millrace/base'
import {
  aclIdsNeeded,
  controllerHandlers,
  type Decision,
  type DecisionContext,
  isBarrier,
  type RightsApi,
  RightsOrder,
  type RightsRequest,
  unenforcedAclWarnings,
} from '@millrace/controller'
import { credentialKey, rightsOffset, rightsOffsetRecord } from '@millrace/metadata'
import type { MetadataQuorum } from '@millrace/metadata-log'
import { AclPermissionCode, createErrorResponse, ErrorCode, errorCodesIn } from '@millrace/protocol'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { EnforcementWaiter, type EnforcementWaiterOptions } from './enforcement-waiter.ts'

export interface RightsChangesOptions extends EnforcementWaiterOptions {
  readonly env: EnforcementWaiterOptions['env'] & Pick<Env, 'entropy' | 'log'>
  readonly quorum: EnforcementWaiterOptions['quorum'] & Pick<MetadataQuorum, 'latestImage'>
  /** `allow.everyone.if.no.acl.found`. With it, the first ACL of a resource takes that resource from everyone else. */
  readonly allowsEveryoneWithoutAcl: boolean
}

/** Appends in the same event loop turn. @returns the decision's response once it is committed, or else an error response */
type Commit<N extends RightsApi> = (
  decision: Decision<ResponseInputOf<N>>,
  propagationMs: number | null,
) => Promise<ResponseInputOf<N>>

/** A user that is not found may have been deleted by an earlier attempt. */
const STORED_CODES: ReadonlySet<number> = new Set([ErrorCode.NONE, ErrorCode.RESOURCE_NOT_FOUND])
/** Not NOT_CONTROLLER, after which a broker would resend the request, although its client may have left. */
const LATE = {
  errorCode: ErrorCode.REQUEST_TIMED_OUT,
  errorMessage:
    'Nothing was changed, because this request might undo a later change of ACLs, users or quotas. Send it again.',
}

export class RightsChanges {
  readonly enforcement: EnforcementWaiter
  readonly #options: RightsChangesOptions
  readonly #order: RightsOrder

  constructor(options: RightsChangesOptions) {
    const { latestImage } = options.quorum
    this.#options = options
    this.#order = new RightsOrder(rightsOffset(latestImage))
    this.enforcement = new EnforcementWaiter(options, latestImage.position.lastOffset)
  }

  async handle<N extends RightsApi>(
    api: N,
    body: RequestOf<N>,
    context: DecisionContext,
    commit: Commit<N>,
  ): Promise<ResponseInputOf<N>> {
    const { env, quorum, propagationTimeoutMs } = this.#options
    // The compiler can't tell that a generic request is one of the union.
    const request = body as RightsRequest
    if (this.#order.isLate(request)) return createErrorResponse(api, body, LATE)
    const length = 'creations' in request ? aclIdsNeeded(request) : 0
    const aclIds = Array.from({ length }, () => randomUuid(env.entropy))
    const decision = controllerHandlers[api](body, { ...context, random: { ...context.random, aclIds } })
    const { records, response } = decision
    const isStored = records.length > 0 || errorCodesIn(api, response).some((code) => STORED_CODES.has(code))
    if (!(isStored || isBarrier(request)) || ('validateOnly' in request && request.validateOnly))
      return await commit(decision, null)

    const added = records.filter((record) => record.type === 'AccessControlEntryRecord')
    for (const { fields, message } of unenforcedAclWarnings(added)) env.log.warn(fields, message)
    const isRevocation = this.#isRevocation(request)
    const isEnforced = isRevocation || api === 'CreateAcls'
    const offset = (context.image.position.lastOffset + records.length + 1) as Offset
    const marked = { ...decision, records: [...records, rightsOffsetRecord(offset)] }
    const committing = commit(marked, isEnforced ? null : propagationTimeoutMs)
    if (quorum.isActive && rightsOffset(quorum.latestImage) === offset) {
      this.#order.onAppended(request, offset)
      if (isRevocation && records.length > 0) this.enforcement.onRevoked(offset)
    }
    const result = await committing
    const errorMessage = result === response && isEnforced ? await this.enforcement.wait(isRevocation) : null
    if (errorMessage === null) return result
    return createErrorResponse(api, body, { errorCode: ErrorCode.REQUEST_TIMED_OUT, errorMessage })
  }

  #isRevocation(request: RightsRequest): boolean {
    const { quorum, allowsEveryoneWithoutAcl } = this.#options
    if ('creations' in request)
      return (
        allowsEveryoneWithoutAcl ||
        request.creations.some(({ permissionType }) => permissionType === AclPermissionCode.Deny)
      )
    if (!('deletions' in request)) return 'filters' in request
    const { credentials } = quorum.latestImage.security
    return (
      request.deletions.length > 0 || request.upsertions.some((each) => credentials.has(credentialKey(each)))
    )
  }
}
