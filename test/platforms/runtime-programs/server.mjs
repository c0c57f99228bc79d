/** Runs an embedded server with shards and jobs in worker threads. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin, Consumer, Producer, startServer } from 'millrace'

const RECORDS = 64
const directory = mkdtempSync(join(tmpdir(), 'millrace-'))
const settings = {
  'log.dirs': directory,
  listeners: '127.0.0.1:0',
  'http.listeners': '127.0.0.1:0',
  shards: 2,
  'codec.inline.max.bytes': 0,
}
const errors = []
const log = { debug() {}, info() {}, warn() {}, error: (...line) => errors.push(line), child: () => log }
const start = () => startServer({ settings, log, schemaRegistry: true })
const value = randomBytes(500_000)
let server = await start()

async function produce() {
  const { bootstrap } = server
  const admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: 'large', partitions: 4 }])
  await admin.close()
  for (const options of [{ wire: 'native' }, { wire: 'kafka', compression: 'lz4' }]) {
    const producer = new Producer({ bootstrap, ...options })
    await producer.sendMany(
      'large',
      Array.from({ length: RECORDS / 2 }, (_, at) => ({ partition: at % 4, value })),
    )
    await producer.close()
  }
}

async function largeFetches() {
  for (const wire of ['native', 'kafka']) {
    const consumer = new Consumer({ bootstrap: server.bootstrap, wire })
    let intact = 0
    for await (const message of consumer.read('large', { from: 'earliest', until: 'end' })) {
      if (value.equals(message.value)) intact += 1
      // While this thread is blocked, the shards fill their sockets.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    }
    assert.equal(intact, RECORDS)
    await consumer.close()
  }
}

async function http() {
  const text = async (path) => await (await fetch(new URL(path, server.httpUrl))).text()
  const metrics = await text('/metrics')
  assert.match(metrics, /topic="large"/)
  // The quantiles of a summary without samples are NaN.
  assert.equal(metrics.match(/^(?!.*quantile=).* NaN$|^.* undefined$/gm), null)
  const [script] = /dashboard\/page\/main\.\w+/.exec(await text('/'))
  assert.match(await text(script), /document/)
}

async function registry() {
  const response = await fetch(`${server.schemaRegistryUrl}/subjects/notes/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: '"string"' }),
  })
  assert.equal((await response.json()).id, 1)
}

async function restart() {
  await assert.rejects(start(), { name: 'StartupError' })
  settings.listeners = server.bootstrap
  await server.close()
  server = await start()
}

for (const check of [produce, restart, largeFetches, registry, http]) {
  await check()
  console.log(check.name)
}
await server.close()
rmSync(directory, { recursive: true })
assert.deepEqual(errors, [])
