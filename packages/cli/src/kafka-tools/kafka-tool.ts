/** Shared code of our replacements for Kafka's CLI tools: help, connecting, and the Java error names that scripts expect. */
import { setTimeout } from 'node:timers/promises'
import { Admin, Cluster, MillraceError } from '@millrace/client'
import { jaasSections } from '@millrace/credentials'
import { ClientProperties, readNamedFile } from '../connection/client-properties.ts'
import { clientOptions, withClientErrors, withClusterErrors } from '../connection/client-session.ts'
import { readConnectionSettings } from '../connection/connection-settings.ts'
import {
  type ConnectionOptions,
  DEFAULT_BOOTSTRAP,
  securityEnvVars,
  type ForceOption,
} from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import { joinLines, type Lines, type Output } from '../terminal/output.ts'
import { printText } from '../terminal/print-text.ts'
import { formatVersion } from '../version.ts'
import { parseChoice, ToolArguments, parseWholeNumber } from './tool-arguments.ts'

export interface KafkaTool {
  /** The supported options, separated by spaces, in the notation of `ToolArguments`. */
  readonly options: string
  /** The positional arguments, as shown in the tool's help. */
  readonly usage?: string
  readonly run: (args: ToolArguments, output: Output) => Promise<void>
}

export interface ToolConnection extends ConnectionOptions {
  readonly properties: ClientProperties
}

/** Kafka's `default.api.timeout.ms`. Set-up containers rely on it to wait for a broker that is still starting. */
const DEFAULT_API_TIMEOUT_MS = '60000'
const RETRY_MS = 250

const JAVA_EXCEPTION_NAMES: ReadonlyMap<string, string> = new Map([
  ['CLUSTER_AUTHORIZATION_FAILED', 'ClusterAuthorization'],
  ['CONNECTION', 'Timeout'],
  ['GROUP_AUTHORIZATION_FAILED', 'GroupAuthorization'],
  ['GROUP_ID_NOT_FOUND', 'GroupIdNotFound'],
  ['INVALID_CONFIG', 'InvalidConfiguration'],
  ['INVALID_PARTITIONS', 'InvalidPartitions'],
  ['INVALID_REPLICATION_FACTOR', 'InvalidReplicationFactor'],
  ['NON_EMPTY_GROUP', 'GroupNotEmpty'],
  ['TIMEOUT', 'Timeout'],
  ['TOPIC_ALREADY_EXISTS', 'TopicExists'],
  ['TOPIC_AUTHORIZATION_FAILED', 'TopicAuthorization'],
  ['UNKNOWN_TOPIC_OR_PARTITION', 'UnknownTopicOrPartition'],
])

/** @throws CliError */
export async function runTool(
  name: string,
  tool: KafkaTool,
  argv: readonly string[],
  output: Output,
): Promise<void> {
  const declared = `bootstrap-server= command-config= ${tool.options} help version`.split(/\s+/)
  const args = new ToolArguments(declared, argv)
  if (args.has('version')) return print(formatVersion('text'))
  if (args.has('help')) {
    const options = declared.map((option) => `  --${option.replace('=', ' VALUE').replace('?', ' [VALUE]')}`)
    return print([
      `Usage: ${name} ${tool.usage ?? 'OPTION…'}`,
      "Millrace supports these of Kafka's options:",
      ...options,
    ])
  }
  // Ignore stray arguments, as Kafka does: a health check that runs without a shell passes `||` as an argument. Don't print them,
  // because they may be parts of a secret.
  if (tool.usage === undefined && args.words.some((word) => word.trim() !== ''))
    output.info('warning: words that belong to no option are ignored')
  try {
    await tool.run(args, output)
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    const java = JAVA_EXCEPTION_NAMES.get(error.code)
    const prefix = java === undefined ? '' : `org.apache.kafka.common.errors.${java}Exception: `
    throw new CliError(error.code, prefix + error.message, error.hint, error.exitCode)
  }
}

export function print(lines: Lines): void {
  for (const line of [lines].flat()) printText(process.stdout, `${joinLines(line)}\n`)
}

/** @param fileOptions the tool's other names for --command-config @throws CliError */
export function parseConnection(args: ToolArguments, ...fileOptions: readonly string[]): ToolConnection {
  const file =
    args.value('command-config', ...fileOptions) ?? (process.env['MILLRACE_COMMAND_CONFIG'] || undefined)
  const given = [
    ...securityEnvVars(),
    ...args.keyValues('command-property', 'producer-property', 'consumer-property'),
  ]
  const properties = new ClientProperties(file, given)
  const { bootstrap, ...security } = readConnectionSettings(file, [
    ...given,
    ...readJaasCredentials(properties),
  ])
  const servers =
    args.value('bootstrap-server', 'broker-list') ?? bootstrap ?? process.env['MILLRACE_BOOTSTRAP']
  return {
    ...security,
    bootstrap: (servers ?? DEFAULT_BOOTSTRAP)
      .replaceAll(/[\w-]+:\/\//g, '')
      .replaceAll(/(?<=^|,):/g, 'localhost:'),
    wire: parseChoice(process.env['MILLRACE_WIRE'] || 'auto', 'MILLRACE_WIRE', ['auto', 'native', 'kafka']),
    timeout: parseWholeNumber(
      properties.value('default.api.timeout.ms') ?? DEFAULT_API_TIMEOUT_MS,
      'default.api.timeout.ms',
    ),
    properties,
  }
}

/** The options of `guardApplications`, for a tool that declares `force`. */
export function parseGuardOptions(args: ToolArguments): ConnectionOptions & ForceOption {
  return { ...parseConnection(args), force: args.has('force') }
}

/** As in Java, uses the JAAS file's KafkaClient section if the properties need SASL but have no credentials. */
function readJaasCredentials(properties: ClientProperties): [key: string, value: string][] {
  const path = /-Djava\.security\.auth\.login\.config=+([^\s"']+)/.exec(process.env['KAFKA_OPTS'] ?? '')?.[1]
  const usesSasl = /^sasl/i.test(properties.value('security.protocol') ?? '')
  if (path === undefined || !usesSasl || properties.find('sasl.jaas.config', 'sasl.username')) return []
  const sections = jaasSections(readNamedFile({ value: path, origin: 'KAFKA_OPTS' }).toString())
  const section = sections?.find(({ name }) => name === 'KafkaClient')
  return section === undefined ? [] : [['sasl.jaas.config', section.body]]
}

/** Waits until the cluster lists at least `count` unfenced brokers. @throws CliError */
export async function awaitBrokers(
  connection: ConnectionOptions,
  output: Output,
  count: number = 1,
): Promise<void> {
  const deadlineMs = performance.now() + connection.timeout
  const client = clientOptions(connection)
  await withClientErrors(connection, async () => {
    for (let attempt = 0; ; attempt++) {
      await using admin = new Admin(client)
      const problem = await admin.listBrokers({ timeoutMs: client.connectTimeoutMs }).then(
        (brokers) => {
          const { length } = brokers.filter(({ isFenced }) => !isFenced)
          return length >= count ? null : `expected ${count} brokers but found only ${length}`
        },
        (error: unknown) => {
          if (error instanceof MillraceError && ['CONNECTION', 'TIMEOUT'].includes(error.code))
            return error.message
          throw error
        },
      )
      if (problem === null) return
      if (performance.now() >= deadlineMs) throw new CliError('TIMEOUT', problem)
      if (attempt === 0) output.info(`waiting for ${connection.bootstrap}: ${problem}`)
      await setTimeout(RETRY_MS)
    }
  })
}

/** @param work also receives a lazily connected `cluster`, for requests that `Admin` lacks @throws CliError */
export async function withCluster(
  connection: ConnectionOptions,
  output: Output,
  work: (admin: Admin, cluster: Cluster) => Promise<void>,
): Promise<void> {
  await awaitBrokers(connection, output)
  await using admin = new Admin(clientOptions(connection))
  const cluster = new Cluster({ ...clientOptions(connection), wire: 'kafka', allowAutoTopicCreation: false })
  await withClusterErrors(connection, () => work(admin, cluster)).finally(() => cluster.close())
}
