/**
 * Handles the requests that change ACLs, users and quotas, while this node is the active controller in one epoch. It rejects
 * a request that is late, and responds to the others once the nodes enforce them. A retry that changes nothing waits as well.
 *
 * Must not know: how records are committed.
 */
import { type Env, NO_OFFSET, type Offset, randomUuid } from '@millrace/base'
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
    this.#options = options
    this.#order = new RightsOrder(rightsOffset(options.quorum.latestImage, 'requested'))
    this.enforcement = new EnforcementWaiter(options)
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
    const revokesNow = isRevocation && records.length > 0
    const names = revokesNow ? (['revoked', 'requested'] as const) : (['requested'] as const)
    const offset = (context.image.position.lastOffset + records.length + names.length) as Offset
    const marked = {
      ...decision,
      records: [...records, ...names.map((name) => rightsOffsetRecord(name, offset))],
    }
    const committing = commit(marked, isEnforced ? null : propagationTimeoutMs)
    if (quorum.isActive && rightsOffset(quorum.latestImage, 'requested') === offset)
      this.#order.onAppended(request, offset)
    const result = await committing
    if (result !== response || !isEnforced) return result

    const earlierOffset = isRevocation ? rightsOffset(context.image, 'revoked') : NO_OFFSET
    const revokedOffset = revokesNow ? offset : earlierOffset
    const errorMessage = await this.enforcement.wait(revokedOffset)
    if (errorMessage !== null)
      return createErrorResponse(api, body, { errorCode: ErrorCode.REQUEST_TIMED_OUT, errorMessage })
    // If this record is lost, a later request only checks the nodes again.
    if (
      revokedOffset !== NO_OFFSET &&
      quorum.isActive &&
      rightsOffset(quorum.latestImage, 'revoked') === revokedOffset
    )
      void commit({ records: [rightsOffsetRecord('revoked', NO_OFFSET)], response }, null)
    return response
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
