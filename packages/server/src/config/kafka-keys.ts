/**
 * Lists the broker keys of Apache Kafka 2.8 to 4.4 that are not in `configTable`. Harmless keys are ignored. A key that
 * protects data, access or a limit has a guard, which fails startup if Millrace can't honour the value.
 */
import { INT_MAX, nearestName } from '@millrace/base'
import { serverLimitsArea } from '@millrace/net'
import { isLoopback, parseEndpoint } from './listener.ts'
import { usesProtocol } from './listener-scopes.ts'
import { configAliases, configTable, type ServerValues } from './server-config.ts'

interface GuardContext {
  readonly values: ServerValues
  isSet(key: string): boolean
}

/** Checks a non-empty value. @returns the risk and the remedy; null if ignoring the value is safe */
export type KeyGuard = (value: string, context: GuardContext) => string | null

const LONG_MAX = '9223372036854775807'
const SECURITY_PACKAGE = 'org.apache.kafka.common.security'
const MISSING_VOTERS_HINT =
  'list the controllers in controller.quorum.voters, as ID@HOST:PORT,…, or remove the key for a single node'

/** These keys are safe to ignore. `NAME.*` stands for all keys with that prefix, except those in `GUARDED_KEYS`. */
const HARMLESS_KEYS_BY_REASON = {
  'threads, buffers and timers of the JVM': `
    add.partitions.to.txn.* background.threads controlled.shutdown.enable controlled.shutdown.max.retries
    controlled.shutdown.retry.backoff.ms controller.performance.* controller.quorum.append.linger.ms
    controller.quorum.fetch.max.bytes controller.quorum.fetch.snapshot.max.bytes
    controller.quorum.retry.backoff.ms controller.socket.timeout.ms delete.records.purgatory.* fetch.purgatory.*
    group.consumer.assignor.offload.enable group.consumer.regex.refresh.interval.ms
    group.coordinator.* internal.metadata.* log.cleaner.io.buffer.* log.cleaner.threads log.dir.failure.timeout.ms
    log.flush.start.offset.checkpoint.interval.ms log.initial.task.delay.ms
    num.io.threads num.network.threads num.replica.* replica.alter.log.dirs.io.max.bytes.per.second
    offsets.load.buffer.size offsets.topic.compression.codec
    producer.id.expiration.check.interval.ms producer.purgatory.* queued.max.requests replica.fetch.* replica.socket.*
    server.max.startup.time.ms socket.connection.setup.* socket.listen.backlog.size socket.receive.buffer.bytes
    socket.send.buffer.bytes transaction.abort.timed.out.transaction.cleanup.interval.ms
    transaction.state.log.load.buffer.size unclean.leader.election.interval.ms`,
  'metrics, and the windows in which rates are measured': `
    alter.log.dirs.replication.quota.window.* auto.include.jmx.reporter controller.quota.window.* kafka.metrics.*
    metric.reporters metrics.num.samples metrics.recording.level metrics.sample.window.ms replication.quota.window.*
    telemetry.max.bytes`,
  'how long the metadata log keeps records that a snapshot covers': `
    metadata.log.segment.min.bytes metadata.log.segment.ms metadata.max.idle.interval.ms metadata.max.retention.*`,
  'features that no client can use here': `
    delegation.token.* eligible.leader.replicas.enable group.streams.*
    sasl.kerberos.* transaction.two.phase.commit.enable unstable.*`,
  "Kafka's share coordinator and its plug-ins: the group coordinator stores the state of share groups": `
    group.share.* share.*`,
  'plug-ins and threads of tiered storage: `remote.storage.url` names the bucket': `
    follower.fetch.last.tiered.offset.enable remote.fetch.* remote.list.* remote.log.* rlmm.* rsm.*`,
  'checks that are always made': `
    early.start.listeners sasl.oauthbearer.allow.unverified.* transaction.partition.verification.enable`,
  'how a node gets its own credentials: a node with peers and without them refuses to start': `
    sasl.client.callback.handler.class sasl.login.* sasl.oauthbearer.assertion.* sasl.oauthbearer.client.credentials.*
    sasl.oauthbearer.jwt.retriever.class sasl.oauthbearer.scope sasl.oauthbearer.token.endpoint.url`,
  "Java's implementations of TLS, and changes of key stores by AlterConfigs, which is rejected here": `
    ssl.allow.dn.changes ssl.allow.san.changes ssl.keymanager.algorithm ssl.protocol ssl.secure.random.implementation
    ssl.trustmanager.algorithm`,
  'ZooKeeper, old formats, and the addresses before `listeners`': `
    advertised.host.name advertised.port broker.id.generation.enable control.plane.listener.name host.name
    inter.broker.protocol.version log.message.downconversion.enable log.message.format.version
    offsets.commit.required.acks password.encoder.* port reserved.broker.max.id zookeeper.*`,
}

const GUARDED_KEYS: ReadonlyMap<string, KeyGuard> = new Map(
  Object.entries({
    'alter.config.policy.class.name': javaClassGuard(
      'no change would be checked: limit AlterConfigs with ACLs',
    ),
    'create.topic.policy.class.name': javaClassGuard('no new topic would be checked: limit Create with ACLs'),
    'client.quota.callback.class': javaClassGuard(
      'its quotas would not apply: set them with `millrace quota`',
    ),
    'principal.builder.class': javaClassGuard(
      'clients would get other principals: use ssl.principal.mapping.rules',
      `${SECURITY_PACKAGE}.authenticator.DefaultKafkaPrincipalBuilder`,
      `${SECURITY_PACKAGE}.auth.DefaultPrincipalBuilder`,
    ),
    'sasl.oauthbearer.jwt.validator.class': javaClassGuard(
      'its checks of tokens would be skipped: use the keys sasl.oauthbearer.expected.*',
      `${SECURITY_PACKAGE}.oauthbearer.DefaultJwtValidator`,
      `${SECURITY_PACKAGE}.oauthbearer.BrokerJwtValidator`,
    ),
    'security.providers': javaClassGuard('TLS would be that of Node.js: use key stores'),
    'ssl.provider': javaClassGuard('TLS would be that of Node.js: use ssl.cipher.suites', 'SunJSSE'),
    'ssl.engine.factory.class': javaClassGuard(
      'its certificates and checks would be missing: use key stores',
      `${SECURITY_PACKAGE}.ssl.DefaultSslEngineFactory`,
    ),
    'sasl.server.max.receive.size': saslReceiveSizeProblem,
    'max.connection.creation.rate': singleValueGuard(
      String(INT_MAX),
      'new connections would not be slowed down. Limit them with max.connections.per.ip or in a proxy, and remove the key',
    ),
    // This guard applies only to the per-listener form. Millrace supports `max.connections` without a listener's prefix.
    'max.connections': singleValueGuard(
      String(INT_MAX),
      'a listener has no limit of its own. Limit all listeners with max.connections, and remove the key',
    ),
    'max.connections.per.ip.overrides': ipOverridesProblem,
    'quota.consumer.default': defaultQuotaGuard(),
    'quota.producer.default': defaultQuotaGuard(),
    'log.message.timestamp.difference.max.ms': timestampProblem,
    'metadata.log.dir': (_value, { isSet }) =>
      isSet('log.dirs')
        ? null
        : 'the metadata would be stored in the default directory. Set log.dirs to the directory with the data of this node',
    'zookeeper.metadata.migration.enable': singleValueGuard(
      'false',
      'nothing would be copied from ZooKeeper. Copy the records as docs/operate/migrating.md shows, and remove the key',
    ),
    // Without voters, each node would bootstrap a cluster of its own.
    'zookeeper.connect': (_value, context) => (hasVoters(context) ? null : MISSING_VOTERS_HINT),
    'controller.quorum.bootstrap.servers': (value, context) =>
      hasVoters(context) || isOwnController(value, context) ? null : MISSING_VOTERS_HINT,
  } satisfies Record<string, KeyGuard>),
)

/** Values that Kafka accepts but `configTable` does not. They are Kafka defaults or mean "no limit", and count as unset. */
const KAFKA_ONLY_VALUES: ReadonlyMap<string, 'harmless' | KeyGuard> = new Map(
  Object.entries({
    'connections.max.idle.ms=-1': 'harmless',
    'queued.max.request.bytes=-1': 'harmless',
    'sasl.mechanism.controller.protocol=GSSAPI': 'harmless',
    'sasl.mechanism.inter.broker.protocol=GSSAPI': 'harmless',
    'sasl.enabled.mechanisms=GSSAPI': (_value, { values }) =>
      usesProtocol('SASL', values) ? 'there is no Kerberos. Use SCRAM-SHA-512, PLAIN or OAUTHBEARER' : null,
  } satisfies Record<string, 'harmless' | KeyGuard>),
)

const HARMLESS_NAMES: ReadonlySet<string> = new Set(
  Object.values(HARMLESS_KEYS_BY_REASON).flatMap((names) => names.trim().split(/\s+/)),
)

/** Returns the rule for a key, possibly listener-prefixed, that `configTable` lacks; null if Kafka lacks it too. */
export function kafkaKeyRule(key: string): 'harmless' | KeyGuard | null {
  const words = key.split('.')
  // Listener and mechanism names may contain dots, so try every suffix of two or more words as the unprefixed key.
  const starts = key.startsWith('listener.name.') ? [...words.keys()].slice(3, -1) : [0]
  for (const name of starts.map((start) => words.slice(start))) {
    const families = name.slice(1).map((_word, at) => `${name.slice(0, at + 1).join('.')}.*`)
    const guard = GUARDED_KEYS.get(name.join('.'))
    if (guard !== undefined) return guard
    // For a key with a listener prefix, match only the `sasl.` wildcards. Others, such as `remote.log.*`, could match part of the
    // listener's name.
    const fitting = families.filter((family) => starts[0] === 0 || family.startsWith('sasl.'))
    if (HARMLESS_NAMES.has(name.join('.'))) return 'harmless'
    // Some of Millrace's keys are in these families too.
    const family = fitting.find((each) => HARMLESS_NAMES.has(each))
    if (family !== undefined && correctTypo(key, family.slice(0, -1)) === null) return 'harmless'
  }
  return null
}

/** Returns the key with an effect or a guard that is at most two keystrokes away; null if there is none. */
export function correctTypo(key: string, prefix = ''): string | null {
  const names = [...configTable.names, ...configAliases.keys(), ...GUARDED_KEYS.keys()]
  const candidates = names.filter((name) => name.startsWith(prefix))
  return nearestName(key, candidates, 2)
}

/**
 * Some keys in `configTable` have values that only Kafka supports. Returns the rule for handling such a value,
 * or null for any other value.
 */
export function kafkaValueRule(key: string, value: string): 'harmless' | KeyGuard | null {
  // A static `cordoned.log.dirs` is ignored, because the controller sees only the dynamic config.
  if (key === 'cordoned.log.dirs' && value.trim() !== '') return 'harmless'
  return KAFKA_ONLY_VALUES.get(`${key}=${value.trim()}`) ?? null
}

/** @param builtIn the Java classes that are accepted as values, because Millrace has their behavior built in */
function javaClassGuard(risk: string, ...builtIn: string[]): KeyGuard {
  return (value) =>
    builtIn.includes(value) ? null : `it can't run Java classes, so ${risk}, and remove the key`
}

function singleValueGuard(honoured: string, problem: string): KeyGuard {
  return (value) => (value.toLowerCase() === honoured ? null : problem)
}

function defaultQuotaGuard(): KeyGuard {
  return singleValueGuard(
    LONG_MAX,
    'clients would have no limit. Set a default with `millrace quota`, and remove the key',
  )
}

function saslReceiveSizeProblem(value: string): string | null {
  const bytesMax = serverLimitsArea.defaults.unauthenticatedFrameBytesMax
  return Number(value) >= bytesMax ? null : `a SASL message may always have ${bytesMax} bytes. Remove the key`
}

/** Rejects per-address connection limits below the general limit. Higher ones are safe to ignore. */
function ipOverridesProblem(value: string, { values }: GuardContext): string | null {
  const general = values['max.connections.per.ip']
  if (value.split(',').every((entry) => Number(entry.split(':').at(-1)) >= general)) return null
  return `each address could open ${general} connections. Lower max.connections.per.ip or use a firewall, and remove the key`
}

function timestampProblem(value: string, { isSet }: GuardContext): string | null {
  const successors = ['log.message.timestamp.before.max.ms', 'log.message.timestamp.after.max.ms']
  if (value === LONG_MAX || successors.every(isSet)) return null
  return `timestamps would not be held to it. Set ${successors.join(' and ')}`
}

function hasVoters({ values }: GuardContext): boolean {
  return values['controller.quorum.voters'].length > 0
}

/** Whether `value` is this node's own controller on localhost, as in Kafka's sample config for a single node. */
function isOwnController(value: string, { values }: GuardContext): boolean {
  const endpoint = parseEndpoint(value)
  if (endpoint === null || !isLoopback(endpoint.host)) return false
  return values.listeners.some((listener) => listener.endsWith(`:${endpoint.port}`))
}
