/** Reading and changing the configs of topics, brokers and groups. */
import { anyObject, type Endpoint, getOrInsert, listOf, type OptionTable, text } from '@millrace/base'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import { withVersionFallback } from '../cluster/older-brokers.ts'
import { BrokerError, ConfigError } from '../errors.ts'
import type { RequiredAcls } from '../missing-acl.ts'
import type { CallOptions, CallScope } from '../retry/call-scope.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import type { ItemOutcome } from '../cluster/batch-operation.ts'
import { mergeConfigChanges, OPERATION, type ConfigChange } from './merge-config-changes.ts'
import { applyConfigChanges } from './replace-configs.ts'
import { requireFields, requireList } from './require-list.ts'

/** The topic, broker or group that configs belong to, such as `{ type: 'topic', name: 'flights' }`. */
export interface ConfigResource {
  /** `broker-logger`: the log levels of a broker of Apache Kafka (KIP-412). */
  readonly type: 'topic' | 'broker' | 'broker-logger' | 'group'
  /** The name of the topic or group, or the broker's node id. Empty for the defaults of all brokers. */
  readonly name: string
}

/** A configuration key, with its value and the value's source. */
export interface ConfigEntry {
  readonly name: string
  /** Null if the config is sensitive. */
  readonly value: string | null
  readonly source: ConfigSource
  readonly isReadOnly: boolean
  readonly isSensitive: boolean
  readonly type: ConfigType
  readonly documentation: string | null
  /** Only with `includeSynonyms`: each source that sets this config, in order of precedence. */
  readonly synonyms?: readonly Pick<ConfigEntry, 'name' | 'value' | 'source'>[]
}

export interface ConfigDescription extends ConfigResource {
  readonly configs: readonly ConfigEntry[]
}

/** Where a config's value comes from. The names are those of Kafka's DescribeConfigs. */
export type ConfigSource = (typeof CONFIG_SOURCES)[number]
/** A config's data type. The names are those of Kafka's DescribeConfigs. */
export type ConfigType = (typeof CONFIG_TYPES)[number]

export interface ConfigAlteration extends ConfigResource {
  /** New value by config name. */
  readonly set?: Readonly<Record<string, string>> | undefined
  /** Configs that return to their default. */
  readonly remove?: readonly string[] | undefined
  /** Elements added to list-valued configs. */
  readonly append?: Readonly<Record<string, string>> | undefined
  /** Elements removed from list-valued configs. */
  readonly subtract?: Readonly<Record<string, string>> | undefined
}

const ALTERATION_FIELDS = {
  type: text(),
  name: text(),
  set: anyObject(),
  remove: listOf(text()),
  append: anyObject(),
  subtract: anyObject(),
} satisfies OptionTable<ConfigAlteration>

export interface ConfigReplacement extends ConfigResource {
  /** The resource's complete set of configs, by name. Omitted configs return to their defaults. */
  readonly configs: Readonly<Record<string, string>>
}

export interface DescribeConfigsOptions extends CallOptions {
  /** The configs to describe. Default: all. */
  readonly names?: readonly string[] | undefined
  /** Adds `synonyms` to each config. Default false. */
  readonly includeSynonyms?: boolean | undefined
}

const RESOURCE_TYPE = { topic: 2, broker: 4, 'broker-logger': 8, group: 32 } as const

const CONFIG_SOURCES = [
  'unknown',
  'dynamic-topic',
  'dynamic-broker',
  'dynamic-default-broker',
  'static-broker',
  'default',
  'dynamic-broker-logger',
  'dynamic-client-metrics',
  'dynamic-group',
] as const

const CONFIG_TYPES = [
  'unknown',
  'boolean',
  'string',
  'int',
  'short',
  'long',
  'double',
  'list',
  'class',
  'password',
] as const

/** `Admin.describeConfigs`, for a client that has a `Cluster`. */
export async function describeConfigs(
  cluster: Cluster,
  resources: readonly ConfigResource[],
  { names, includeSynonyms = false }: DescribeConfigsOptions,
  scope: CallScope,
): Promise<ConfigDescription[]> {
  requireList('describeConfigs', resources, { type: 'topic', name: 'orders' })
  const byKey = new Map(resources.map((resource) => [resourceKey(resource), resource]))
  return await runBatchOperation(
    cluster,
    { what: 'describe configs', keys: [...byKey.keys()] },
    scope,
    async (pending, signal) => {
      const outcomes = new Map<string, ItemOutcome<ConfigDescription>>()
      for (const [target, group] of groupByTargetBroker(pending.map((key) => byKey.get(key)!))) {
        const request = {
          resources: group.map(({ type, name }) => ({
            resourceType: RESOURCE_TYPE[type],
            resourceName: name,
            configurationKeys: names ? [...names] : null,
          })),
          includeSynonyms,
        }
        const { results } = await sendDescribeConfigs(cluster, target, request, signal)
        for (const result of results) {
          const resource = toConfigResource(result)
          const what = `describe configs of ${resourceKey(resource)}`
          outcomes.set(
            resourceKey(resource),
            resultOrError(
              result.errorCode,
              what,
              result.errorMessage,
              () => toConfigDescription(resource, result, includeSynonyms),
              requiredConfigAcls(cluster, 'describe-configs', resource),
            ),
          )
        }
      }
      return outcomes
    },
  )
}

export async function alterConfigs(
  cluster: Cluster,
  alterations: readonly ConfigAlteration[],
  validateOnly: boolean,
  scope: CallScope,
): Promise<void> {
  requireList('alterConfigs', alterations, { type: 'topic', name: 'orders' })
  for (const item of alterations) requireFields('an item of alterConfigs', ALTERATION_FIELDS, item)
  const merged = [...Map.groupBy(alterations, resourceKey)].map(([key, ofResource]) => {
    const { type, name } = ofResource[0]!
    return { type, name, configs: mergeConfigChanges(key, ofResource.map(toConfigChanges)) }
  })
  await runAlterConfigsBatch(cluster, merged, scope, ({ group, target, ask, signal }) => {
    const changed = group.map(({ type, name, configs }) => ({
      resourceType: RESOURCE_TYPE[type],
      resourceName: name,
      configs,
    }))
    return withVersionFallback<AlterConfigsResult>(
      () => ask('IncrementalAlterConfigs', { resources: changed, validateOnly }),
      async () => {
        const { resources, readErrors } = await mergeWithCurrentConfigs(cluster, target, changed, signal)
        if (resources.length === 0) return { responses: [], readErrors }
        return { ...(await ask('AlterConfigs', { resources, validateOnly })), readErrors }
      },
    )
  })
}

export async function replaceConfigs(
  cluster: Cluster,
  wanted: readonly ConfigReplacement[],
  validateOnly: boolean,
  scope: CallScope,
): Promise<void> {
  requireList('replaceConfigs', wanted, { type: 'topic', name: 'orders' })
  const twice = [...Map.groupBy(wanted, resourceKey)].find(([, same]) => same.length > 1)
  if (twice !== undefined)
    throw new ConfigError(`${twice[0]} occurs twice: give all its configs in one replacement`)
  // Omitting `configs` by mistake must not reset every config of the resource.
  if (wanted.some(({ configs }) => typeof configs !== 'object' || configs === null))
    throw new ConfigError('a replacement needs configs: give {} to return all configs to their defaults')
  await runAlterConfigsBatch(cluster, wanted, scope, ({ group, ask }) => {
    const resources = group.map(({ type, name, configs }) => ({
      resourceType: RESOURCE_TYPE[type],
      resourceName: name,
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
    }))
    return ask('AlterConfigs', { resources, validateOnly })
  })
}

interface AlterConfigsResult extends Pick<ResponseOf<'AlterConfigs'>, 'responses'> {
  /** By resource key. These resources were not sent, because their current configs could not be read. */
  readonly readErrors?: ReadonlyMap<string, BrokerError>
}

interface AlterConfigsAttempt<Change> {
  readonly group: readonly Change[]
  /** A broker's id, or null for any broker. */
  readonly target: string | null
  readonly ask: <Name extends 'IncrementalAlterConfigs' | 'AlterConfigs'>(
    api: Name,
    body: RequestInputOf<Name>,
  ) => Promise<ResponseOf<Name>>
  readonly signal: AbortSignal
}

/** @param changes at most one for each resource */
async function runAlterConfigsBatch<Change extends ConfigResource>(
  cluster: Cluster,
  changes: readonly Change[],
  scope: CallScope,
  send: (step: AlterConfigsAttempt<Change>) => Promise<AlterConfigsResult>,
): Promise<void> {
  const byKey = new Map(changes.map((change) => [resourceKey(change), change]))
  const batch = { what: 'alter configs', keys: [...byKey.keys()] }
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const outcomes = new Map<string, ItemOutcome<true>>()
    for (const [target, group] of groupByTargetBroker(pending.map((key) => byKey.get(key)!))) {
      // Send a live broker's configs to that broker, because a Kafka broker alters only its own. Send all others to the
      // controller, which in Millrace can also alter the configs of an offline broker.
      const own = target === null ? undefined : await findBroker(cluster, target)
      const ask: AlterConfigsAttempt<Change>['ask'] = (api, body) =>
        own === undefined
          ? cluster.requestController(api, body, signal)
          : cluster.request(own, api, body, { signal })
      const { responses, readErrors = [] } = await send({ group, target, ask, signal })
      for (const [key, error] of readErrors) outcomes.set(key, error)
      for (const response of responses) {
        const resource = toConfigResource(response)
        const what = `alter configs of ${resourceKey(resource)}`
        const needs = requiredConfigAcls(cluster, 'alter-configs', resource)
        const outcome = resultOrError<true>(
          response.errorCode,
          what,
          response.errorMessage,
          () => true,
          needs,
        )
        outcomes.set(resourceKey(resource), outcome)
      }
    }
    return outcomes
  })
}

/** @param target a broker's id, or null for any broker */
async function sendDescribeConfigs(
  cluster: Cluster,
  target: string | null,
  request: RequestInputOf<'DescribeConfigs'>,
  signal: AbortSignal,
): Promise<ResponseOf<'DescribeConfigs'>> {
  const endpoint = target === null ? null : await requireBroker(cluster, target)
  const ask = (body: typeof request): Promise<ResponseOf<'DescribeConfigs'>> =>
    endpoint === null
      ? cluster.requestAny('DescribeConfigs', body, { signal })
      : cluster.request(endpoint, 'DescribeConfigs', body, { signal })
  // Kafka before 2.6 can't include documentation.
  return await withVersionFallback(
    () => ask({ ...request, includeDocumentation: true }),
    () => ask(request),
  )
}

/**
 * Reads each resource's configs and applies the changes, for brokers that can only replace all configs at once. Omits a
 * resource whose result is an error or is missing, because replacing its configs would reset those that the changes don't name.
 */
async function mergeWithCurrentConfigs(
  cluster: Cluster,
  target: string | null,
  changed: RequestInputOf<'IncrementalAlterConfigs'>['resources'],
  signal: AbortSignal,
): Promise<{ resources: RequestInputOf<'AlterConfigs'>['resources']; readErrors: Map<string, BrokerError> }> {
  const resources = changed.map(({ resourceType, resourceName }) => ({
    resourceType,
    resourceName,
    configurationKeys: null,
  }))
  const { results } = await sendDescribeConfigs(cluster, target, { resources }, signal)
  const readErrors = new Map<string, BrokerError>()
  const merged = changed.flatMap((resource) => {
    const found = results.find(
      ({ resourceType, resourceName }) =>
        resourceType === resource.resourceType && resourceName === resource.resourceName,
    )
    if (found === undefined) return []
    if (found.errorCode === 0) return [applyConfigChanges(resource, found.configs)]
    const failed = toConfigResource(found)
    const what = `read configs of ${resourceKey(failed)} before altering them`
    const needs = requiredConfigAcls(cluster, 'describe-configs', failed)
    readErrors.set(resourceKey(failed), new BrokerError(found.errorCode, what, found.errorMessage, needs))
    return []
  })
  return { resources: merged, readErrors }
}

function toConfigChanges({
  set = {},
  remove = [],
  append = {},
  subtract = {},
}: ConfigAlteration): ConfigChange[] {
  const operations = (values: Readonly<Record<string, string>>, configOperation: number) =>
    Object.entries(values).map(([key, value]) => ({ name: key, configOperation, value }))
  return [
    ...operations(set, OPERATION.set),
    ...remove.map((key) => ({ name: key, configOperation: OPERATION.remove, value: null })),
    ...operations(append, OPERATION.append),
    ...operations(subtract, OPERATION.subtract),
  ]
}

async function requireBroker(cluster: Cluster, id: string): Promise<Endpoint> {
  const found = await findBroker(cluster, id)
  if (found !== undefined) return found
  const known = cluster.metadata.brokers.map((candidate) => candidate.nodeId).join(', ')
  throw new ConfigError(`there is no broker ${id}; the cluster has ${known}`)
}

async function findBroker(cluster: Cluster, id: string): Promise<Endpoint | undefined> {
  const find = (): Endpoint | undefined =>
    cluster.metadata.brokers.find(({ nodeId }) => String(nodeId) === id)
  const known = find()
  if (known !== undefined) return known
  await cluster.refresh()
  return find()
}

/** A broker's configs must be requested from that broker. Other resources get the key null, meaning any broker. */
function groupByTargetBroker<Resource extends ConfigResource>(
  resources: readonly Resource[],
): Map<string | null, Resource[]> {
  const targets = new Map<string | null, Resource[]>()
  for (const resource of resources) {
    const isBroker = resource.type === 'broker' || resource.type === 'broker-logger'
    const target = isBroker && resource.name !== '' ? resource.name : null
    getOrInsert(targets, target, () => []).push(resource)
  }
  return targets
}

type DescribeConfigsResult = ResponseOf<'DescribeConfigs'>['results'][number]

function toConfigDescription(
  resource: ConfigResource,
  { configs }: DescribeConfigsResult,
  includeSynonyms: boolean,
): ConfigDescription {
  return {
    ...resource,
    configs: configs.map(
      ({ name, value, readOnly, isSensitive, configSource, configType, documentation, synonyms }) => ({
        name,
        value,
        source: CONFIG_SOURCES[configSource] ?? 'unknown',
        isReadOnly: readOnly,
        isSensitive,
        type: CONFIG_TYPES[configType] ?? 'unknown',
        documentation,
        ...(includeSynonyms && {
          synonyms: synonyms.map((each) => ({ ...each, source: CONFIG_SOURCES[each.source] ?? 'unknown' })),
        }),
      }),
    ),
  }
}

function toConfigResource(response: {
  readonly resourceType: number
  readonly resourceName: string
}): ConfigResource {
  const type = (['broker', 'broker-logger', 'group'] as const).find(
    (each) => RESOURCE_TYPE[each] === response.resourceType,
  )
  return { type: type ?? 'topic', name: response.resourceName }
}

function resourceKey({ type, name }: ConfigResource): string {
  return `${type} ${name}`
}

function requiredConfigAcls(
  cluster: Cluster,
  operation: string,
  { type, name }: ConfigResource,
): RequiredAcls {
  return cluster.needs(operation, type === 'topic' || type === 'group' ? { [type]: name } : undefined)
}
