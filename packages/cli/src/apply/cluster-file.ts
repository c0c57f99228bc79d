/** Reads the YAML file for `cluster apply` and the passwords it refers to, and validates them without contacting a cluster. */
import { dirname, resolve } from 'node:path'
import type { Acl, NewTopic } from '@millrace/client'
import { createConfigFiles } from '@millrace/credentials/node'
import { InvalidArgumentError } from 'commander'
import { CliError, ExitCode } from '../program/cli-error.ts'
import { parseHostAddress, buildAcls } from '../security/acl-change.ts'
import { parseOperationList, toPrincipal } from '../security/acl-options.ts'
import { obtainPassword } from '../security/password-source.ts'
import { validateUserName } from '../security/scram-user.ts'
import { YamlNode } from './yaml-node.ts'

export interface TopicSpec extends NewTopic {
  /** Topic config overrides. A null value resets the config to its default. */
  readonly configs: Readonly<Record<string, string | null>>
  /** Where each key of `configs` is in the file. */
  readonly configNodes: ReadonlyMap<string, YamlNode>
}

export interface UserSpec {
  readonly name: string
  readonly principal: string
  /** Null if the file does not change the user's password. */
  readonly password: string | null
  readonly acls: readonly Acl[]
  readonly warnings: readonly string[]
}

interface ClusterFile {
  readonly topics: readonly TopicSpec[]
  readonly users: readonly UserSpec[]
  readonly warnings: readonly string[]
}

/** Maps each option of `acl add` to the equivalent key in the YAML file. */
const RULE_KEYS = {
  '--producer': 'producer',
  '--consumer': 'consumer',
  '--operation': 'operations',
  '--topic': 'topics',
  '--topic-prefix': 'topicPrefixes',
  '--group': 'groups',
  '--group-prefix': 'groupPrefixes',
  '--transactional-id': 'transactionalIds',
  '--transactional-id-prefix': 'transactionalIdPrefixes',
  '--cluster': 'cluster',
  '--deny': 'deny',
  '--host': 'hosts',
  '--retries': 'retries',
  '--retry-delays': 'retryDelays',
  '--state': 'state',
  '--worker': 'worker',
  '--schedule': 'schedule',
  '--scheduler': 'scheduler',
  '--allow-unmatchable': 'allowUnmatchable',
} as const
const KEY_OF_OPTION: ReadonlyMap<string, string> = new Map([
  ...Object.entries(RULE_KEYS),
  ['--no-retries', 'retries: false'],
  ['--password-file', 'passwordFile'],
  ['--password-env', 'passwordEnv'],
])

const files = createConfigFiles(
  (code, message, hint) =>
    new CliError(code === 'CONFIG_UNREADABLE' ? 'FILE' : 'INVALID_FILE', message, hint, ExitCode.usage),
)

/** @throws CliError FILE, INVALID_FILE */
export async function readClusterFile(path: string): Promise<ClusterFile> {
  const warnings: string[] = []
  const root = YamlNode.parse(files.text(files.read(path, path), path), path, warnings)
  const fields = root.asObject(['topics', 'users'], { topics: 'accept', users: 'accept' })
  const topics = new Map<string, TopicSpec>()
  for (const item of fields.topics?.asList() ?? []) {
    const topic = parseTopic(item)
    if (topics.has(topic.name)) throw item.createError(`topic ${topic.name} is listed twice`)
    topics.set(topic.name, topic)
  }
  const users = new Map<string, UserSpec>()
  for (const item of fields.users?.asList() ?? []) {
    const user = await withYamlErrorContext(item, () => parseUser(item, dirname(path)))
    if (users.has(user.principal)) throw item.createError(`user ${user.name} is listed twice`)
    users.set(user.principal, user)
  }
  return { topics: [...topics.values()], users: [...users.values()], warnings }
}

function parseTopic(item: YamlNode): TopicSpec {
  const fields = item.asObject(['name', 'partitions', 'replicationFactor', 'config'], {
    name: 'reject',
    config: 'accept',
  })
  if (fields.name === undefined) throw item.createError('the name is missing')
  const configs = fields.config?.entries() ?? []
  return {
    name: fields.name.asString(),
    partitions: fields.partitions?.asPositiveInt(100_000),
    replicationFactor: fields.replicationFactor?.asPositiveInt(32_767),
    configs: Object.fromEntries(configs.map(([key, value]) => [key, value.asConfigValue()])),
    configNodes: new Map(configs),
  }
}

async function parseUser(item: YamlNode, directory: string): Promise<UserSpec> {
  const { passwordFile, passwordEnv, ...fields } = item.asObject(
    ['name', 'passwordFile', 'passwordEnv', 'acls'],
    { name: 'reject', acls: 'accept' },
  )
  if (fields.name === undefined) throw item.createError('the name is missing')
  if (passwordFile && passwordEnv) throw item.createError('passwordFile and passwordEnv exclude each other')
  const name = fields.name.asString()
  const source = passwordFile
    ? { passwordFile: resolve(directory, passwordFile.asString()) }
    : passwordEnv && { passwordEnv: passwordEnv.asString() }
  if (source !== undefined) validateUserName(name)
  const rules: ReturnType<typeof buildAcls>[] = []
  const seen = new Set<string>()
  for (const node of fields.acls?.asList() ?? []) {
    const rule = await withYamlErrorContext(node, () => parseAclRule(name, node))
    const text = JSON.stringify(rule.acls)
    if (seen.has(text)) node.warn('the rule is listed twice')
    seen.add(text)
    rules.push(rule)
  }
  return {
    name,
    principal: toPrincipal(name),
    password: source === undefined ? null : await obtainPassword(source),
    acls: rules.flatMap(({ acls }) => acls),
    warnings: rules.flatMap(({ warnings }) => warnings.map(replaceOptionsWithKeys)),
  }
}

function parseAclRule(user: string, rule: YamlNode): ReturnType<typeof buildAcls> {
  // Ignoring `deny` or `hosts` would allow more than the rule seems to.
  const fields = rule.asObject(Object.values(RULE_KEYS), { deny: 'reject', hosts: 'reject' })
  if (fields.retries?.asBoolean() === false && fields.consumer?.asBoolean() !== true)
    fields.retries.warn('the key has no effect without `consumer`')
  if (fields.hosts?.asList().length === 0)
    throw fields.hosts.createError('the list is empty', 'Leave it out for any host.')
  return buildAcls(user, {
    topic: fields.topics?.asStrings() ?? [],
    topicPrefix: fields.topicPrefixes?.asStrings() ?? [],
    group: fields.groups?.asStrings() ?? [],
    groupPrefix: fields.groupPrefixes?.asStrings() ?? [],
    transactionalId: fields.transactionalIds?.asStrings() ?? [],
    transactionalIdPrefix: fields.transactionalIdPrefixes?.asStrings() ?? [],
    ...(fields.cluster?.asBoolean() && { cluster: true }),
    ...(fields.producer?.asBoolean() && { producer: true }),
    ...(fields.consumer?.asBoolean() && { consumer: true }),
    ...(fields.state?.asBoolean() && { state: true }),
    ...(fields.worker?.asBoolean() && { worker: true }),
    ...(fields.schedule?.asBoolean() && { schedule: true }),
    ...(fields.scheduler?.asBoolean() && { scheduler: true }),
    ...(fields.deny?.asBoolean() && { deny: true }),
    ...(fields.allowUnmatchable?.asBoolean() && { allowUnmatchable: true }),
    ...(fields.operations && { operation: parseOperationList(fields.operations.asStrings().join(',')) }),
    ...(fields.hosts && { host: fields.hosts.asStrings().map(parseHostAddress) }),
    ...(fields.retries && { retries: fields.retries.asBoolean() }),
    ...(fields.retryDelays && {
      retryDelays: fields.retryDelays.asList().map((delay) => delay.asPositiveInt(Number.MAX_SAFE_INTEGER)),
    }),
  })
}

/** Runs `work`, and rewrites its errors to name the YAML node and keys instead of command-line options. */
async function withYamlErrorContext<Result>(
  node: YamlNode,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof InvalidArgumentError) throw node.createError('a value is not valid', error.message)
    if (!(error instanceof CliError) || error.code === 'INVALID_FILE') throw error
    throw node.createError(
      replaceOptionsWithKeys(error.message),
      error.hint && replaceOptionsWithKeys(error.hint),
    )
  }
}

function replaceOptionsWithKeys(text: string): string {
  return text.replace(/(?<=^| )--[a-z-]+/g, (option) =>
    KEY_OF_OPTION.has(option) ? `\`${KEY_OF_OPTION.get(option)}\`` : option,
  )
}
