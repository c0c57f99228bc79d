/** A live feed in Chromium behind nginx, with the manual's script and configuration, while the application restarts. */
import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '@millrace/testkit'
import { rolldown } from 'rolldown'
import { afterAll, expect, it } from 'vitest'
import { codeBlocksOf } from '../../docs/.tools/markdown.ts'
import { root } from '../rig/broker-process.ts'
import { openBrowser } from '../rig/dashboard-page.ts'
import { freePort } from '../rig/free-port.ts'
import { FROM_SOURCES } from '../rig/from-sources.ts'
import { bequeath } from '../rig/last-will.ts'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { findTool } from '../rig/tool.ts'

const USERS = ['ada', 'bob']
const CLIENTS = ['plain', 'reopened', 'sse', 'long-poll']
const ROUND_RECORDS = 30

const nginx = findTool('nginx', 'nginx-light')
const browser = await openBrowser()
afterAll(() => browser?.close())

const blocks = codeBlocksOf(readFileSync(join(root, 'docs/build/feed.md'), 'utf8'))
const blockWith = (text: string): string => blocks.find(({ code }) => code.includes(text))!.code

/** `/orders` has the manual's configuration, and `/default` has none. */
const SCRIPT = `${blockWith('function follow')}
  const got = (globalThis.got = Object.fromEntries(${JSON.stringify(CLIENTS)}.map((name) => [name, []])))
  const expired = (globalThis.expired = [])
  const plain = (globalThis.plain = new EventSource('/orders?offset=-1'))
  plain.addEventListener('data', ({ data }) => got.plain.push(...JSON.parse(data)))
  plain.addEventListener('expired', () => expired.push('plain'))
  follow('/default', '-1', (item) => got.reopened.push(item), () => expired.push('reopened'))
  for (const live of ['sse', 'long-poll']) void (async () => {
    for (let offset = '-1'; ; ) {
      try {
        const options = { url: location.origin + '/default', offset, live, warnOnHttp: false }
        const response = await DurableStreams.stream(options)
        response.subscribeJson((batch) => {
          got[live].push(...batch.items)
          offset = batch.offset
        })
        await response.closed
      } catch (error) {
        if (error.status === 410) return expired.push(live)
      }
    }
  })()`

async function bundleClient(): Promise<string> {
  const input = fileURLToPath(import.meta.resolve('@durable-streams/client'))
  await using build = await rolldown({ input, platform: 'browser' })
  return (await build.generate({ format: 'iife', name: 'DurableStreams' })).output[0].code
}

async function startNginx(directory: string, applicationPort: number) {
  const port = await freePort()
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  )
  const configuration = `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log access.log; ${temporary.join(' ')}
      server { listen 127.0.0.1:${port};
        location / { default_type text/html; return 200 "<!doctype html>"; }
        location /default { proxy_pass http://127.0.0.1:3000; }
        ${blockWith('@retry')} } }`
  writeFileSync(join(directory, 'nginx.conf'), configuration.replaceAll(':3000;', `:${applicationPort};`))
  const child = spawn(nginx, ['-p', directory, '-c', 'nginx.conf', '-e', 'error.log'], { stdio: 'inherit' })
  const disinherit = bequeath(['sh', '-c', `kill ${child.pid}`], process.env)
  const url = `http://127.0.0.1:${port}`
  await expect.poll(async () => (await fetch(url)).status).toBe(200)
  return {
    url,
    log: () => readFileSync(join(directory, 'access.log'), 'utf8'),
    async [Symbol.asyncDispose]() {
      await Promise.all([once(child, 'exit'), child.kill()])
      disinherit()
    },
  }
}

function application(bootstrap: string, port: number) {
  let child
  const stop = async (how: 'close' | 'kill') => {
    if (child.exitCode !== null || child.signalCode !== null) return
    const [[code]] = await Promise.all([
      once(child, 'exit'),
      how === 'kill' ? child.kill('SIGKILL') : child.disconnect(),
    ])
    if (how === 'close') expect(code).toBe(0)
  }
  const start = async () => {
    const program = join(import.meta.dirname, 'feed-application.ts')
    child = fork(program, [bootstrap, String(port)], { execArgv: [...FROM_SOURCES] })
    await once(child, 'message')
  }
  return { start, stop, [Symbol.asyncDispose]: () => stop('kill') }
}

async function openAs(user: string, url: string, client: string) {
  const context = await browser.newContext()
  await context.addCookies([{ name: 'user', value: user, url }])
  const page = await context.newPage()
  await page.goto(url)
  await page.addScriptTag({ content: client })
  await page.addScriptTag({ content: SCRIPT })
  return page
}

it.runIf(nginx !== null && browser !== null)(
  "each client gets all of its user's records and no others across restarts, and learns when its cursor has expired",
  async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-feed-'))
    await using cluster = await startCluster()
    await cluster.createTopic('orders', { partitions: 3 })
    await using producer = new Producer({ bootstrap: cluster.bootstrap, ...PATIENT_CLIENT })
    const port = await freePort()
    await using app = application(cluster.bootstrap, port)
    await app.start()
    await using proxy = await startNginx(directory.path, port)
    const client = await bundleClient()
    const pages = await Promise.all(USERS.map((user) => openAs(user, proxy.url, client)))

    let sent = 0
    const sendRound = async () => {
      for (const end = sent + ROUND_RECORDS; sent < end; sent++) {
        const record = (key: string) => ({ key, value: JSON.stringify([key, sent]), partition: sent % 3 })
        await Promise.all(USERS.map((key) => producer.send('orders', record(key))))
      }
    }
    const expectAll = async () => {
      for (const [at, page] of pages.entries()) {
        const expected = Array.from({ length: sent }, (_, number) => [USERS[at], number]).toSorted(
          (a, b) => (a[1] % 3) - (b[1] % 3),
        )
        for (const name of CLIENTS) {
          const values = async () => {
            const items = await page.evaluate(`got['${name}']`)
            // Only the Durable Streams client may repeat a batch.
            const once =
              name === 'sse' ? [...new Map(items.map((item) => [String(item.value), item])).values()] : items
            return once.toSorted((a, b) => a.partition - b.partition).map(({ value }) => value)
          }
          await expect.poll(values, { message: `${USERS[at]}, ${name}` }).toEqual(expected)
        }
      }
    }

    await sendRound()
    await expectAll()
    for (const how of ['close', 'kill', 'kill'] as const) {
      await Promise.all([sendRound(), app.stop(how)])
      const logged = proxy.log().length
      await sendRound()
      await expect
        .poll(() => proxy.log().slice(logged))
        .toMatch(/GET \/default\?offset=[\w.-]+ HTTP\/1.1" 502/)
      await expect.poll(() => proxy.log().slice(logged)).toMatch(/GET \/orders\S+ HTTP\/1.1" 200 13 /)
      await Promise.all([app.start(), sendRound()])
      await expectAll()
    }

    await app.stop('close')
    await producer.send('orders', { key: 'ada', value: '"lost"', partition: 0 })
    await using admin = new Admin({ bootstrap: cluster.bootstrap, ...PATIENT_CLIENT })
    await admin.deleteRecords([{ topic: 'orders', partition: 0, before: 'end' }])
    await app.start()
    await expect.poll(() => pages[0].evaluate('expired.toSorted()')).toEqual(CLIENTS.toSorted())
    await expect.poll(() => pages[0].evaluate('plain.readyState === EventSource.CLOSED')).toBe(true)
    await expectAll()
    await Promise.all(pages.map((page) => page.context().close()))
  },
)
