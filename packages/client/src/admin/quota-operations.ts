/** Quotas of users and client ids (KIP-546). */
import { either, oneOf, type OptionTable, text } from '@millrace/base'
import type { ResponseOf } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import { ConfigError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requireSuccess } from './quorum-operations.ts'
import { requireFields, requireList } from './require-list.ts'
import { requestRightsChange } from './rights-request.ts'

/**
 * The clients that a quota applies to. A null name selects the default quota, which is enforced separately for each user or
 * client id that has no quota of its own.
 */
export interface QuotaEntity {
  /** The name without `User:`. */
  readonly user?: string | null | undefined
  readonly clientId?: string | null | undefined
  /** The client's IP address. Used for the `connection_creation_rate` quota, which only Apache Kafka has. */
  readonly ip?: string | null | undefined
}

/**
 * Each quota applies to each broker separately. The byte rates are per second. `request_percentage` is the share of one
 * thread's time. The last two keys exist only in Apache Kafka.
 */
export type QuotaKey =
  | 'producer_byte_rate'
  | 'consumer_byte_rate'
  | 'request_percentage'
  | 'controller_mutation_rate'
  | 'connection_creation_rate'

/** The quotas that are set for a user, a client id, or both. */
export interface ClientQuotas {
  readonly entity: QuotaEntity
  readonly quotas: { readonly [Key in QuotaKey]?: number }
}

/** A change to the quotas of one entity. */
export interface QuotaAlteration {
  readonly entity: QuotaEntity
  /** Null removes a quota. A quota that is left out stays as it is. */
  readonly quotas: { readonly [Key in QuotaKey]?: number | null | undefined }
}

const ENTITY_TYPES = { user: 'user', clientId: 'client-id', ip: 'ip' } as const
const ENTITY_NAME = either(text(), oneOf([null]))
const ENTITY_OPTIONS = {
  user: ENTITY_NAME,
  clientId: ENTITY_NAME,
  ip: ENTITY_NAME,
} satisfies OptionTable<QuotaEntity>
const ENTITY_FIELDS = Object.keys(ENTITY_TYPES) as (keyof QuotaEntity)[]
const MATCH_NAME = 0
const MATCH_DEFAULT = 1

type EntityComponents = ResponseOf<'AlterClientQuotas'>['entries'][number]['entity']

/** Formats a quota entity, for example as `user "billing", default client-id`. */
export function quotaEntityText(entity: QuotaEntity): string {
  const texts = toEntityComponents(entity).map(({ entityType, entityName }) =>
    entityName === null ? `default ${entityType}` : `${entityType} ${JSON.stringify(entityName)}`,
  )
  return texts.join(', ')
}

export async function alterClientQuotas(
  cluster: Cluster,
  alterations: readonly QuotaAlteration[],
  validateOnly: boolean,
  scope: CallScope,
): Promise<void> {
  requireList('alterClientQuotas', alterations, {})
  const byText = new Map<string, QuotaAlteration>()
  for (const { entity, quotas } of alterations) {
    const text = quotaEntityText(entity ?? {})
    if (text === '' || typeof quotas !== 'object') {
      throw new ConfigError(
        "alterClientQuotas takes a list such as [{ entity: { user: 'billing' }, quotas: { producer_byte_rate: 1000000 } }]",
      )
    }
    byText.set(text, { entity, quotas: { ...byText.get(text)?.quotas, ...quotas } })
  }
  await runBatchOperation(
    cluster,
    { what: 'alter quotas', keys: [...byText.keys()] },
    scope,
    async (pending, signal) => {
      const entries = pending.map((text) => {
        const { entity, quotas } = byText.get(text)!
        const ops = Object.entries(quotas)
          .filter(([, value]) => value !== undefined)
          .map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }))
        return { entity: toEntityComponents(entity), ops }
      })
      const response = await requestRightsChange(
        cluster,
        'AlterClientQuotas',
        { entries, validateOnly },
        signal,
      )
      return new Map(
        response.entries.map(({ entity, errorCode, errorMessage }) => {
          const text = quotaEntityText(toQuotaEntity(entity))
          return [
            text,
            resultOrError(
              errorCode,
              `alter the quotas of ${text}`,
              errorMessage,
              () => true,
              cluster.needs('alter-configs'),
            ),
          ]
        }),
      )
    },
  )
}

export async function describeClientQuotas(
  cluster: Cluster,
  filter: QuotaEntity,
  strict: boolean,
  scope: CallScope,
): Promise<ClientQuotas[]> {
  const what = 'describe quotas'
  const components = toEntityComponents(filter).map(({ entityType, entityName: match }) => ({
    entityType,
    matchType: match === null ? MATCH_DEFAULT : MATCH_NAME,
    match,
  }))
  const { entries } = await cluster.retrying(what, scope, async (signal) => {
    const response = await cluster.requestController('DescribeClientQuotas', { components, strict }, signal)
    requireSuccess(response, what, cluster.needs('describe-configs'))
    return response
  })
  return (entries ?? [])
    .map(({ entity, values }) => ({
      entity: toQuotaEntity(entity),
      quotas: Object.fromEntries(values.map(({ key, value }) => [key, value])),
    }))
    .toSorted((one, other) => (quotaEntityText(one.entity) < quotaEntityText(other.entity) ? -1 : 1))
}

function toEntityComponents(entity: QuotaEntity): EntityComponents {
  requireFields("a quota's entity", ENTITY_OPTIONS, entity)
  return ENTITY_FIELDS.flatMap((field) => {
    const entityName = entity[field]
    return entityName === undefined ? [] : [{ entityType: ENTITY_TYPES[field], entityName }]
  })
}

function toQuotaEntity(parts: EntityComponents): QuotaEntity {
  return Object.fromEntries(
    ENTITY_FIELDS.flatMap((field) =>
      parts.filter((part) => part.entityType === ENTITY_TYPES[field]).map((part) => [field, part.entityName]),
    ),
  )
}
