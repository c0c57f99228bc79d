/** `millrace dev --secure` as its user meets it: the printed lines and the guides' examples are pasted and run. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { Admin, type ClientOptions } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { Kafka } from 'kafkajs'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { startCluster } from '../../packages/testkit/src/index.ts'
import { root } from '../rig/broker-process.ts'
import { DEV_OFFSETS, freePort } from '../rig/free-port.ts'
import { installedMain } from '../rig/installed-main.ts'
import { downloadKafka, kafkaJars, SHORT_RUN_JVM } from '../rig/java.ts'
import { labelledText, paste } from '../rig/pasted-lines.ts'
import { FORMATS, registerEachFormat, registryCall } from '../rig/registry-call.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { findTool } from '../rig/tool.ts'

const PATIENCE = { timeout: WAIT_MS, interval: 50 }
const kcat = findTool('kcat', 'kcat')
const java = findTool('java', 'openjdk-17-jre-headless')
if (java !== null) downloadKafka()

const work = mkdtempSync(join(tmpdir(), 'millrace-secure-dev-'))
/** This name needs quoting in a shell, in code and in Java's properties. */
const data = join(work, "Zoë's data")

afterAll(() => rmSync(work, { recursive: true }))

interface Running extends AsyncDisposable {
  /** Standard output and standard error so far. */
  output(): string
}

async function start(args: readonly string[], ready: RegExp): Promise<Running> {
  const child = spawn(process.execPath, [installedMain(), ...args])
  const exit = once(child, 'exit')
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text))
  const stop = async (): Promise<void> => {
    child.kill('SIGTERM')
    await exit
  }
  try {
    await vi.waitUntil(() => child.exitCode !== null || ready.test(output), PATIENCE)
    expect(output).toMatch(ready)
  } catch (error) {
    await stop()
    throw error
  }
  return { output: () => output, [Symbol.asyncDispose]: stop }
}

function dev(...args: string[]): Promise<Running> {
  return start(
    ['dev', '--data', data, '--set', 'http.listeners=127.0.0.1:0', ...args],
    /^quorum: |^\{"bootstrap".*\n/m,
  )
}

/** The code blocks of one section of a page. */
function examples(page: string, title: string): string[] {
  const text = readFileSync(join(root, 'docs', page), 'utf8')
    .split(/^##+ /m)
    .find((section) => section.startsWith(`${title}\n`))
  if (text === undefined) throw new Error(`${page} has no section "${title}"`)
  return Array.from(text.matchAll(/^```\w+\n(.*?)\n```$/gms), ([, code]) => code!)
}

/** Runs JavaScript in which these names are defined. */
function evaluate<Result>(code: string, names: Record<string, unknown>): Promise<Result> {
  const run = compileFunction(`return (async () => {\n${code}\n})()`, Object.keys(names))
  return run(...Object.values(names)) as Promise<Result>
}

describe('millrace dev --secure', () => {
  let running: Running
  let printed: string
  const line = (label: string): string => labelledText(printed, label)
  const asAdmin = (commands: string): Promise<string> =>
    paste(`${line('shell').split('\n')[0]}\n${commands}`, work)
  const adminOptions = (): Promise<ClientOptions> =>
    evaluate(`return ${line('clients')}`, { Producer: Object })

  beforeAll(async () => {
    running = await dev(
      '--secure',
      '--controllers',
      '1',
      '--brokers',
      '1',
      '--base-port',
      String(await freePort(DEV_OFFSETS)),
    )
    printed = running.output()
    await paste(line('shell'), work)
  })
  // undefined if it did not start
  afterAll(() => (running as Running | undefined)?.[Symbol.asyncDispose]())

  it('prints the URL of a schema registry that takes the printed login', async () => {
    const { tls, sasl } = await adminOptions()
    const ca = readFileSync(tls.ca, 'utf8')
    const url = /^schemas +(https:\S+)$/m.exec(printed)![1]!
    expect(await registerEachFormat(url, { ca, auth: `${sasl.username}:${sasl.password}` })).toEqual(FORMATS)
    await expect(registryCall(`${url}/subjects`, { ca })).rejects.toThrow('401')
  })

  it('prints a line for our clients', async () => {
    await using producer = await evaluate<Producer>(`return ${line('clients')}`, { Producer })
    expect(await producer.send('flights', { value: 'SFO' })).toMatchObject({ offset: 0 })
  })

  it('prints a line for kafkajs', async () => {
    const admin = (await evaluate<Kafka>(`return ${line('kafkajs')}`, { Kafka, readFileSync })).admin()
    await admin.connect()
    const topics = await admin.listTopics()
    await admin.disconnect()
    expect(topics).toContain('flights')
  })

  it.skipIf(kcat === null)('prints a line for kcat', async () => {
    expect(await paste(`${line('kcat')} -m 60`, work)).toContain('topic "flights" with 6 partitions')
  })

  it.skipIf(java === null)("prints a line for Java's tools", async () => {
    const tool = `kafka-topics.sh() { java ${SHORT_RUN_JVM.join(' ')} -cp "$JARS/*" org.apache.kafka.tools.TopicCommand "$@"; }`
    const variables = { JARS: kafkaJars(), LC_ALL: 'C.UTF-8' }
    expect(await paste(`${tool}\n${line('Java')}`, work, variables)).toMatch(/^flights$/m)
  })

  it('lets nobody in without a login, and keeps the password from other users of the machine', async () => {
    const { bootstrap, tls, sasl } = await adminOptions()
    await using stranger = new Admin({ bootstrap, tls })
    await expect(stranger.listTopics()).rejects.toThrow('this port requires authentication')
    for (const name of ['.', 'client.properties', 'kcat.properties'])
      expect(statSync(join(data, 'secrets', name)).mode & 0o077).toBe(0)
    const commandLine = await paste(`ps -ww -o args= -p ${/^broker 1 .* pid (\d+)/m.exec(printed)![1]}`, work)
    expect(commandLine).toContain('initial.user.password')
    expect(commandLine).not.toContain((sasl as { password: string }).password)
  })

  it('runs the first example of docs/operate/security.md', async () => {
    const output = await asAdmin(examples('operate/security.md', 'Try it')[1]!)
    expect(output.slice(output.lastIndexOf('PARTITIONS'))).toMatch(/^PARTITIONS.*\norders .*\n$/)
  })

  it('runs the examples of docs/operate/permissions.md', async () => {
    writeFileSync(join(work, 'billing.password'), 'correct-horse-battery\n')
    await asAdmin(
      ['Users', 'ACLs', 'Quotas'].flatMap((title) => examples('operate/permissions.md', title)).join('\n'),
    )
    const options = await adminOptions()
    await using admin = new Admin(options)
    const password = 'correct-horse-battery'
    await evaluate(examples('operate/permissions.md', 'In code')[0]!, { admin, password })
    for (const username of ['billing', 'reports']) {
      await using user = new Admin({ ...options, sasl: { mechanism: 'scram-sha-256', username, password } })
      expect(await user.listTopics()).toMatchObject([{ name: 'orders' }])
    }
    expect(await admin.describeClientQuotas()).toHaveLength(2)
  })

  it('starts a killed node again', async () => {
    process.kill(Number(/^broker 1 .* pid (\d+)/m.exec(printed)![1]), 'SIGKILL')
    await expect.poll(() => running.output(), PATIENCE).toMatch(/broker 1 has ended[^]*1 of 1 up/)
  })

  it('keeps its records and its login while the folder is opened and secured again', async () => {
    const options = await adminOptions()
    const topics = async (client: ClientOptions): Promise<string[]> => {
      await using admin = new Admin(client)
      return (await admin.listTopics()).map(({ name }) => name)
    }
    {
      await using admin = new Admin(options)
      await admin.setScramUsers([{ name: 'admin', password: 'another-password' }])
    }
    await running[Symbol.asyncDispose]()
    {
      await using remembered = await dev('--in-process')
      expect(remembered.output()).toContain('user admin was missing or had another password')
      expect(await topics(options)).toContain('flights')
    }
    {
      await using opened = await dev('--in-process', '--no-secure')
      expect(opened.output()).toContain('this cluster is open again')
      expect(await topics({ bootstrap: options.bootstrap })).toContain('flights')
    }
    await using secured = await dev('--in-process', '--secure', '--output', 'json')
    const { bootstrap, security } = JSON.parse(secured.output())
    const { ca, mechanism, username, password } = security
    expect({ bootstrap, tls: { ca }, sasl: { mechanism, username, password } }).toEqual(options)
    expect(await asAdmin('millrace consume flights --from earliest --exit-at-end')).toBe('SFO\n')
  })
})

it("the production cluster of docs/operate/security.md starts, and takes the guide's keys for tokens", async () => {
  const folder = join(work, 'etc')
  mkdirSync(folder)
  const [port, controllerPort] = [await freePort(), await freePort()]
  const [properties, commands] = examples('operate/security.md', 'A production cluster').map((code) =>
    code
      .replaceAll('/etc/millrace', folder)
      .replace('/var/lib/millrace', join(work, 'production'))
      .replace(/,2@.*/, '')
      .replaceAll(/a\.example|0\.0\.0\.0/g, '127.0.0.1')
      .replaceAll(/:909([23])/g, (_, last) => `:${last === '2' ? port : controllerPort}`),
  )
  const [check, broker] = commands!.split('\n')
  const file = join(folder, 'server.properties')
  writeFileSync(file, `${properties}\n${examples('operate/permissions.md', 'OAuth tokens (OAUTHBEARER)')[0]}`)
  await paste(`millrace config secrets etc --bootstrap 127.0.0.1:${port}\n${check}`, work)
  writeFileSync(file, `${properties}\nhttp.listeners=\nshards=0`)
  await using node = await start(broker!.split(' ').slice(1), /broker is ready/)
  expect(node.output()).toContain(`127.0.0.1:${port}`)
  expect(await paste('millrace user list --config etc/client.properties', work)).toContain('admin')
})

it('the example of docs/build/testing.md for logins passes', async () => {
  await evaluate(examples('build/testing.md', 'Authentication and ACLs')[0]!, {
    startCluster,
    Producer,
    expect,
  })
})

it('a command says what to do about the variable of a cluster that is gone', async () => {
  const variables = { MILLRACE_COMMAND_CONFIG: join(work, 'gone.properties') }
  await expect(paste('millrace topic list', work, variables)).rejects.toThrow('unset MILLRACE_COMMAND_CONFIG')
})
