/** The client quotas that brokers enforce, and the response to DescribeClientQuotas (KIP-546). */
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type ClientQuotaImage, quotaKey, type SecurityImage } from './image/security-image.ts'

export const QUOTA_NAMES = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage'] as const
export type QuotaName = (typeof QUOTA_NAMES)[number]

/** Kafka's entity types. A filter may name `ip`, although no such quota can be set. */
const ENTITY_TYPES = ['user', 'client-id', 'ip']
/** The order of the hash map in which Kafka keeps an entity's values. Other clients' tests depend on it. */
const DESCRIBED_ORDER: readonly string[] = ['consumer_byte_rate', 'request_percentage', 'producer_byte_rate']
const MatchType = { NAME: 0, DEFAULT: 1, ANY: 2 } as const

type Request = RequestOf<'DescribeClientQuotas'>
type Response = ResponseInputOf<'DescribeClientQuotas'>

/** Errors: UNSUPPORTED_VERSION for an unknown entity type, as in Kafka; INVALID_REQUEST for other bad filters. */
export function describeClientQuotas(request: Request, { quotas }: SecurityImage): Response {
  const rejection = validateFilter(request.components)
  if (rejection !== null) return { ...rejection, entries: null }
  const matching = [...quotas.values()].filter(({ entity }) => matchesFilter(entity, request))
  const byEntity = Map.groupBy(matching, ({ entity }) => quotaKey({ entity, key: '' }))
  const entries = Array.from(byEntity.values(), (records) => ({
    entity: sortQuotaEntity(records[0]!.entity),
    values: records
      .map(({ key, value }) => ({ key, value }))
      .sort((a, b) => DESCRIBED_ORDER.indexOf(a.key) - DESCRIBED_ORDER.indexOf(b.key)),
  }))
  return { entries }
}

/** Puts the client id before the user, as Kafka's responses do regardless of the order in the request. */
export function sortQuotaEntity(entity: ClientQuotaImage['entity']): ClientQuotaImage['entity'] {
  return entity.toSorted((a, b) => Number(a.entityType === 'user') - Number(b.entityType === 'user'))
}

function matchesFilter(entity: ClientQuotaImage['entity'], { components, strict }: Request): boolean {
  if (strict && entity.length !== components.length) return false
  return components.every(({ entityType, matchType, match }) =>
    entity.some(
      (part) => part.entityType === entityType && (matchType === MatchType.ANY || part.entityName === match),
    ),
  )
}

function validateFilter(
  components: Request['components'],
): { errorCode: number; errorMessage: string } | null {
  const invalid = (errorMessage: string) => ({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage })
  const types = new Set<string>()
  for (const { entityType, matchType, match } of components) {
    if (entityType === '') return invalid('An entity type is empty.')
    if (types.has(entityType)) return invalid(`The filter names the entity type ${entityType} twice.`)
    if (!ENTITY_TYPES.includes(entityType)) {
      const errorMessage = 'The entity type is unknown: use user or client-id.'
      return { errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage }
    }
    types.add(entityType)
    if (matchType < MatchType.NAME || matchType > MatchType.ANY)
      return invalid(`Match type ${matchType} is unknown.`)
    if ((matchType === MatchType.NAME) !== (match !== null))
      return invalid('An exact match needs a name, and the other match types take none.')
  }
  return types.has('ip') && types.size > 1
    ? invalid("A filter can't combine ip with user or client-id.")
    : null
}
