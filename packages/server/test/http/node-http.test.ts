import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, expect, test } from 'vitest'
import { freePort } from '../../../../test/rig/free-port.ts'
import { startEmbeddedServer } from '../../src/embedded-server.ts'
import { nodeId } from '@millrace/base'
import { nodeEnv, silentLog } from '@millrace/base/node'
import type { MetadataQuorum } from '@millrace/metadata-log'
import { httpAccess } from '../../src/config/http-access.ts'
import { httpListeners } from '../../src/config/http-listeners.ts'
import { loadConfig } from '../../src/config/load-config.ts'
import { NodeHttp } from '../../src/http/node-http.ts'

async function get(address: string, path: string, headers = {}): Promise<[number, string]> {
  const [host, port] = address.split(':')
  const asked = request({ host, port, path, headers, agent: false }).end()
  const [response] = (await once(asked, 'response')) as [import('node:http').IncomingMessage]
  return [response.statusCode!, (await text(response)).trim()]
}

const ENV = nodeEnv({ log: silentLog })

function configured(value: string, more: Record<string, string> = {}) {
  const entries = Object.entries({ 'http.listeners': value, ...more })
  return loadConfig({ flags: entries.map(([key, text]) => ({ key, value: text, origin: '--set' })) })
}

const OPEN = httpAccess(await configured(''))

describe('the HTTP listener', () => {
  test('says that the node serves, lists what there is, and ends with it', async () => {
    const server = await startEmbeddedServer({
      settings: { 'http.listeners': `127.0.0.1:${await freePort()}` },
    })
    const address = server.httpListener!
    expect(await get(address, '/healthz')).toEqual([200, 'alive'])
    expect(await get(address, '/readyz?verbose')).toEqual([200, 'ready'])
    expect(await get(address, '/')).toEqual([200, expect.stringContaining('<!doctype html>')])
    expect(await get(address, '/nothing')).toEqual([404, expect.stringContaining('/readyz')])
    const posted = await fetch(`http://${address}/healthz`, { method: 'POST' })
    expect([posted.status, posted.headers.get('allow')]).toEqual([405, 'GET, HEAD'])
    await server.close()
    await expect(get(address, '/healthz')).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  })

  test('answers probes and scrapers under any name, and keeps the dashboard to its own names', async () => {
    await using server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
    const address = server.httpListener!
    const statuses = (paths: string[], headers: object): Promise<number[]> =>
      Promise.all(paths.map(async (path) => (await get(address, path, headers))[0]))
    const probes = ['/healthz', '/readyz', '/metrics']
    const named = { host: 'millrace.default.svc:8092' }
    expect(await statuses(probes, named)).toEqual([200, 200, 200])
    expect(await statuses(probes, { 'user-agent': 'Mozilla/5.0' })).toEqual([200, 200, 200])
    expect(await statuses(probes, { ...named, 'user-agent': 'Mozilla/5.0' })).toEqual([403, 403, 403])
    expect(await statuses(probes, { origin: 'https://other.example' })).toEqual([403, 403, 403])
    expect(await statuses(probes, { 'sec-fetch-site': 'cross-site' })).toEqual([403, 403, 403])
    const pages = ['/', '/dashboard/cluster', '/metrics/../dashboard/cluster']
    expect(await statuses(pages, named)).toEqual([403, 403, 403])
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1')
    socket.write('GET /healthz HTTP/1.0\r\n\r\n')
    expect(await text(socket)).toMatch(/^HTTP\/1.1 200/)
  })

  test('is none in an embedded server that nobody told', async () => {
    await using server = await startEmbeddedServer()
    expect(server.httpListener).toBeNull()
  })

  test('says why a node does not serve, from before its start to its end', async () => {
    const http = await NodeHttp.open(httpListeners(await configured('127.0.0.1:0')), ENV, OPEN)
    const [address] = http.addresses as [string]
    expect(await get(address, '/readyz')).toEqual([503, 'starting'])
    let obstacle: string | null = 'fenced'
    const quorum = { image: null, subscribe: () => () => {} } as unknown as MetadataQuorum
    http.attachNode({
      nodeId: nodeId(1),
      isBroker: true,
      isController: false,
      quorum,
      staticEntries: new Map(),
      obstacle: () => obstacle,
      shardMetrics: async () => new Map<number, never>(),
      uncleanElections: () => 0,
      clockSkewsMs: () => new Map(),
      controllerRefusals: () => 0,
    })
    expect(await get(address, '/readyz')).toEqual([503, 'fenced'])
    obstacle = null
    expect(await get(address, '/readyz')).toEqual([200, 'ready'])
    http.onStopping()
    expect(await get(address, '/readyz')).toEqual([503, 'stopping'])
    expect(await get(address, '/healthz')).toEqual([200, 'alive'])
    await http.close()
  })

  test('takes the next free port of a range, and fails where there is only one', async () => {
    const other = createServer().listen(0, '127.0.0.1')
    await once(other, 'listening')
    const { port } = other.address() as AddressInfo
    const [range] = httpListeners(await configured(`127.0.0.1:${port}-65535`))
    const http = await NodeHttp.open([range!], ENV, OPEN)
    expect(Number(http.addresses[0]!.split(':')[1])).toBeGreaterThan(port)
    await http.close()
    const only = httpListeners(await configured(`127.0.0.1:${port}`))
    await expect(NodeHttp.open(only, ENV, OPEN)).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' })
    other.close()
  })

  test('is refused where others could reach it unasked, or where the text makes no sense', async () => {
    const open = await configured('0.0.0.0:8092')
    expect(() => httpListeners(open)).toThrow(expect.objectContaining({ code: 'LISTENER_INSECURE' }))
    expect(httpListeners(await configured('0.0.0.0:8092', { 'allow.insecure': 'true' }))).toHaveLength(1)
    expect(httpListeners(await configured(''))).toEqual([])
    for (const wrong of ['8092', 'CLIENTS://127.0.0.1:1', '127.0.0.1:9-8', '127.0.0.1:70000']) {
      const loaded = await configured(wrong)
      expect(() => httpListeners(loaded), wrong).toThrow(expect.objectContaining({ code: 'CONFIG_INVALID' }))
    }
  })
})
