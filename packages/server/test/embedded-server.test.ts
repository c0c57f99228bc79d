import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Logger } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { Admin } from '../../client/src/index.ts'
import { startEmbeddedServer, startServer } from '../src/embedded-server.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-embedded-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

async function accepts(bootstrap: string): Promise<boolean> {
  const [host, port] = bootstrap.split(':')
  const socket = connect(Number(port), host)
  return await once(socket, 'connect').then(
    () => (socket.destroy(), true),
    () => false,
  )
}

describe('an embedded server', () => {
  test('listens on a port of its own, and takes its folder with it', async () => {
    const server = await startEmbeddedServer()
    expect(await accepts(server.bootstrap)).toBe(true)
    expect(existsSync(join(server.dataDirectory, 'meta.properties'))).toBe(true)
    await server.close()
    await server.close()
    expect(await accepts(server.bootstrap)).toBe(false)
    expect(existsSync(server.dataDirectory)).toBe(false)
  })

  test('starts, serves and stops while everything that Vitest can fake is faked', async () => {
    vi.useFakeTimers({
      toFake: ['queueMicrotask', 'setTimeout', 'setInterval', 'setImmediate', 'performance'],
    })
    try {
      await using server = await startEmbeddedServer()
      await using admin = new Admin({ bootstrap: server.bootstrap })
      await admin.createTopics([{ name: 't' }])
      expect(await admin.listTopics()).toHaveLength(1)
    } finally {
      vi.useRealTimers()
    }
  })

  test('keeps a folder that it was given, and who it was', async () => {
    const settings = { 'data.dir': folder, 'node.id': 4 }
    const first = await startEmbeddedServer({ settings })
    await first.close()
    await using second = await startEmbeddedServer({ settings })
    expect([second.dataDirectory, second.nodeId]).toEqual([folder, 4])
    expect(second.clusterId).toBe(first.clusterId)
  })

  test('does what its file and its variables say, where no setting says otherwise', async () => {
    const data = join(folder, 'kept')
    const configFile = join(folder, 'millrace.yaml')
    writeFileSync(configFile, `log.dirs: ${data}\nnum.partitions: 2\n`)
    const environment = { MILLRACE_FLUSH_POLICY: 'commit' }
    const server = await startEmbeddedServer({ configFile, environment, settings: { 'num.partitions': 3 } })
    await using admin = new Admin({ bootstrap: server.bootstrap })
    const [broker] = await admin.describeConfigs([{ type: 'broker', name: '1' }], {
      names: ['log.flush.policy', 'num.partitions'],
    })
    expect(broker!.configs.map(({ value }) => value)).toEqual(['commit', '3'])
    await server.close()
    expect(existsSync(join(data, 'meta.properties'))).toBe(true)
  })

  test('says when the cluster does not go by the minimum of in-sync replicas that it is configured with', async () => {
    const warnings: string[] = []
    const log: Logger = { ...silentLog, child: () => log, warn: (_, message) => void warnings.push(message) }
    for (const minimum of [1, 1, 2]) {
      const settings = { 'data.dir': folder, 'min.insync.replicas': minimum }
      await (await startEmbeddedServer({ settings, log })).close()
    }
    expect(warnings).toEqual([expect.stringContaining('min.insync.replicas is 1 and not 2')])
  })

  test('lives beside others in the same process', async () => {
    await using a = await startEmbeddedServer()
    await using b = await startEmbeddedServer()
    expect(a.bootstrap).not.toBe(b.bootstrap)
    expect(a.clusterId).not.toBe(b.clusterId)
  })
})

describe('a server that cannot start', () => {
  test('gives its folder free again', async () => {
    await using first = await startEmbeddedServer()
    const settings = { 'data.dir': folder, shards: 0, listeners: first.bootstrap }
    await expect(startServer({ settings })).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' })
    await using second = await startEmbeddedServer({ settings: { 'data.dir': folder } })
    expect(await accepts(second.bootstrap)).toBe(true)
  })

  test('leaves a folder to whom another container serves it, where its pid says nothing', async () => {
    const settings = { 'data.dir': folder }
    await using first = await startEmbeddedServer({ settings })
    const path = join(folder, '.lock')
    const lock = JSON.parse(readFileSync(path, 'utf8')) as object
    writeFileSync(path, JSON.stringify({ ...lock, startTime: 'of pid 1 over there' }))
    await expect(startEmbeddedServer({ settings })).rejects.toMatchObject({ code: 'DATA_FOLDER_IN_USE' })
    expect(await accepts(first.bootstrap)).toBe(true)
  })

  test('leaves a folder to whom serves it, also when somebody has removed the lock', async () => {
    const settings = { 'data.dir': folder }
    await using first = await startEmbeddedServer({ settings })
    rmSync(join(folder, '.lock'))
    await expect(startEmbeddedServer({ settings })).rejects.toMatchObject({ code: 'DATA_FOLDER_IN_USE' })
    expect(await accepts(first.bootstrap)).toBe(true)
    await first.close()
    await using second = await startEmbeddedServer({ settings })
    expect(second.clusterId).toBe(first.clusterId)
  })

  test('leaves no folder behind when its settings are wrong', async () => {
    const settings = { 'data.dir': join(folder, 'new'), 'log.segment.bytes': 1 }
    await expect(startServer({ settings })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
    expect(existsSync(join(folder, 'new'))).toBe(false)
  })
})
