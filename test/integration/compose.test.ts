/**
 * docker/compose.yaml as a user runs it: brought up from an image of this checkout, used from the host by the command
 * line and by a Kafka client, its containers killed. Prints how long each took. The same image also runs in compose files
 * for apache/kafka, and in Testcontainers. Skipped, with the reason, if no Docker engine is available.
 */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { VerdictCode } from '@millrace/checker'
import { Admin } from '@millrace/client'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { actionPath } from '../../packages/dashboard/src/shared/action-view.ts'
import { Visitor } from '../../packages/server/test/http/visitor.ts'
import { root } from '../rig/broker-process.ts'
import { ComposeCluster } from '../rig/compose-cluster.ts'
import { DockerEngine } from '../rig/docker.ts'
import { labelledText, paste } from '../rig/pasted-lines.ts'
import { RecordStream } from '../rig/record-stream.ts'
import { FORMATS, registerEachFormat, registryCall } from '../rig/registry-call.ts'
import { findKcat, runTool } from '../rig/tool.ts'
import { TopicLedger } from '../rig/topic-ledger.ts'
import { KafkaCompose } from './kafka-compose/kafka-compose.ts'

/** Records that are acknowledged before and after each fault. */
const STREAM = 200
const KEY_STORES = join(root, 'test/vectors/key-stores')

const kcat = findKcat()

let missing: string | null = null
let engine: DockerEngine | null = null
let cluster: ComposeCluster
let imageTag: string

beforeAll(async () => {
  const found = await DockerEngine.open()
  if (typeof found === 'string') return notTested(found)
  engine = found
  const startMs = performance.now()
  const image = await engine.image()
  if (typeof image === 'string') return notTested(image)
  imageTag = image.tag
  const bytes = Number(await engine.docker('image', 'inspect', '--format', '{{.Size}}', image.tag))
  console.log(`image of ${Math.round(bytes / 1e6)} MB ready after ${seconds(performance.now() - startMs)}`)
})

afterAll(() => engine?.[Symbol.asyncDispose]())

beforeEach(({ skip }) => skip(missing !== null, missing ?? ''))

describe('three controllers and three brokers in containers', () => {
  beforeAll(async () => {
    if (missing !== null) return
    const startMs = performance.now()
    cluster = await ComposeCluster.up(engine!, imageTag)
    console.log(`six containers healthy after ${seconds(performance.now() - startMs)}`)
  })
  // It is undefined if nothing was brought up.
  afterAll(() => (cluster as ComposeCluster | undefined)?.[Symbol.asyncDispose]())

  it('take and give records to the command line on the host, through all brokers', async () => {
    await millrace('topic', 'create', 'native', '--partitions', '6', '--if-not-exists')
    await millraceWith(lines('native', 60), 'produce', 'native', '--key-separator', ':')
    expect(await consumed('native')).toEqual(values('native', 60))
  })

  it.skipIf(kcat === null)('take and give records to a Kafka client on the host, side by side', async () => {
    await millrace('topic', 'create', 'kafka', '--partitions', '6', '--if-not-exists')
    await runKcat(lines('kafka', 60), '-P', '-t', 'kafka', '-K:')
    expect(await consumed('kafka')).toEqual(values('kafka', 60))
    const read = await runKcat('', '-C', '-t', 'kafka', '-e', '-q')
    expect(sortedLines(read)).toEqual(values('kafka', 60))
  })

  it("serve the schema registry to the host, and under a broker's name in their network", async () => {
    expect(await registerEachFormat(`http://${await cluster.registryOf('broker-1')}`)).toEqual(FORMATS)
    const program =
      "fetch('http://broker-2:8081/subjects/JSON/versions').then((r) => r.text()).then(console.log)"
    expect(JSON.parse(await cluster.exec('broker-3', 'node', '-e', program))).toEqual([1])
  })

  it("print the dashboard's URL, whose page takes actions and suggests the host's addresses", async () => {
    const url = cluster.dashboardUrl
    await expect.poll(() => cluster.outputOf('dashboard')).toContain(`The dashboard is at ${url}\n`)
    const visitor = new Visitor(url)
    expect(await visitor.ask('/')).toEqual([200, expect.stringContaining('<html')])
    expect((await visitor.watch()).at(-1)!.cluster.addresses).toEqual(cluster.bootstraps)
    const create = (headers: object) =>
      visitor.ask(
        actionPath('create-topic'),
        { topic: 'clicked', partitions: 1, replicationFactor: 3 },
        headers,
      )
    expect((await create({ origin: 'http://other.example' }))[0]).toBe(403)
    expect((await create({ origin: 'http://other.example', host: 'other.example' }))[0]).toBe(403)
    expect((await create({}))[0]).toBe(200)
  })

  it('serve the dashboard at the same URL while any one broker is killed', async () => {
    const visitor = new Visitor(cluster.dashboardUrl)
    for (const id of [1, 2, 3]) {
      await cluster.kill(`broker-${id}`)
      try {
        await expect
          .poll(async () => (await visitor.watch()).at(-1)!.cluster.sentence)
          .toContain(`Broker ${id} is gone`)
      } finally {
        await cluster.start(`broker-${id}`)
        await cluster.healthy()
      }
    }
  })

  it('create topics while the active controller is killed, and have every one that was acknowledged', async () => {
    const active = await cluster.activeController()
    await survives('controller-killed', active, async () => {
      expect(await cluster.activeController()).not.toBe(active)
    })
  })

  it('keep every acknowledged record when the leader of a partition is killed in mid-stream', async () => {
    await keepsRecords('leader-killed', async () => `broker-${await leaderOf('leader-killed')}`)
  })

  it('keep every acknowledged record when the active controller is killed in mid-stream', async () => {
    await keepsRecords('controller-gone', () => cluster.activeController())
  })

  it('create topics while a broker is killed, and have all records when it is back', async () => {
    await survives('broker-killed', 'broker-2')
    expect(await consumed('native')).toEqual(values('native', 60))
  })
})

it('compose.secure.yaml prints lines that work on the host, and lets nobody else in', async () => {
  const checkout = mkdtempSync(join(tmpdir(), 'millrace-compose-'))
  onTestFinished(() => rmSync(checkout, { recursive: true }))
  const clientFolder = join(checkout, 'docker/secrets')
  mkdirSync(clientFolder, { recursive: true })
  await using secured = await ComposeCluster.upSecured(engine!, imageTag, clientFolder)
  const printed = await secured.outputOf('secrets')
  expect(await paste(labelledText(printed, 'shell'), checkout)).toMatch(/3 replicas each\n[^]*^flights +6 /m)
  if (kcat !== null)
    expect(await paste(`${labelledText(printed, 'kcat')} -m 60`, checkout)).toContain('3 brokers')
  expect(await secured.exec('broker-1', 'millrace', 'topic', 'list')).toContain('flights')
  await using stranger = new Admin({
    bootstrap: secured.bootstrap,
    tls: { ca: join(clientFolder, 'ca.pem') },
  })
  await expect(stranger.listTopics()).rejects.toThrow('this port requires authentication')
  await expect(new Visitor(secured.dashboardUrl).ask('/')).rejects.toThrow('ECONNREFUSED')
  const registry = `https://${await secured.registryOf('broker-2')}`
  const ca = readFileSync(join(clientFolder, 'ca.pem'), 'utf8')
  const auth = `admin:${/password (\w+);/.exec(printed)![1]}`
  expect(await registerEachFormat(registry, { ca, auth })).toEqual(FORMATS)
  await expect(registryCall(`${registry}/subjects`, { ca })).rejects.toThrow('401')
})

it('removes the containers and volumes of a project whose network Docker counts as in use', async () => {
  const name = `millrace-test-in-use-${process.pid}`
  const label = `label=com.docker.compose.project=${name}`
  const sleep = (...flags) =>
    engine!.docker('run', '--detach', `--network=${name}`, '--entrypoint=sleep', ...flags, imageTag, '600')
  await using stack = new AsyncDisposableStack()
  await engine!.docker('network', 'create', `--${label}`, name)
  stack.defer(() => engine!.docker('network', 'rm', name))
  await engine!.docker('volume', 'create', `--${label}`, name)
  await sleep(`--${label}`, `--volume=${name}:/data`)
  await sleep(`--name=${name}`)
  stack.defer(() => engine!.docker('rm', '--force', '--volumes', name))
  using warn = vi.spyOn(console, 'warn').mockReturnValue()

  await engine!.removeProject({ COMPOSE_PROJECT_NAME: name })

  expect(warn).toHaveBeenCalledWith(expect.stringContaining('has active endpoints'))
  expect(await engine!.docker('ps', '--all', '--quiet', '--filter', label)).toBe('')
  expect(await engine!.docker('volume', 'ls', '--quiet', '--filter', label)).toBe('')
})

describe.skipIf(kcat === null)('the image in place of apache/kafka', () => {
  it("runs one node with Kafka's health check and scripts, and keeps the records in its volume", async () => {
    await using project = await KafkaCompose.of(engine!, 'one-node.yaml', { IMAGE: imageTag })
    await project.up(['broker'])
    expect(await engine!.docker('wait', await project.container('topics'))).toBe('0\n')
    const broker = await project.container('broker')
    const tool = (name: string, ...args: string[]): Promise<string> =>
      engine!.docker('exec', broker, `/opt/kafka/bin/${name}`, ...args, '--bootstrap-server=broker:19092')
    expect(await tool('kafka-topics.sh', '--list')).toBe('orders\n')
    expect(await tool('kafka-topics.sh', '--describe', '--topic', 'orders')).toContain('retention.ms=-1')
    const byName = ['kafka-topics.sh', '--describe', '--topic=orders', '--bootstrap-server=broker:19092']
    expect(await engine!.docker('exec', broker, ...byName)).toContain('retention.ms=-1')
    expect(await engine!.docker('exec', '--user', '0', broker, 'millrace-ready')).toBe('ready\n')
    expect(await tool('kafka-cluster.sh', 'cluster-id')).toBe('Cluster ID: q1Sh-9_ISia_zwGINzRvyQ\n')
    await expect(tool('kafka-topics.sh', '--wipe')).rejects.toThrow('wipe is not a recognized option')
    expect((await engine!.docker('logs', broker)).match(/KAFKA_\w+/g)).toEqual([
      'KAFKA_HEAP_OPTS',
      'KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR',
    ])
    await kcatReadsWhatItWrote(project.bootstrap)
    await project.up(['broker'], '--force-recreate', '--renew-anon-volumes', 'broker')
    expect(await kcatReads(project.bootstrap)).toEqual(values('orders', 60))
  })

  it("runs files for Bitnami's and Confluent's images, side by side in one network namespace", async () => {
    await using project = await KafkaCompose.of(engine!, 'other-images.yaml', { IMAGE: imageTag })
    await project.up(['bitnami', 'confluent'])
    const client = await project.container('client')
    expect(await engine!.docker('wait', client)).toBe('0\n')
    expect(await engine!.docker('logs', client)).toMatch(/^ann\t42\nno node listens in this container$/m)
    expect(await engine!.docker('exec', await project.container('confluent'), 'millrace-ready')).toBe(
      'ready\n',
    )
    expect(await engine!.docker('logs', await project.container('bitnami'))).toContain(
      '"data":"/bitnami/kafka/data"',
    )
    const login = [
      'security.protocol=sasl_plaintext',
      'sasl.mechanism=PLAIN',
      'sasl.username=bob',
      'sasl.password=two',
    ]
    await kcatReadsWhatItWrote(project.bootstrap, ...login.flatMap((setting) => ['-X', setting]))
  })

  it("keeps its data out of a read-only mount at another image's data folder", async () => {
    const run = ['run', '--rm', '--network=none', '--tmpfs=/kafka:ro', '--env=KAFKA_NODE_ID=1', imageTag]
    expect(await engine!.docker(...run, 'config', 'check', '--kafka-image')).toContain('/var/lib/millrace')
  })

  it('runs three nodes with both roles', async () => {
    await using project = await KafkaCompose.of(engine!, 'combined.yaml', { IMAGE: imageTag })
    await project.up(['kafka-1', 'kafka-2', 'kafka-3'])
    await kcatReadsWhatItWrote(project.bootstrap)
    expect(await text(kcat!, ['-b', project.bootstrap, '-L', '-t', 'orders'], '')).toMatch(
      /replicas: \d,\d,\d/,
    )
  })

  it('runs a controller and brokers with the key stores of /etc/kafka/secrets', async () => {
    const variables = { IMAGE: imageTag, SECRETS: secretsFolder() }
    await using project = await KafkaCompose.of(engine!, 'isolated-ssl.yaml', variables)
    await project.up(['controller', 'kafka-1', 'kafka-2'])
    const tls = [
      'security.protocol=ssl',
      `ssl.ca.location=${KEY_STORES}/ca.pem`,
      `ssl.certificate.location=${KEY_STORES}/node.pem`,
      `ssl.key.location=${KEY_STORES}/node.pem`,
      'ssl.endpoint.identification.algorithm=none',
    ]
    await kcatReadsWhatItWrote(project.bootstrap, ...tls.flatMap((setting) => ['-X', setting]))
    const log = await engine!.docker('logs', await project.container('kafka-1'))
    expect(log).toContain('"data":"/tmp/kafka-logs"')
    expect(log).not.toMatch(/(store|key|trust)-secret/)
  })

  it('runs in Testcontainers, with the code of docker/README.md', async () => {
    // Our own engine has no default network, and no registry to pull Testcontainers' reaper from.
    vi.stubEnv('DOCKER_HOST', engine!.host)
    vi.stubEnv('TESTCONTAINERS_HOST_OVERRIDE', '127.0.0.1')
    vi.stubEnv('TESTCONTAINERS_RYUK_DISABLED', 'true')
    onTestFinished(() => void vi.unstubAllEnvs())
    const { GenericContainer, Network } = await import('testcontainers')
    const file = join(root, `.cache/start-millrace-${process.pid}.ts`)
    mkdirSync(join(root, '.cache'), { recursive: true })
    writeFileSync(
      file,
      /^```ts\n(.*?)^```$/ms.exec(readFileSync(join(root, 'docker/README.md'), 'utf8'))![1]!,
    )
    onTestFinished(() => rmSync(file))
    const { startMillrace } = await import(file)
    await using network = await new Network().start()
    const { container, bootstrap } = await startMillrace(new GenericContainer(imageTag).withNetwork(network))
    await using stack = new AsyncDisposableStack()
    stack.use(container)
    await kcatReadsWhatItWrote(bootstrap)
  })
})

/** A folder with key stores and their passwords that the image's user can read. */
function secretsFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-secrets-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  chmodSync(folder, 0o755)
  for (const name of ['keystore.jks', 'truststore.jks']) cpSync(join(KEY_STORES, name), join(folder, name))
  const passwords = { keystore: 'store-secret', key: 'key-secret', truststore: 'trust-secret' }
  for (const [name, password] of Object.entries(passwords))
    writeFileSync(join(folder, `${name}-password`), `${password}\n`)
  return folder
}

async function kcatReadsWhatItWrote(bootstrap: string, ...options: string[]): Promise<void> {
  const produce = ['-P', '-t', 'orders', '-K:', '-X', 'enable.idempotence=true']
  await text(kcat!, ['-b', bootstrap, ...options, ...produce], lines('orders', 60))
  expect(await kcatReads(bootstrap, ...options)).toEqual(values('orders', 60))
}

async function kcatReads(bootstrap: string, ...options: string[]): Promise<string[]> {
  return sortedLines(await text(kcat!, ['-b', bootstrap, ...options, '-C', '-t', 'orders', '-e', '-q'], ''))
}

function notTested(reason: string): void {
  missing = reason
  console.warn(`NOT TESTED: docker/compose.yaml: ${reason}`)
}

/**
 * Kills a container while topics are created, starts it again, and looks for all of them everywhere.
 * @param alsoHolds what else must be so while it is dead
 */
async function survives(prefix: string, killed: string, alsoHolds?: () => Promise<void>): Promise<void> {
  const ledger = new TopicLedger(cluster.bootstrap, prefix).start()
  let gapMs: number
  try {
    await ledger.nextAcknowledged(3)
    await cluster.kill(killed)
    await ledger.nextAcknowledged(3)
    gapMs = ledger.longestGapMs
    await alsoHolds?.()
    // What was killed on purpose stays dead until somebody starts it.
    expect(await cluster.isRunning(killed)).toBe(false)
  } finally {
    await ledger.stop()
    await cluster.start(killed)
    await cluster.healthy()
  }
  const verdict = await ledger.verdict(cluster.bootstraps)
  console.log(`${killed} killed: ${verdict.acknowledged} topics created, longest gap ${Math.round(gapMs)} ms`)
  expect(ledger.failures).toEqual([])
  expect(verdict.missing).toEqual([])
}

/** Kills a container while records with three replicas are written, and reads them all when it is back. */
async function keepsRecords(topic: string, victimOf: () => Promise<string>): Promise<void> {
  await using stream = await RecordStream.open(cluster.bootstrap, topic)
  await stream.nextAcknowledged(STREAM)
  const victim = await victimOf()
  stream.takeLongestGapMs()
  try {
    await cluster.kill(victim)
    await stream.nextAcknowledged(STREAM)
  } finally {
    await cluster.start(victim)
  }
  const gapMs = stream.takeLongestGapMs()
  await cluster.healthy()
  const { code, text, failed } = await stream.verdict()
  console.log(`${victim} killed: gap ${Math.round(gapMs)} ms\n${text}`)
  expect({ code, failed }, text).toEqual({ code: VerdictCode.ok, failed: [] })
}

async function leaderOf(topic: string): Promise<number> {
  await using admin = new Admin({ bootstrap: cluster.bootstrap })
  const [found] = await admin.describeTopics([topic])
  return found!.partitions[0]!.leader
}

function millrace(...args: string[]): Promise<string> {
  return millraceWith('', ...args)
}

function millraceWith(input: string, ...args: string[]): Promise<string> {
  return text(join(root, 'scripts/millrace'), [...args, '--bootstrap', cluster.bootstrap], input)
}

function runKcat(input: string, ...args: string[]): Promise<string> {
  return text(kcat!, ['-b', cluster.bootstrap, ...args], input)
}

async function text(program: string, args: readonly string[], input: string): Promise<string> {
  const { code, stdout, stderr } = await runTool(program, args, Buffer.from(input))
  expect(code, stderr).toBe(0)
  return stdout.toString()
}

async function consumed(topic: string): Promise<string[]> {
  return sortedLines(await millrace('consume', topic, '--from', 'earliest', '--exit-at-end'))
}

/** Keyed, so that they spread over the partitions. */
function lines(topic: string, count: number): string {
  return values(topic, count)
    .map((value, i) => `key-${i}:${value}\n`)
    .join('')
}

function values(topic: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${topic}-${String(i).padStart(3, '0')}`)
}

function sortedLines(output: string): string[] {
  return output.trimEnd().split('\n').sort()
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}
