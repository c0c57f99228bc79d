/** AlterClientQuotas: sets and removes quotas (KIP-546). Each entity is changed completely or not at all. */
import {
  sortQuotaEntity,
  type MetadataImage,
  type MetadataRecord,
  QUOTA_NAMES,
  quotaKey,
} from '@millrace/metadata'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type Decision, type DecisionContext, type Rejection, createRejection } from './decision.ts'

type Request = RequestOf<'AlterClientQuotas'>
type Entry = Request['entries'][number]

const NAME_LENGTH_MAX = 1024
/** Maximum total length of the entity names in a request, because all of its records go into one batch. */
const TOTAL_NAME_LENGTH_MAX = 250_000
/** Kafka stores byte rates as 64-bit integers, and tolerates a fractional part of up to `ROUNDING_MAX`. */
const BYTE_RATE_MAX = 2 ** 63
const ROUNDING_MAX = 1e-6

/**
 * Errors per entity: INVALID_REQUEST, also for Kafka's quotas that Millrace does not enforce. Every entity gets
 * POLICY_VIOLATION if the request is too large.
 */
export function handleAlterClientQuotas(
  { entries, validateOnly }: Request,
  { image }: DecisionContext,
): Decision<ResponseInputOf<'AlterClientQuotas'>> {
  const records: MetadataRecord[] = []
  const requestError = validateRequest(entries)
  const byEntity = Map.groupBy(entries, ({ entity }) => quotaKey({ entity, key: '' }))
  const results = Array.from(byEntity.values(), ([first, ...repeated]) => {
    const { entity, ops } = first!
    const problem =
      repeated.length > 0
        ? 'Each entity must appear at most once.'
        : (validateEntity(entity) ?? validateOps(ops))
    const rejection =
      requestError ?? (problem === null ? null : createRejection(ErrorCode.INVALID_REQUEST, problem))
    if (rejection === null && !validateOnly) records.push(...buildQuotaRecords(first!, image))
    return { entity: sortQuotaEntity(entity), errorCode: ErrorCode.NONE, ...rejection }
  })
  return { records, response: { entries: results } }
}

function validateRequest(entries: readonly Entry[]): Rejection | null {
  const names = entries.flatMap(({ entity }) => entity.map(({ entityName }) => entityName ?? ''))
  if (names.reduce((sum, name) => sum + name.length, 0) <= TOTAL_NAME_LENGTH_MAX) return null
  return createRejection(
    ErrorCode.POLICY_VIOLATION,
    'The request names too many entities: send several smaller ones.',
  )
}

function validateEntity(entity: Entry['entity']): string | null {
  if (entity.length === 0) return 'The entity is empty: name a user, a client id or both.'
  for (const { entityType, entityName } of entity) {
    if (entityType === 'ip')
      return 'Millrace has no quotas for IP addresses: limit their connections with max.connections.per.ip.'
    if (entityType !== 'user' && entityType !== 'client-id')
      return 'The entity type is unknown: use user or client-id.'
    if (entityName === '' || (entityName?.length ?? 0) > NAME_LENGTH_MAX)
      return `The name of a ${entityType} must have 1 to ${NAME_LENGTH_MAX} characters.`
  }
  const types = new Set(entity.map(({ entityType }) => entityType))
  return types.size < entity.length ? 'The entity names a type twice.' : null
}

function validateOps(ops: Entry['ops']): string | null {
  if (new Set(ops.map(({ key }) => key)).size < ops.length) return 'Each quota must appear at most once.'
  for (const { key, value, remove } of ops) {
    // As in Kafka, removing a quota that is not set is no error, whatever its name.
    if (remove) continue
    if (!QUOTA_NAMES.some((name) => name === key))
      return `Millrace does not enforce a quota ${key.slice(0, 100)}: use ${QUOTA_NAMES.join(', ')}.`
    if (!(value > 0 && Number.isFinite(value)))
      return `${key} must be a number greater than 0. To lift the limit, remove the quota.`
    const isWhole = value >= 1 && value % 1 <= ROUNDING_MAX && value <= BYTE_RATE_MAX
    if (key !== 'request_percentage' && !isWhole) return `${key} must be a whole number of at most 2^63.`
  }
  return null
}

function buildQuotaRecords({ entity, ops }: Entry, image: MetadataImage): MetadataRecord[] {
  return ops.flatMap(({ key, value, remove }) => {
    const current = image.security.quotas.get(quotaKey({ entity, key }))?.value
    if (current === (remove ? undefined : value)) return []
    return [metadataRecord('ClientQuotaRecord', { entity, key, value: remove ? 0 : value, remove })]
  })
}
