/** `kafka-configs`: topic, broker and group configs, user and client quotas, and SCRAM passwords. */
import { SCRAM_MECHANISMS } from '@millrace/client'
import type { Admin, Cluster, ConfigEntry, ConfigSource, QuotaEntity } from '@millrace/client'
import { guardApplications } from '../groups/application-guard.ts'
import { listConfigurableGroups } from '../groups/group-configs.ts'
import { usageError } from '../program/cli-error.ts'
import { runAllSteps } from '../security/stored-revocation.ts'
import { parseConnection, parseGuardOptions, type KafkaTool, print, withCluster } from './kafka-tool.ts'
import { parseChoice, parseKeyValues, type ToolArguments, parseWholeNumber } from './tool-arguments.ts'

const ENTITY_TYPES = ['topic', 'broker', 'user', 'client', 'group'] as const

interface ConfigEntity {
  readonly type: (typeof ENTITY_TYPES)[number]
  /** Null means the default entity, and undefined means all entities. */
  readonly name: string | null | undefined
}

interface ConfigChange {
  readonly set: ReadonlyMap<string, string>
  readonly remove: readonly string[]
}

export const configs: KafkaTool = {
  options: `describe alter all entity-type= entity-name= entity-default topic= broker= user= client= group= broker-defaults
    user-defaults client-defaults add-config= delete-config= force`,

  async run(args, output) {
    const change = args.requireOneOf('describe', 'alter') === 'alter' ? parseConfigChange(args) : null
    const entities = parseEntities(args)
    const { type, name } = entities[0]!
    if (change !== null && entities.some((entity) => entity.name === undefined))
      throw usageError('--alter needs --entity-name or --entity-default')
    await withCluster(parseConnection(args), output, async (admin, cluster) => {
      if (type === 'topic' || type === 'broker' || type === 'group') {
        if (change === null) return await printConfigs(admin, cluster, type, name, args.has('all'))
        const edits = { set: Object.fromEntries(change.set), remove: change.remove }
        if (type === 'topic') {
          // Scripts for Kafka empty a topic by shortening its retention.
          const changes = [{ action: 'configure', topic: name ?? '', ...edits, acceptsLoss: true }] as const
          await guardApplications(admin, changes, parseGuardOptions(args), output)
        }
        await admin.alterConfigs([{ type, name: name ?? '', ...edits }])
      } else if (change === null) return await printQuotasAndScram(admin, entities)
      else await alterQuotasOrScram(admin, toQuotaEntity(entities), change)
      print(
        name === null
          ? `Completed updating default config for ${type}s in the cluster.`
          : `Completed updating config for ${type} ${name}.`,
      )
    })
  },
}

function parseEntities(args: ToolArguments): ConfigEntity[] {
  const [types, names] = [args.allValues('entity-type'), args.allValues('entity-name')]
  const defaults = args.allValues('entity-default').map(() => null)
  if ((names.length > 0 && defaults.length > 0) || names.length > types.length)
    throw usageError(
      'give one --entity-name for each --entity-type',
      'To mix names and defaults, use --user NAME --client-defaults.',
    )
  const entities: ConfigEntity[] = [
    ...types.map((text, at) => ({
      type: parseChoice(text.replace(/s$/, ''), '--entity-type', ENTITY_TYPES),
      name: [...names, ...defaults][at],
    })),
    ...ENTITY_TYPES.filter((type) => args.has(type) || args.has(`${type}-defaults`)).map((type) => ({
      type,
      name: args.value(type) ?? null,
    })),
  ]
  if (
    entities.length !== 1 &&
    entities
      .map(({ type }) => type)
      .toSorted()
      .join() !== 'client,user'
  )
    throw usageError('give one --entity-type, or users and clients together')
  if (entities.some(({ name }) => name === '')) throw usageError('the name of the entity is empty')
  return entities
}

function parseConfigChange(args: ToolArguments): ConfigChange {
  // Commas inside square brackets are part of the value.
  const pairs = parseKeyValues(
    args.allValues('add-config').flatMap((text) => text.split(/,(?![^[]*\])/)),
    '--add-config',
  )
  const set = new Map([...pairs].map(([key, value]) => [key, value.trim().replace(/^\[(.*)\]$/s, '$1')]))
  const remove = args.allValues('delete-config').flatMap((text) => text.trim().split(/\s*,\s*/))
  if (set.size + remove.length === 0) throw usageError('--alter needs --add-config or --delete-config')
  return { set, remove }
}

async function printConfigs(
  admin: Admin,
  cluster: Cluster,
  type: 'topic' | 'broker' | 'group',
  wanted: ConfigEntity['name'],
  all: boolean,
): Promise<void> {
  const listEntityNames = async (): Promise<string[]> => {
    if (type === 'topic') return (await admin.listTopics()).map(({ name }) => name)
    if (type === 'group') return await listConfigurableGroups(admin, cluster)
    return [...(await admin.describeCluster()).brokers.map(({ nodeId }) => String(nodeId)), '']
  }
  for (const name of wanted === undefined ? await listEntityNames() : [wanted ?? '']) {
    const [described] = await admin.describeConfigs([{ type, name }], { includeSynonyms: true })
    const own: ConfigSource = name === '' ? 'dynamic-default-broker' : `dynamic-${type}`
    const entries = described!.configs.filter(({ source }) => all || source === own)
    print(
      name === ''
        ? 'Default configs for brokers in the cluster are:'
        : `${all ? 'All' : 'Dynamic'} configs for ${type} ${name} are:`,
    )
    print(entries.map(formatConfigEntry).toSorted())
  }
}

function formatConfigEntry({ name, value, isSensitive, synonyms = [] }: ConfigEntry): string {
  const sources = synonyms.map(
    (one) => `${one.source.toUpperCase().replaceAll('-', '_')}_CONFIG:${one.name}=${one.value}`,
  )
  return `  ${name}=${value} sensitive=${isSensitive} synonyms={${sources.join(', ')}}`
}

function toQuotaEntity(entities: readonly ConfigEntity[]): QuotaEntity {
  return Object.fromEntries(entities.map(({ type, name }) => [type === 'user' ? 'user' : 'clientId', name]))
}

async function printQuotasAndScram(admin: Admin, entities: readonly ConfigEntity[]): Promise<void> {
  const filter = toQuotaEntity(entities)
  const describeEntityPart = (kind: string, name: ConfigEntity['name']): string[] =>
    name === undefined ? [] : [name === null ? `the default ${kind}` : `${kind} '${name}'`]
  for (const { entity, quotas } of await admin.describeClientQuotas(filter)) {
    if ((['user', 'clientId'] as const).some((part) => part in filter !== (entity[part] !== undefined)))
      continue
    const subject = [
      ...describeEntityPart('user-principal', entity.user),
      ...describeEntityPart('client-id', entity.clientId),
    ]
    const values = Object.entries(quotas).map(
      ([key, value]) => `${key}=${value}${Number.isInteger(value) ? '.0' : ''}`,
    )
    print(`Quota configs for ${subject.join(', ')} are ${values.join(', ')}`)
  }
  if ('clientId' in filter) return
  for (const { name, credentials } of await admin.describeScramUsers()) {
    if (filter.user !== undefined && filter.user !== name) continue
    const values = credentials.map(
      ({ mechanism, iterations }) => `${mechanism.toUpperCase()}=iterations=${iterations}`,
    )
    print(`SCRAM credential configs for user-principal '${name}' are ${values.join(', ')}`)
  }
}

async function alterQuotasOrScram(
  admin: Admin,
  entity: QuotaEntity,
  { set, remove }: ConfigChange,
): Promise<void> {
  const keys = [...set.keys(), ...remove]
  const mechanisms = SCRAM_MECHANISMS.filter((mechanism) => keys.includes(mechanism.toUpperCase()))
  if (mechanisms.length === 0) {
    const quotas = Object.fromEntries(keys.map((key) => [key, set.has(key) ? Number(set.get(key)) : null]))
    return await admin.alterClientQuotas([{ entity, quotas }])
  }
  const { user: name } = entity
  if (typeof name !== 'string' || 'clientId' in entity || mechanisms.length < keys.length)
    throw usageError('change the passwords of one user, and quotas in another call')
  const steps = mechanisms.map((mechanism) => {
    const text = set.get(mechanism.toUpperCase())
    if (text === undefined) return () => admin.deleteScramUsers([name], { mechanisms: [mechanism] })
    const parts = parseKeyValues(text.split(/,\s*(?=password=|iterations=)/), mechanism.toUpperCase())
    if (!parts.has('password') || parts.size > (parts.has('iterations') ? 2 : 1))
      throw usageError(`write ${mechanism.toUpperCase()}=[iterations=NUMBER,password=PASSWORD]`)
    const iterations = parseWholeNumber(parts.get('iterations') ?? '4096', 'iterations')
    const user = { name, password: parts.get('password')!, mechanisms: [mechanism], iterations }
    return () => admin.setScramUsers([user])
  })
  await runAllSteps(steps)
}
