/** Checks the form of one partition's acknowledgement batches, and turns them into runs of offsets with one type each. */
import { AcknowledgeType, ErrorCode } from '@millrace/protocol'

export interface AcknowledgementBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly acknowledgeTypes: readonly number[]
}

export interface AcknowledgementRun {
  readonly firstOffset: number
  endOffset: number
  /** An `AcknowledgeType`. */
  readonly type: number
}

export interface ShareError {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/**
 * @param mayRenew whether the request has `isRenewAck`
 * @returns ascending and disjoint runs
 */
export function parseAcknowledgements(
  batches: readonly AcknowledgementBatch[],
  mayRenew: boolean,
): AcknowledgementRun[] | ShareError {
  const runs: AcknowledgementRun[] = []
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    if (firstOffset < (runs.at(-1)?.endOffset ?? 0) || lastOffset < firstOffset)
      return invalidRequest('acknowledgement batches must ascend from offset 0, and must not overlap')
    if (types.length !== 1 && types.length !== lastOffset - firstOffset + 1)
      return invalidRequest('an acknowledgement batch needs one type, or one for each offset')
    for (let at = 0; at < types.length; at++) {
      const type = types[at]!
      if (type < AcknowledgeType.GAP || type > AcknowledgeType.RENEW)
        return invalidRequest(`${type} is not an acknowledge type`)
      if (type === AcknowledgeType.RENEW && !mayRenew)
        return invalidRequest('a request that renews locks must have version 2 and set IsRenewAck')
      const endOffset = types.length === 1 ? lastOffset + 1 : firstOffset + at + 1
      const last = runs.at(-1)
      if (last?.type === type && last.endOffset === firstOffset + at) last.endOffset = endOffset
      else runs.push({ firstOffset: firstOffset + at, endOffset, type })
    }
  }
  return runs
}

export function invalidRequest(errorMessage: string): ShareError {
  return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
}
