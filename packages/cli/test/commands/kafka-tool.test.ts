import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { type RunningServer, startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../../../test/rig/free-port.ts'
import { callCli, type CliResult, wordsOf } from '../run-cli.ts'

let server: RunningServer
beforeAll(async () => {
  server = await startEmbeddedServer({
    settings: { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS' },
  })
})
afterAll(() => server.close())

function call(line: string): Promise<CliResult> {
  return callCli([
    'kafka-tool',
    '--',
    ...wordsOf(`kafka-${line}`.replaceAll(/\s+/g, ' ')),
    `--bootstrap-server=PLAINTEXT://${server.bootstrap}`,
  ])
}

async function printed(line: string): Promise<string> {
  const { code, stdout, stderr } = await call(line)
  expect(code, stderr).toBe(0)
  return stdout
}

async function produce(options: string, input: string): Promise<CliResult> {
  const stdin = vi
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(Readable.from([Buffer.from(input)]) as never)
  return await call(`console-producer ${options}`).finally(() => stdin.mockRestore())
}

test('kafka-topics creates, lists, alters, describes and deletes', async () => {
  expect(await printed('topics --create -topic a --partition 1 --config retention.ms=-1')).toBe(
    'Created topic a.\n',
  )
  expect(await call('topics --create --topic a')).toMatchObject({
    code: 1,
    stdout: "Error while executing topic command : Topic 'a' already exists.\n",
    stderr: expect.stringContaining('TopicExistsException'),
  })
  expect(await printed('topics --create --topic a --if-not-exists')).toBe('')
  await printed('topics --create --topic ab --replica-assignment 1,1')
  await printed('topics --alter --topic a --partitions 2')
  expect(await printed('topics --describe --topic a')).toMatch(
    /^Topic: a\tTopicId: \S{22}\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: .*retention.ms=-1.*\n\tTopic: a\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\t/,
  )
  expect(await printed('topics --describe --under-replicated-partitions')).toBe('')
  await printed('topics --delete --topic a')
  expect(await printed('topics --list --topic a.* || exit 1')).toBe('ab\n')
  expect((await call('topics --describe --topic a')).code).toBe(1)
  await printed('topics --delete --topic a --if-exists')
})

test('the console tools keep keys, headers and nulls, and name a bad line', async () => {
  const options =
    '--topic keyed --property parse.key=true --property key.separator=: --property null.marker=-'
  await produce(`${options} --property parse.headers=true`, '\ufeffh:1,i:2\tk:v:w\r\n-\tl:-\n')
  const shown = ['key', 'offset', 'headers'].map((field) => `--property print.${field}=true`).join(' ')
  expect(await call(`console-consumer --topic keyed --from-beginning --max-messages 2 ${shown}`)).toEqual({
    code: 0,
    stdout: 'Offset:0\th:1,i:2\tk\tv:w\nOffset:1\tNO_HEADERS\tl\tnull\n',
    stderr: 'Processed a total of 2 messages\n',
  })
  expect(await printed('console-consumer --topic keyed --partition 0 --offset 1 --max-messages 1')).toBe(
    'null\n',
  )
  expect(await printed('console-consumer --include key.* --from-beginning --max-messages 1')).toBe('v:w\n')
  expect(await printed('console-consumer --topic keyed --timeout-ms 50')).toBe('')
  expect(await produce(options, 'k:v\nbare\n')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('No key separator found on line number 2'),
  })
  expect(await printed('get-offsets --topic keyed')).toBe('keyed:0:3\n')
})

test('a group continues after the last printed record, until its offsets are reset', async () => {
  await produce('--topic counted', '1\n2\n3\n4\n')
  const next = (): Promise<string> =>
    printed('console-consumer --topic counted --group g --from-beginning --max-messages 1')
  expect(await next()).toBe('1\n')
  await printed('consumer-groups --group g --reset-offsets --all-topics --to-latest')
  expect(await next()).toBe('2\n')
  expect(await printed('consumer-groups --describe --group g')).toMatch(
    /^\nGROUP .*\ng +counted +0 +2 +4 +2 +- +- +-\n$/,
  )
  expect(await printed('consumer-groups --describe --group g --state')).toMatch(/\(1\) +- +Empty +0/)
  await printed('consumer-groups --group g --reset-offsets --topic counted:0 --shift-by -1 --execute')
  expect(await next()).toBe('2\n')
  expect(await printed('consumer-groups --list')).toMatch(/^g$/m)
  await printed('consumer-groups --delete --group g')
  expect(await printed('consumer-groups --list')).not.toMatch(/^g$/m)
})

test('kafka-configs changes keys, quotas and passwords', async () => {
  await printed('topics --create --topic c --config retention.ms=5')
  const change = '--add-config cleanup.policy=[compact,delete] --delete-config retention.ms'
  expect(await printed(`configs --alter --entity-type topics --entity-name c ${change}`)).toBe(
    'Completed updating config for topic c.\n',
  )
  expect(await printed('configs --describe --topic c')).toMatch(
    /^Dynamic configs for topic c are:\n {2}cleanup.policy=compact,delete sensitive=false synonyms=\{DYNAMIC_TOPIC_CONFIG:.*\n$/,
  )
  await printed(
    'configs --alter --entity-type brokers --entity-default --add-config log.retention.ms=99999999',
  )
  expect(await printed('configs --describe --entity-type brokers')).toContain(
    'cluster are:\n  log.retention.ms=99999999',
  )
  await printed('configs --alter --user ann --add-config SCRAM-SHA-256=[iterations=8192,password=a,b]')
  await printed('configs --alter --user ann --add-config producer_byte_rate=1024')
  expect(await printed('configs --describe --entity-type users')).toBe(
    "Quota configs for user-principal 'ann' are producer_byte_rate=1024.0\nSCRAM credential configs for user-principal 'ann' are SCRAM-SHA-256=iterations=8192\n",
  )
})

test('kafka-acls gives a consumer its rights and no others', async () => {
  await printed(
    'acls --add --allow-principal User:ann --consumer --topic t --group g --resource-pattern-type PREFIXED',
  )
  const listed = await printed('acls --list')
  expect(listed).toContain('resourceType=GROUP, name=g, patternType=PREFIXED')
  expect(listed.match(/(?<=operation=)\w+/g)?.toSorted()).toEqual(['DESCRIBE', 'READ', 'READ'])
})

test.each([
  ['broker-api-versions', /\(id: 1 rack: null .* -> \(\n[^]*\tApiVersions\(18\): 0 to/],
  ['cluster cluster-id', /^Cluster ID: \S{22}\n$/],
  ['metadata-quorum describe --status', /^LeaderId: +1$/m],
  ['topics --help', /--replication-factor VALUE/],
])('kafka-%s answers', async (line, expected) => {
  expect(await printed(line)).toMatch(expected)
})

test('a tool logs in with the JAAS file of KAFKA_OPTS', async () => {
  const login = 'PlainLoginModule required username="ann" password="one" user_ann="one";'
  await using secured = await startEmbeddedServer({
    settings: {
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms': 'PLAIN',
      'sasl.jaas.config': login,
    },
  })
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-tool-'))
  const [jaas, config] = [join(folder.path, 'jaas'), join(folder.path, 'config')]
  writeFileSync(jaas, `KafkaClient { ${login} };`)
  writeFileSync(config, `bootstrap.servers=${secured.bootstrap}\nsecurity.protocol=SASL_PLAINTEXT`)
  vi.stubEnv('KAFKA_OPTS', `-Djava.security.auth.login.config=${jaas}`)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await callCli(['kafka-tool', 'kafka-topics', '--list', '--command-config', config])).toMatchObject({
    code: 0,
  })
})

test('a tool waits for a broker that starts later, but not for ever', async () => {
  const port = await freePort()
  const ready = (...limits: string[]): Promise<CliResult> =>
    callCli(['kafka-tool', 'cub', 'kafka-ready', '-b', `127.0.0.1:${port}`, ...limits])
  const waiting = ready('1', '60')
  const late = await startEmbeddedServer({ settings: { listeners: `127.0.0.1:${port}` } })
  onTestFinished(() => late.close())
  expect((await waiting).code).toBe(0)
  expect(await ready('2', '1')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('TimeoutException'),
  })
})

test.each([
  ['topics --list --password=hunter2', 'password is not a recognized option'],
  ['topics --de --topic a', 'de is not a recognized option'],
  ['topics --list --create', 'exactly one of'],
  ['topics --delete', 'Missing required argument "[topic]"'],
  ['topics --create --topic', 'requires an argument'],
  ['topics --create --topic a --partitions 0', 'from 1 to'],
  ['topics --delete --topic a --topic b', 'only one value'],
  ['topics --list --topic *', 'invalid regex'],
  ['console-consumer --topic a --offset 1', '--offset needs --partition'],
  ['console-consumer --topic a --formatter com.acme.Avro', "can't be run"],
  [
    'consumer-groups --reset-offsets --group g --all-topics --to-latest --dry-run --execute',
    'exactly one of',
  ],
  ['configs --alter --entity-type brokers --add-config a=b', 'needs --entity-name'],
  ['configs --alter --user a --add-config SCRAM-SHA-256=[hunter2]', 'KEY=VALUE'],
])('kafka-%s is refused', async (line, reason) => {
  const { code, stderr } = await call(line)
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining(reason) })
  expect(stderr).not.toContain('hunter2')
})
