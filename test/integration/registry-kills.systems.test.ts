/** Twenty HTTP clients use the registry of three real brokers, while its writer is killed again and again. */
import { expect, it } from 'vitest'
import { seededRng } from '@millrace/base'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { Cluster } from '../rig/cluster.ts'
import { freePort } from '../rig/free-port.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import {
  insistingValues,
  NEW_INSISTING_TOPIC,
  Registrar,
  type RegistryCall,
} from '../rig/registry/registrar.ts'
import { RegistryBook } from '../rig/registry/registry-book.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const CLIENTS = 20
const PRODUCERS = 4
const KILLS = 3
const PATIENCE = { timeout: WAIT_MS, interval: 50 }

function overHttp(port: () => number): RegistryCall {
  return async ({ method, path, body }) => {
    const content = body === '' ? {} : { body, headers: { 'content-type': 'application/json' } }
    try {
      const response = await fetch(`http://127.0.0.1:${port()}${path}`, { method, ...content })
      return { status: response.status, body: await response.text() }
    } catch (error) {
      // `fetch` reports a refused or broken connection as a TypeError with a cause.
      if (error instanceof TypeError && error.cause !== undefined) return null
      throw error
    }
  }
}

it('no id is given twice and no acknowledged schema is lost', async () => {
  const ports = [await freePort(), await freePort(), await freePort()]
  await using cluster = await Cluster.start({
    controllers: 1,
    settings: { ...PATIENT, 'http.listeners': '' },
    ownSettings: new Map(
      ports.map((port, at) => [at + 1, { 'schema.registry.listeners': `127.0.0.1:${port}` }]),
    ),
  })
  const { bootstrap } = cluster
  await using admin = cluster.admin()
  await admin.createTopics([NEW_INSISTING_TOPIC])
  const book = new RegistryBook()
  const stopping = new AbortController()
  const clients = Array.from({ length: CLIENTS }, async (_, index) => {
    const rng = seededRng(index)
    const registrar = new Registrar(
      book,
      overHttp(() => ports[rng.below(ports.length)]!),
      rng,
    )
    await using producer =
      index < PRODUCERS ? new Producer({ bootstrap, compression: index % 2 === 0 ? 'none' : 'gzip' }) : null
    while (!stopping.signal.aborted) await registrar.step(producer)
  })
  const progress = (): Promise<void> =>
    expect.poll(() => book.counts.registered, PATIENCE).toBeGreaterThan(book.counts.registered + 100)
  const store = async () => (await admin.describeTopics(['_schemas']))[0]!.partitions[0]!
  try {
    await progress()
    for (let kill = 0; kill < KILLS; kill++) {
      await cluster.node((await store()).leader!).kill()
      await progress()
      await cluster.startAll()
      await expect.poll(async () => (await store()).isr, PATIENCE).toHaveLength(3)
    }
  } finally {
    stopping.abort()
    await Promise.all(clients)
  }

  const readers = ports.map(
    (port) =>
      new Registrar(
        book,
        overHttp(() => port),
        seededRng(port),
      ),
  )
  const lists = () => Promise.all(readers.map(async (reader) => (await reader.list()) ?? []))
  await expect
    .poll(async () => new Set((await lists()).map((list) => JSON.stringify(list))).size, PATIENCE)
    .toBe(1)
  await using consumer = new Consumer({ bootstrap })
  book.judgeEnd(await lists(), await insistingValues(consumer))
  console.log(`${CLIENTS} clients, ${KILLS} kills: ${JSON.stringify(book.counts)}`)
  expect(book.violations.slice(0, 10)).toEqual([])
  for (const [name, count] of Object.entries(book.counts)) expect(count, name).toBeGreaterThan(0)
  expect(cluster.nodes.filter(({ alive }) => !alive)).toEqual([])
})
