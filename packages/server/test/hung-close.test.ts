import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { deletesOpenFiles } from '../../../test/rig/machine-features.ts'
import { Shard } from '../../broker/src/shard/shard.ts'
import { startEmbeddedServer } from '../src/embedded-server.ts'

test.runIf(deletesOpenFiles)(
  'an embedded server whose shard hangs rejects its close, and keeps its directory locked',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'millrace-hung-'))
    const settings = { 'log.dirs': directory, 'shutdown.stall.timeout.ms': 1000 }
    const server = await startEmbeddedServer({ settings })
    const close = vi.spyOn(Shard.prototype, 'close').mockReturnValueOnce(new Promise(() => {}))
    onTestFinished(async () => {
      const [shard] = close.mock.contexts as Shard[]
      close.mockRestore()
      await shard?.close()
      rmSync(directory, { recursive: true })
    })
    await expect(server.close()).rejects.toThrow('flushing the logs of shard 0')
    expect(existsSync(join(directory, '.kafka_cleanshutdown'))).toBe(false)
    await expect(startEmbeddedServer({ settings })).rejects.toMatchObject({ code: 'DATA_FOLDER_IN_USE' })
  },
)

test.runIf(deletesOpenFiles)(
  'an embedded server whose failed start hangs keeps its directory locked',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'millrace-hung-'))
    const settings = { 'log.dirs': directory, 'shutdown.stall.timeout.ms': 1000 }
    const listen = vi.spyOn(Shard.prototype, 'listen').mockRejectedValueOnce(new Error('planned'))
    const close = vi.spyOn(Shard.prototype, 'close').mockReturnValueOnce(new Promise(() => {}))
    onTestFinished(async () => {
      const [shard] = close.mock.contexts as Shard[]
      for (const spy of [listen, close]) spy.mockRestore()
      await shard?.close()
      rmSync(directory, { recursive: true })
    })
    await expect(startEmbeddedServer({ settings })).rejects.toThrow('planned')
    await expect(startEmbeddedServer({ settings })).rejects.toMatchObject({ code: 'DATA_FOLDER_IN_USE' })
  },
)
